package io.raftlog.raft.host;

import io.raftlog.budget.NodeBudgets;
import io.raftlog.budget.SlotPool;
import io.raftlog.eventloop.EventLoops;
import io.raftlog.log.disk.Disk;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PeerRoutes;
import io.raftlog.raft.ClusterNodes;
import io.raftlog.raft.FailStop;
import io.raftlog.raft.GroupActivity;
import io.raftlog.raft.GroupQuarantinedException;
import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaHistory;
import io.raftlog.raft.ReplicaPosition;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.checkpoint.Checkpointer;
import io.raftlog.raft.election.ElectionTrigger;
import io.raftlog.raft.election.LeaderlessGroupMonitor;
import io.raftlog.raft.machine.RatisStateMachine;
import io.raftlog.raft.owner.OwnedReplicas;
import io.raftlog.raft.ratis.ProposalRouter;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.raft.transport.PeerRpcType;
import io.raftlog.raft.transport.PeerTransport;
import io.raftlog.raft.watchdog.GroupProgressReader;
import io.raftlog.raft.watchdog.Watchdog;
import io.raftlog.raft.workaround.BoundedClose;
import io.raftlog.raft.workaround.ExpectedCloses;
import io.raftlog.raft.workaround.NewReplicaVotes;
import io.raftlog.raft.workaround.RatisFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;

/**
 * The Raft server of this node, with its replicas of many Raft groups.
 *
 * <p>Thread-safe.
 */
public final class RaftHost implements AutoCloseable {
    private static final Duration PEER_TIMEOUT = Duration.ofSeconds(3);
    private static final int HEARTBEATS_PER_TIMEOUT = 3;
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration STEP_DOWN_TIMEOUT = Duration.ofSeconds(1);

    /**
     * @param directory the directory with the Raft logs of all groups, one subdirectory each
     * @param bind address on which this node's Raft port listens
     * @param budgets limits the connections and the memory of the Raft port
     * @param routes maps another node's address to the address that this node connects to
     * @param electionTimeout the time without contact with its leader after which a follower grants pre-votes. After 5/3
     *     of it, the follower starts an election, and a leader without contact with a quorum steps down
     * @param clusterLevel the current level, see {@link RaftGroupHandle#clusterLevel}
     * @param nodes the nodes that the Raft port serves
     * @param loops the number of {@linkplain EventLoops data loops}
     */
    public record Config(
            int nodeId,
            Disk disk,
            Path directory,
            NodeAddress bind,
            NodeBudgets budgets,
            PeerRoutes routes,
            Duration electionTimeout,
            FailStop failStop,
            RaftLogPolicy raftLog,
            IntSupplier clusterLevel,
            ClusterNodes nodes,
            int loops) {}

    private final Config config;
    private final GatedGroups gate;
    private final EventLoops loops;
    private final StateMachines machines;
    private final Checkpointer checkpointer;
    private final RaftServer server;
    private final ElectionTrigger elections;
    private final LeaderlessGroupMonitor leaderlessGroups;
    private final Watchdog watchdog;
    private final RatisMembership membership;
    private final LeadershipTransfers transfers;
    private final RaftPeers peers;
    private final ProposalRouter proposals = new ProposalRouter(this::raftServer);
    private final GroupActivity activity = new GroupActivity(System::nanoTime);
    private final OwnedReplicas replicas = new OwnedReplicas();
    private final NewReplicaVotes newReplicas = new NewReplicaVotes();
    private final ExpectedCloses closes = new ExpectedCloses();
    private final BoundedClose bounded = new BoundedClose(CLOSE_TIMEOUT);
    private final GroupLifecycle lifecycle;

    private RaftHost(Config config, GatedGroups gate, EventLoops loops) throws IOException {
        this.config = config;
        this.loops = loops;
        RaftProperties properties = RaftSettings.of(config);
        EntrySizes.check(properties);
        this.gate = gate;
        this.checkpointer = new Checkpointer(config.raftLog());
        this.machines = new StateMachines(config, properties, gate, closes, checkpointer, activity, loops);
        this.server = RaftServer.newBuilder()
                .setServerId(PeerIds.of(config.nodeId()))
                .setProperties(properties)
                .setParameters(new PeerRpcType.Settings(
                                new InetSocketAddress(
                                        config.bind().host(), config.bind().port()),
                                config.budgets(),
                                config.routes(),
                                PEER_TIMEOUT,
                                config.electionTimeout().dividedBy(HEARTBEATS_PER_TIMEOUT),
                                proposals::handle,
                                loops,
                                activity,
                                replicas,
                                newReplicas,
                                this::hasFiles,
                                config.nodes())
                        .asParameters())
                // Ratis' default startup option would delete existing data.
                .setOption(StartupOption.RECOVER)
                .setStateMachineRegistry(machines::of)
                .build();
        this.elections = new ElectionTrigger(server, replicas);
        this.leaderlessGroups = new LeaderlessGroupMonitor(
                elections,
                activity,
                config.electionTimeout(),
                config.electionTimeout().dividedBy(HEARTBEATS_PER_TIMEOUT));
        this.watchdog = new Watchdog(
                new GroupProgressReader(server, replicas, activity, closes::expects)::read, config.failStop());
        var requests = new AdminRequests(server, replicas);
        this.transfers = new LeadershipTransfers(requests);
        this.peers = new RaftPeers((PeerTransport) server.getServerRpc());
        this.membership = new RatisMembership(server, requests, transfers);
        this.lifecycle = new GroupLifecycle(server, requests, gate, replicas, newReplicas, closes, bounded);
    }

    /**
     * Starts the server and opens every group in {@code directory}, except {@link #quarantined} ones.
     *
     * @param machines creates the state machine of a group from the group's id; called once for each group, before its
     *     Raft log is checked
     */
    public static RaftHost start(Config config, Function<UUID, ReplicatedStateMachine> machines) throws IOException {
        var gate = GatedGroups.open(config, machines);
        var loops = new EventLoops(config.loops());
        RaftHost host;
        try {
            host = new RaftHost(config, gate, loops);
        } catch (IOException | RuntimeException e) {
            loops.release();
            gate.close();
            throw e;
        }
        try {
            for (RaftGroupId group : host.server.getGroupIds()) {
                RatisFiles.detach(
                        host.server.getDivision(group),
                        config.directory().resolve(group.getUuid().toString()));
            }
            host.server.start();
            host.watchdog.start();
            host.leaderlessGroups.start();
            host.checkpointer.start();
        } catch (IOException | RuntimeException e) {
            try {
                host.close();
            } catch (IOException | RuntimeException closing) {
                // Closing may fail for the same reason; report the first failure.
                e.addSuppressed(closing);
            }
            throw e;
        }
        return host;
    }

    public RaftServer raftServer() {
        return server;
    }

    /** The loops that run the replicas. A port that serves clients on them saves each request the switches between threads. */
    public EventLoops loops() {
        return loops;
    }

    public GroupActivity activity() {
        return activity;
    }

    /** The estimated heap bytes that all partition replicas and their Raft logs use. */
    public long replicaHeapBytes() {
        return checkpointer.memory().usedBytes();
    }

    /** @param observer receives the duration of each force of the partitions' journal, in nanoseconds */
    public void onJournalForce(LongConsumer observer) {
        machines.journals().onForce(observer);
    }

    /** The bytes of entry data that all groups keep in memory. */
    public long unreplicatedBytes() {
        return machines.unreplicatedBytes();
    }

    /** See {@link ProposalRouter#pendingBytes}. */
    public long proposalBytes() {
        return proposals.pendingBytes();
    }

    /** See {@link ProposalRouter#queueUsage}. */
    public Map<String, Supplier<SlotPool.Usage>> proposalQueues() {
        return proposals.queueUsage();
    }

    private boolean hasFiles(UUID groupId) {
        return Files.exists(config.directory().resolve(groupId.toString()))
                || quarantined().containsKey(groupId);
    }

    /**
     * Returns each quarantined group with the reason. These groups are not opened, because their replica may have lost
     * acknowledged entries.
     */
    public Map<UUID, String> quarantined() {
        return gate.quarantined();
    }

    /** Like {@link #addGroup(UUID, List, ReplicaHistory)}, for a replica that may be new. */
    public void addGroup(UUID groupId, List<RaftMember> members) throws IOException {
        addGroup(groupId, members, ReplicaHistory.UNKNOWN);
    }

    /**
     * Opens a group on this node, if it is not open yet. Every member must call this method; a member takes part in
     * elections only after its call. In a new group the first member starts the first election.
     *
     * @param history whether this node's replica has held entries before. A replica that has held entries is never
     *     recreated empty. The vote of a replica with an empty log counts only if the replica is new
     * @throws GroupQuarantinedException if the replica must not vote
     */
    public void addGroup(UUID groupId, List<RaftMember> members, ReplicaHistory history) throws IOException {
        lifecycle.open(groupId, PeerIds.group(groupId, members), history);
        if (members.get(0).nodeId() == config.nodeId()) {
            leaderlessGroups.leadFirst(groupId, members.size());
        } else {
            activity.leadershipChanged(groupId);
        }
    }

    /**
     * Delays this node's first election in a new group by a few seconds, so that the preferred leader, which is another
     * node, wins.
     */
    public void yieldFirstElection(UUID groupId) {
        leaderlessGroups.yieldFirst(groupId);
    }

    /**
     * Opens a group as a joining non-voter, if it is not open yet. The replica receives entries once the leader starts
     * to add it ({@link #setMembers}), and votes once it has been added.
     *
     * @param voters the group's current voters
     * @throws GroupQuarantinedException if this node's replica must not vote
     */
    public void joinGroup(UUID groupId, List<RaftMember> voters, NodeAddress ownAddress) throws IOException {
        lifecycle.open(
                groupId,
                PeerIds.groupToJoin(groupId, voters, new RaftMember(config.nodeId(), ownAddress)),
                ReplicaHistory.UNKNOWN);
        activity.leadershipChanged(groupId);
    }

    /**
     * Like {@link #joinGroup}, for a new replica whose state machine restores a seed. The replica begins in the term of
     * the seed's last entry, so it follows no leader of an earlier term.
     */
    public void joinGroupFromSeed(UUID groupId, long term, List<RaftMember> voters, NodeAddress ownAddress)
            throws IOException {
        gate.create(groupId, term);
        joinGroup(groupId, voters, ownAddress);
    }

    /**
     * Sets the group's voters. This node must be the leader. New members must have {@linkplain #joinGroup joined}; they
     * catch up first, which may take long. Then one configuration change adds them as voters and removes the members
     * that leave. Completes once the new configuration is committed, or at once if nothing changes. After a failure the
     * outcome is unknown: see {@link #membership}.
     *
     * <p>The new voters must include the leader, which would otherwise stop without a successor.
     */
    public CompletableFuture<Void> setMembers(UUID groupId, List<RaftMember> voters) {
        return membership.set(groupId, voters);
    }

    /** Returns the group's membership, or empty if the group is not open on this node. */
    public Optional<RaftGroupMembership> membership(UUID groupId) {
        try {
            return Optional.of(membership.of(groupId));
        } catch (IOException | IllegalStateException notOpen) {
            return Optional.empty();
        }
    }

    /**
     * Closes a group on this node and deletes its Raft log, even if it is quarantined. Does nothing for an unknown
     * group. If the group does not close in time, the call fails. The group can then be neither removed nor opened again until it has finished closing.
     */
    public void removeGroup(UUID groupId) throws IOException {
        lifecycle.remove(groupId);
    }

    /**
     * Returns the groups that are open on this node. The result excludes a replica that has no configuration yet, or
     * that closed itself after being removed. Such a replica must be reopened with {@link #addGroup}.
     */
    public Set<UUID> groups() {
        return lifecycle.openGroups();
    }

    /** Whether the group is one of {@link #groups}. */
    public boolean isOpen(UUID groupId) {
        return lifecycle.isOpen(groupId);
    }

    /** Returns the group's status, or empty if the group is not open on this node. */
    public Optional<RaftGroupStatus> status(UUID groupId) {
        try {
            RaftServer.Division division = server.getDivision(RaftGroupId.valueOf(groupId));
            // A leader that has closed itself after its removal keeps its role.
            return division.getInfo().isAlive()
                    ? Optional.of(((RatisStateMachine) division.getStateMachine())
                            .group()
                            .status())
                    : Optional.empty();
        } catch (IOException | IllegalStateException notOpen) {
            return Optional.empty();
        }
    }

    /**
     * Submits a command to the group's leader on any node, following leader hints and retrying until the timeout. The
     * group need not be open on this node. Never blocks: under overload the command fails with {@link
     * ProposalRejectedException}. After any other failure, the outcome is unknown.
     */
    public CompletableFuture<ByteBuffer> submit(
            UUID groupId, List<RaftMember> members, ByteBuffer command, Duration timeout) {
        return proposals.submit(groupId, members, command, timeout);
    }

    /**
     * Makes the leader on this node step down, so that the group elects a new leader. Stepping down is the only way to
     * abort a membership change that waits for a new member to catch up; leadership cannot be transferred during that
     * change.
     */
    public CompletableFuture<Void> stepDown(UUID groupId) {
        return transfers.stepDown(groupId, STEP_DOWN_TIMEOUT);
    }

    /**
     * Exempts this group's elections from the concurrency limit. Meant for a group on which all other groups depend.
     */
    public void prefer(UUID groupId) {
        leaderlessGroups.prefer(groupId);
    }

    /** See {@link LeaderlessGroupMonitor#hold}. */
    public void holdElections() {
        leaderlessGroups.hold();
    }

    /** See {@link LeaderlessGroupMonitor#release}. */
    public void releaseElections(Set<UUID> preferredHere) {
        leaderlessGroups.release(preferredHere);
    }

    /** Whether more groups lack a leader than can elect at once, as after a restart of all nodes. */
    public boolean hasElectionBacklog() {
        return leaderlessGroups.hasBacklog();
    }

    /**
     * Checks a group's checkpoint, saved log, vote and durable mark on the device, and writes the damaged ones again from memory.
     * Only a start reads them otherwise, which would quarantine the replica. Blocks. Does nothing unless the group is open.
     *
     * @return what was damaged
     */
    public List<String> scrub(UUID groupId) {
        return lifecycle.scrub(groupId);
    }

    public GroupRecovery recovery() {
        return new GroupRecovery(server, elections, lifecycle, gate);
    }

    public RaftPeers peers() {
        return peers;
    }

    /** Transfers leadership from this node to another member. The future's value is whether the transfer succeeded. */
    public CompletableFuture<Boolean> transferLeadership(UUID groupId, int toNodeId, Duration timeout) {
        return transfers.to(groupId, toNodeId, timeout);
    }

    /** The state of this node's replica; empty if the group is not open here or its Raft log is empty. */
    public Optional<ReplicaPosition> position(UUID groupId) {
        return elections.position(groupId);
    }

    /** Restarts the election timer of this node's replica, if it is a follower. Does not block. */
    public void postponeElection(UUID groupId) {
        elections.postponeElection(groupId);
    }

    /**
     * Starts an election in a higher term immediately, for use when the leader is suspected to have failed. Blocks on
     * disk I/O, but does not wait for the votes. Returns false if this replica is already the leader or a candidate, or
     * is not a voter.
     */
    public boolean startElection(UUID groupId) throws IOException {
        return elections.startElection(groupId);
    }

    /**
     * Closes all groups and the server. Stops waiting after a timeout, which is safe because acknowledged entries are
     * already on disk.
     */
    @Override
    public void close() throws IOException {
        if (!lifecycle.beginClosingAll()) {
            // This host is already closed. Another host may have opened the directory since, so the clean-shutdown file
            // must not be written again.
            return;
        }
        watchdog.close();
        leaderlessGroups.close();
        proposals.close();
        checkpointer.close();
        try {
            Optional<Set<UUID>> closed = lifecycle.closeAll();
            if (closed.isPresent()) {
                gate.stopped(closed.get());
            }
        } finally {
            try (machines) {
                gate.close();
            } finally {
                loops.release();
            }
        }
    }
}
