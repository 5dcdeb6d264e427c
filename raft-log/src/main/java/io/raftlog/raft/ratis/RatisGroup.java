package io.raftlog.raft.ratis;

import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.owner.OwnedReplica;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.raft.transport.PeerTransport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link RaftGroupHandle} with a Ratis division, which is Ratis' term for one replica of a group.
 *
 * <p>Thread-safe.
 */
public final class RatisGroup implements RaftGroupHandle {
    private static final long STEP_DOWN_TIMEOUT_MS = 1_000;

    private final RaftServer server;
    private final RaftGroupId groupId;
    private final IntSupplier clusterLevel;
    private final Runnable requestPurge;
    private final ClientId clientId = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();
    /** Ratis' object for this node's replica of the group; null until Ratis has created the group. */
    private volatile RaftServer.@Nullable Division division;

    /** Null until the replica has its Raft log. */
    private volatile @Nullable OwnedReplica owned;

    public RatisGroup(RaftServer server, RaftGroupId groupId, IntSupplier clusterLevel, Runnable requestPurge) {
        this.server = server;
        this.groupId = groupId;
        this.clusterLevel = clusterLevel;
        this.requestPurge = requestPurge;
    }

    public UUID id() {
        return groupId.getUuid();
    }

    public RaftServer.Division division() throws IOException {
        RaftServer.Division known = division;
        if (known == null) {
            known = server.getDivision(groupId);
            division = known;
        }
        return known;
    }

    /** Gives the replica to an event loop. Call this once, right after its Raft log was replaced. */
    public void assignTo(ScheduledExecutorService loop, OwnedReplica.Machine machine) throws IOException {
        owned = transport().replicas().add(division(), loop, machine);
    }

    /** Makes the replica unreachable for calls from other nodes. */
    public void closed() {
        Optional.ofNullable(owned).ifPresent(transport().replicas()::remove);
    }

    private OwnedReplica owned() {
        OwnedReplica replica = owned;
        if (replica == null) {
            throw new IllegalStateException("group " + groupId + " is not open");
        }
        return replica;
    }

    @Override
    public void execute(Runnable task) {
        owned().execute(task);
    }

    /** Whether the group is open and not closing yet. */
    public boolean isRunning() {
        try {
            return division().getInfo().getLifeCycleState().isRunning();
        } catch (IOException notOpen) {
            return false;
        }
    }

    public DivisionInfo info() {
        return openDivision().getInfo();
    }

    private RaftServer.Division openDivision() {
        try {
            return division();
        } catch (IOException e) {
            throw new IllegalStateException("group " + groupId + " is not open", e);
        }
    }

    /** The voters, as far as this node knows. */
    public Stream<RaftPeerId> voters() {
        return openDivision().getRaftConf().getCurrentPeers().stream().map(RaftPeer::getId);
    }

    /** Index of the last entry in this replica's Raft log; -1 if there is none. */
    public long lastIndex() {
        TermIndex last = openDivision().getRaftLog().getLastEntryTermIndex();
        return last == null ? RaftLog.INVALID_LOG_INDEX : last.getIndex();
    }

    /** The number of entries in this replica's Raft log. */
    public long logEntries() {
        RaftLog log = openDivision().getRaftLog();
        long start = log.getStartIndex();
        return start == RaftLog.INVALID_LOG_INDEX ? 0 : log.getNextIndex() - start;
    }

    /** Whether this node may have been removed from the group, which would explain why the group closed. */
    public boolean wasRemoved() {
        return wasRemoved(server, openDivision());
    }

    public static boolean wasRemoved(RaftServer server, RaftServer.Division division) {
        // A replica learns of its removal as a candidate, or commits it as a leader that was elected in the joint
        // configuration.
        boolean hasLeft =
                division.getInfo().isLeader() && division.getRaftConf().getPeer(division.getId()) == null;
        // If the whole server is closing, the group closed for that reason.
        return (division.getInfo().isCandidate() || hasLeft)
                && !server.getLifeCycleState().isClosingOrClosed();
    }

    @Override
    public CompletableFuture<ByteBuffer> propose(ByteBuffer command, List<ByteBuffer> data) {
        return submit(Proposal.of(command, data), RaftClientRequest.writeRequestType())
                .thenApply(reply -> Bytes.buffer(reply.getMessage().getContent()));
    }

    @Override
    public CompletableFuture<Void> readBarrier() {
        // Confirm leadership before every read. Ratis confirms it only once for each commit index, so a deposed leader
        // could serve stale reads.
        return confirmLeadership()
                .thenCompose(confirmed -> submit(Message.EMPTY, RaftClientRequest.readRequestType()))
                .thenApply(reply -> null);
    }

    @Override
    public void announceCommit(long index) {
        execute(() -> transport().announceCommit(groupId, index));
    }

    private PeerTransport transport() {
        return (PeerTransport) server.getServerRpc();
    }

    private CompletableFuture<Void> confirmLeadership() {
        try {
            return owned().call(() -> transport().confirmLeadership(division()));
        } catch (IllegalStateException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private CompletableFuture<RaftClientReply> submit(Message message, RaftClientRequest.Type type) {
        try {
            return submit(owned(), clientId, callIds.incrementAndGet(), message, type)
                    .thenApply(RatisGroup::requireSuccess);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    static CompletableFuture<RaftClientReply> submit(
            OwnedReplica replica, ClientId client, long callId, Message message, RaftClientRequest.Type type) {
        RaftServer.Division division = replica.division();
        var request = RaftClientRequest.newBuilder()
                .setClientId(client)
                .setServerId(division.getId())
                .setGroupId(division.getMemberId().getGroupId())
                .setCallId(callId)
                .setMessage(message)
                .setType(type)
                .build();
        return replica.submit(request);
    }

    /**
     * Converts a failed reply to an exception. Only a rejection by the state machine guarantees that the entry was not
     * appended, so only that becomes a {@link ProposalRejectedException}.
     */
    static RaftClientReply requireSuccess(RaftClientReply reply) {
        if (reply.isSuccess()) {
            return reply;
        }
        Exception cause = reply.getException();
        if (cause instanceof StateMachineException) {
            throw new CompletionException(new ProposalRejectedException("rejected before it was appended", cause));
        }
        throw new CompletionException(cause);
    }

    @Override
    public CompletableFuture<?> stepDown() {
        try {
            return owned().submit(new TransferLeadershipRequest(
                    clientId,
                    server.getId(),
                    groupId,
                    callIds.incrementAndGet(),
                    /* newLeader= */ null,
                    STEP_DOWN_TIMEOUT_MS));
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public void requestPurge() {
        requestPurge.run();
    }

    @Override
    public int clusterLevel() {
        return clusterLevel.getAsInt();
    }

    @Override
    public RaftGroupStatus status() {
        return statusOf(info());
    }

    @Override
    public Set<Integer> inSyncFollowers() {
        return transport().inSyncFollowers(groupId);
    }

    private RaftGroupStatus statusOf(DivisionInfo info) {
        // Read the term before the leader, so that an old leader is never paired with its successor's term.
        long term = info.getCurrentTerm();
        RaftPeerId leader = info.getLeaderId();
        long commitIndex = openDivision().getRaftLog().getLastCommittedIndex();

        return new RaftGroupStatus(
                term,
                leader == null ? 0 : PeerIds.nodeId(leader),
                info.isLeader(),
                info.isLeaderReady(),
                commitIndex,
                info.getLastAppliedIndex(),
                info.isLeader() ? voting(followersOf(openDivision())) : List.of());
    }

    /** Filters out joining replicas, because they cannot take over leadership. */
    private List<RaftGroupStatus.Follower> voting(List<RaftGroupStatus.Follower> followers) {
        var conf = openDivision().getRaftConf();
        return followers.stream()
                .filter(follower -> conf.getPeer(PeerIds.of(follower.nodeId())) != null)
                .toList();
    }

    /** All replicas that the leader sends entries to, voters or not; empty if this node does not lead. */
    public static List<RaftGroupStatus.Follower> followersOf(RaftServer.Division division) {
        DivisionInfo info = division.getInfo();
        return info.isLeader()
                ? followers(
                        info,
                        division.getRaftLog().getNextIndex(),
                        ((PeerTransport) division.getRaftServer().getServerRpc())
                                .inSyncFollowers(division.getMemberId().getGroupId()))
                : List.of();
    }

    private static List<RaftGroupStatus.Follower> followers(DivisionInfo info, long nextIndex, Set<Integer> inSync) {
        var rpc = info.getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
        long[] match = info.getFollowerMatchIndices();
        var followers = new ArrayList<RaftGroupStatus.Follower>();
        // `rpc` and `match` list the followers in the same order, that of the leader's appenders. They may be empty or
        // null if the leader has just stepped down.
        for (int i = 0; i < rpc.size() && match != null && i < match.length; i++) {
            int nodeId = PeerIds.nodeId(RaftPeerId.valueOf(rpc.get(i).getId().getId()));
            followers.add(new RaftGroupStatus.Follower(
                    nodeId,
                    Math.max(0, nextIndex - 1 - match[i]),
                    rpc.get(i).getLastRpcElapsedTimeMs(),
                    inSync.contains(nodeId)));
        }
        return followers;
    }
}
