package io.raftlog.raft.election;

import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.ReplicaPosition;
import io.raftlog.raft.owner.OwnedReplica;
import io.raftlog.raft.owner.OwnedReplicas;
import io.raftlog.raft.transport.PeerIds;
import io.raftlog.raft.workaround.ElectionTimers;
import io.raftlog.raft.workaround.RatisCandidate;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts elections, which Ratis' own timers never do. A candidate wins only if a majority finds its log up to
 * date (Raft §5.4.1), so an unnecessary election can at worst change the leader.
 *
 * <p>Thread-safe.
 */
public record ElectionTrigger(RaftServer server, OwnedReplicas replicas) {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionTrigger.class);

    /**
     * Returns the position of the local replica, or empty if the group is not open on this node or its Raft log is
     * empty.
     */
    public Optional<ReplicaPosition> position(UUID groupId) {
        try {
            RaftServer.Division division = division(groupId);
            TermIndex last = division.getInfo().isAlive() ? lastEntry(division) : null;
            if (last == null) {
                return Optional.empty();
            }
            RaftPeerId leader = division.getInfo().getLeaderId();
            Set<Integer> voters = PeerIds.nodeIds(division.getRaftConf().getCurrentPeers());
            return Optional.of(new ReplicaPosition(
                    groupId,
                    leader == null ? 0 : PeerIds.nodeId(leader),
                    voters,
                    new EntryPosition(last.getTerm(), last.getIndex())));
        } catch (IOException | IllegalStateException notOpen) {
            return Optional.empty();
        }
    }

    /** See {@link RatisCandidate#startElection}. Blocks until the replica's vote is durable. */
    public boolean startElection(UUID groupId) throws IOException {
        return inStep(groupId, /* mayBlock= */ true, RatisCandidate::startElection)
                .join();
    }

    /** See {@link RatisCandidate#startElectionIfLeaderless}. Does not block, so a busy replica delays no other's election. */
    CompletableFuture<Boolean> startElectionIfLeaderless(UUID groupId) throws IOException {
        return inStep(groupId, /* mayBlock= */ false, RatisCandidate::startElectionIfLeaderless);
    }

    private CompletableFuture<Boolean> inStep(UUID groupId, boolean mayBlock, Predicate<RaftServer.Division> start)
            throws IOException {
        OwnedReplica replica = replicas.get(RaftGroupId.valueOf(groupId));
        return replica.call(() -> mayBlock, () -> CompletableFuture.completedFuture(start.test(replica.division())))
                .exceptionallyCompose(failure -> {
                    if (replica.isOpen()) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    LOG.debug("group {} was removed before its election", groupId, failure);
                    return CompletableFuture.completedFuture(false);
                });
    }

    /** Resets the group's election timer. */
    public void postponeElection(UUID groupId) {
        try {
            ElectionTimers.postpone(division(groupId));
        } catch (IOException | IllegalStateException notOpen) {
            LOG.trace("group {} has just been removed", groupId, notOpen);
        }
    }

    /** All groups of this node. */
    List<UUID> groups() {
        List<UUID> groups = new ArrayList<>();
        server.getGroupIds().forEach(id -> groups.add(id.getUuid()));
        return groups;
    }

    /** Whether the group is open, and its local replica does not lead. */
    boolean needsTimer(UUID groupId) {
        try {
            return !division(groupId).getInfo().isLeader();
        } catch (IOException | IllegalStateException notOpen) {
            return false;
        }
    }

    /** Returns the group's leadership state, or empty if the group is not running. */
    Optional<GroupLeadership> leadership(UUID groupId) {
        try {
            RaftServer.Division division = division(groupId);
            if (division.getInfo().getLifeCycleState().isRunning()) {
                return Optional.of(leadershipOf(groupId, division));
            }
        } catch (IOException | IllegalStateException notOpen) {
            LOG.trace("group {} is being opened, or has just been removed", groupId, notOpen);
        }
        return Optional.empty();
    }

    private static GroupLeadership leadershipOf(UUID group, RaftServer.Division division) {
        DivisionInfo info = division.getInfo();
        RaftPeerId leader = info.getLeaderId();
        long overdueMs = ElectionTimers.overdueMs(division);
        // A leader that steps down reports it before it forgets that it was the leader.
        if (leader != null && (info.isLeader() || !leader.equals(division.getId()))) {
            return overdueMs >= 0
                    ? new GroupLeadership(group, GroupLeadership.State.LEADERLESS, overdueMs)
                    : new GroupLeadership(group, GroupLeadership.State.LED, 0);
        }
        boolean follows = overdueMs >= 0 || (info.isFollower() && RatisCandidate.hasVote(division));
        return new GroupLeadership(
                group,
                follows ? GroupLeadership.State.LEADERLESS : GroupLeadership.State.ELECTING,
                info.getRoleInfoProto().getRoleElapsedTimeMs());
    }

    private static @Nullable TermIndex lastEntry(RaftServer.Division division) {
        TermIndex inLog = division.getRaftLog().getLastEntryTermIndex();
        if (inLog != null) {
            return inLog;
        }
        SnapshotInfo snapshot = division.getStateMachine().getLatestSnapshot();
        return snapshot == null ? null : snapshot.getTermIndex();
    }

    private RaftServer.Division division(UUID groupId) throws IOException {
        return server.getDivision(RaftGroupId.valueOf(groupId));
    }
}
