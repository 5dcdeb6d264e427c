package io.raftlog.raft.host;

import io.raftlog.raft.GroupQuarantinedException;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.machine.RatisStateMachine;
import io.raftlog.raft.owner.OwnedReplicas;
import io.raftlog.raft.transport.PeerTransport;
import io.raftlog.raft.workaround.BoundedClose;
import io.raftlog.raft.workaround.ExpectedCloses;
import io.raftlog.raft.workaround.NewReplicaVotes;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.AlreadyExistsException;
import org.apache.ratis.protocol.exceptions.GroupMismatchException;
import org.apache.ratis.server.RaftServer;

/**
 * Opens groups on the running Raft server, after the start gate has admitted them, and closes them.
 *
 * <p>Thread-safe.
 */
final class GroupLifecycle {
    /** Each close writes a checkpoint, and holds files open meanwhile. */
    private static final int PARALLEL_CLOSES = 16;

    private final RaftServer server;
    private final AdminRequests requests;
    private final GatedGroups gate;
    private final OwnedReplicas replicas;
    private final NewReplicaVotes newReplicas;
    private final ExpectedCloses closes;
    private final BoundedClose bounded;
    /** The groups whose close has begun and not ended. Ratis stops listing a group as soon as its close begins. */
    private final Set<UUID> closing = ConcurrentHashMap.newKeySet();

    GroupLifecycle(
            RaftServer server,
            AdminRequests requests,
            GatedGroups gate,
            OwnedReplicas replicas,
            NewReplicaVotes newReplicas,
            ExpectedCloses closes,
            BoundedClose bounded) {
        this.server = server;
        this.requests = requests;
        this.gate = gate;
        this.replicas = replicas;
        this.newReplicas = newReplicas;
        this.closes = closes;
        this.bounded = bounded;
    }

    /**
     * Opens a group, unless it is already open.
     *
     * @throws GroupQuarantinedException if this node's replica must not vote
     */
    synchronized void open(UUID groupId, RaftGroup group, ReplicaHistory history) throws IOException {
        requireNotClosing(groupId);
        closes.cancelExpectation(groupId);
        if (isOpen(groupId)) {
            return;
        }
        if (isHosted(groupId)) {
            // Ratis still hosts the replica, but the replica is unusable: it has no configuration, or it closed itself
            // after being removed. Close it here, so that it is reopened below with its saved vote.
            close(groupId, closes::expect);
            closes.cancelExpectation(groupId);
        }
        admit(groupId, history);
        newReplicas.opens(group.getGroupId(), history);

        try {
            requireSuccess(requests.add(group));
        } catch (AlreadyExistsException alreadyOpen) {
            return;
        } finally {

            gate.abandon(groupId);
        }
    }

    /**
     * Closes a group, and appends entries of a new term to its Raft log. That ends a quarantine.
     *
     * @throws GroupQuarantinedException if the replica has nothing usable
     */
    synchronized void append(UUID groupId, long term, List<LogEntryProto> entries) throws IOException {
        closeKeepingLog(groupId);
        if (gate.quarantinedCopy(groupId).isPresent()) {
            // Records without a Raft log, a checkpoint or a mark would pass the gate as those of a new replica.
            gate.quarantine(groupId, "its Raft log is missing");
        }
        if (gate.admit(groupId, ReplicaHistory.UNKNOWN)) {
            gate.append(groupId, term, entries);
        } else if (!gate.reinstate(groupId, term, entries)) {
            throw quarantined(groupId);
        }
    }

    private void admit(UUID groupId, ReplicaHistory history) throws IOException {
        if (!gate.admit(groupId, history)) {
            throw quarantined(groupId);
        }
    }

    private GroupQuarantinedException quarantined(UUID groupId) {
        return new GroupQuarantinedException(
                groupId, String.valueOf(gate.quarantined().get(groupId)));
    }

    synchronized void quarantine(UUID groupId, String reason) throws IOException {
        closeKeepingLog(groupId);
        gate.quarantine(groupId, reason);
    }

    private void closeKeepingLog(UUID groupId) throws IOException {
        if (closes.expectsAll()) {
            throw new IOException("this node is stopping");
        }
        requireNotClosing(groupId);
        if (isHosted(groupId)) {
            close(groupId, closes::expect);
        }
    }

    /** Closes a group and deletes its Raft log, even if it is quarantined. Does nothing for an unknown group. */
    void remove(UUID groupId) throws IOException {
        requireNotClosing(groupId);
        if (isHosted(groupId)) {
            close(groupId, closes::expectDeletion);
        }
        gate.discard(groupId);
    }

    /**
     * Closes a group. If that takes too long, the call fails and the close goes on.
     *
     * @param expect registers the close in {@link #closes}
     */
    private void close(UUID groupId, Consumer<UUID> expect) throws IOException {
        RaftGroupId group = RaftGroupId.valueOf(groupId);
        requireNotClosing(groupId);
        expect.accept(groupId);
        closing.add(groupId);
        if (bounded.of("group " + groupId, () -> closeNow(group)).isEmpty()) {
            throw new IOException("group " + groupId + " did not close within "
                    + bounded.timeout().toSeconds() + " s");
        }
    }

    /** Runs on a separate thread, which continues even if the caller times out. */
    private RaftGroupId closeNow(RaftGroupId group) throws IOException {
        try {
            RaftServer.Division replica = server.getDivision(group);
            RatisStateMachine machine = machine(replica);
            replicas.find(group).ifPresent(owned -> owned.close().join());
            requireSuccess(requests.remove(group.getUuid()));
            if (closes.expectsDeletion(group.getUuid())) {
                machine.discardLog();
            }
            machine.logClosed();
            newReplicas.closed(group);
            ((PeerTransport) server.getServerRpc()).forget(group.getUuid());
            return group;
        } finally {

            closing.remove(group.getUuid());
        }
    }

    /**
     * A replica whose close has timed out may still write to its directory, so no other replica may use that directory
     * yet.
     */
    private void requireNotClosing(UUID groupId) throws IOException {
        if (closing.contains(groupId)) {
            throw new IOException("the previous replica of group " + groupId
                    + " is still closing; if this persists, restart the node");
        }
    }

    /** See {@link RaftHost#scrub}. */
    List<String> scrub(UUID groupId) {
        try {
            return machine(server.getDivision(RaftGroupId.valueOf(groupId))).scrub();
        } catch (IOException | IllegalStateException notOpen) {
            return List.of();
        }
    }

    private static RatisStateMachine machine(RaftServer.Division division) {
        return (RatisStateMachine) division.getStateMachine();
    }

    /**
     * Marks all groups as closing, after any concurrent {@code open} has finished. Returns false if they were already
     * marked.
     */
    synchronized boolean beginClosingAll() {
        boolean first = !closes.expectsAll();
        closes.expectAll();
        return first;
    }

    /**
     * Closes the server and all groups. Stops waiting after a timeout, which is safe because acknowledged entries are
     * already on disk.
     *
     * @return the groups that were open; empty if not all closed in time
     */
    Optional<Set<UUID>> closeAll() throws IOException {
        return bounded.of("the Raft server", () -> {
            List<RaftServer.Division> hosted = divisions().toList();
            List<RaftServer.Division> open =
                    hosted.stream().filter(GroupLifecycle::isUsable).toList();
            replicas.all().stream()
                    .gather(Gatherers.mapConcurrent(
                            PARALLEL_CLOSES,
                            replica ->
                                    replica.close().thenApply(closed -> replica).join()))
                    .forEach(replicas::remove);
            server.close();
            hosted.forEach(division -> machine(division).logClosed());
            return open.stream().map(GroupLifecycle::groupId).collect(Collectors.toSet());
        });
    }

    /**
     * Returns the running groups that have a configuration. A replica that was stopped before its first entry has none.
     */
    Set<UUID> openGroups() {
        return divisions()
                .filter(GroupLifecycle::isUsable)
                .map(GroupLifecycle::groupId)
                .collect(Collectors.toUnmodifiableSet());
    }

    private Stream<RaftServer.Division> divisions() {
        return StreamSupport.stream(server.getGroupIds().spliterator(), false).flatMap(id -> {
            try {
                return Stream.of(server.getDivision(id));
            } catch (IOException | IllegalStateException closing) {
                return Stream.empty();
            }
        });
    }

    /** Whether the group is one of {@link #openGroups}. */
    boolean isOpen(UUID groupId) {
        try {
            return isUsable(server.getDivision(RaftGroupId.valueOf(groupId)));
        } catch (IOException | IllegalStateException notOpen) {
            return false;
        }
    }

    private static boolean isUsable(RaftServer.Division division) {
        try {
            return division.getInfo().isAlive()
                    && !division.getRaftConf().getAllPeers().isEmpty();
        } catch (IllegalStateException closing) {
            return false;
        }
    }

    private static UUID groupId(RaftServer.Division division) {
        return division.getMemberId().getGroupId().getUuid();
    }

    private boolean isHosted(UUID groupId) {
        try {
            server.getDivision(RaftGroupId.valueOf(groupId));
            return true;
        } catch (IOException | IllegalStateException failure) {
            return !(failure instanceof GroupMismatchException);
        }
    }

    private static void requireSuccess(RaftClientReply reply) throws IOException {
        if (!reply.isSuccess()) {
            throw new IOException("the Raft server refused: " + reply, reply.getException());
        }
    }
}
