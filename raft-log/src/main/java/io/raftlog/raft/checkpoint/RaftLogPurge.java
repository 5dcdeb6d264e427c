package io.raftlog.raft.checkpoint;

import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.ratis.RatisGroup;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Purges the Raft log of one group up to its checkpoints. Once a purge is durable, it notifies the state machine, which
 * may then delete the entries' data.
 *
 * <p>Confined to the thread that takes checkpoints.
 */
final class RaftLogPurge {
    private static final Duration PURGE_TIMEOUT = Duration.ofSeconds(10);
    private static final long NONE = RaftLog.INVALID_LOG_INDEX;

    private final ReplicatedStateMachine machine;
    private final RatisGroup group;
    private final RaftLogFiles files;
    private final RaftLogPolicy policy;
    /**
     * The last index of a closed Raft log file. The data of all entries up to this index has been due for deletion
     * since {@link #obsoleteSinceNanos} or earlier.
     */
    private long obsoleteThrough = NONE;

    private long obsoleteSinceNanos;

    RaftLogPurge(ReplicatedStateMachine machine, RatisGroup group, RaftLogFiles files, RaftLogPolicy policy) {
        this.machine = machine;
        this.group = group;
        this.files = files;
        this.policy = policy;
    }

    /**
     * Purges those closed files of the Raft log that neither the state machine nor a lagging member needs.
     *
     * @param checkpoint last entry included in a durable checkpoint
     * @param lagBytes how much of the log is kept for lagging members
     * @return whether anything was purged
     */
    boolean purgeUpTo(long checkpoint, long lagBytes, long nowNanos) throws IOException {
        RaftServer.Division division = group.division();
        RaftLog log = division.getRaftLog();
        List<PurgePlan.Segment> closed = files.closed();
        long purgeable = machine.purgeable(checkpoint);
        // The last entry always counts as needed, because elections compare its term and index.
        long neededFrom = Math.min(
                log.getNextIndex() - 1,
                Math.max(minCommitIndex(division), abandonedThrough(closed, purgeable, log, nowNanos) + 1));
        OptionalLong upTo = PurgePlan.upTo(closed, purgeable, neededFrom, lagBytes);
        if (upTo.isEmpty()) {
            return false;
        }
        // A purged entry may hold the group's configuration. Ratis has copied the configuration to a file, but that
        // copy is durable only after the directory is synced.
        files.sync();
        try {
            log.purge(upTo.getAsLong()).get(PURGE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("the Raft log was not purged up to entry " + upTo.getAsLong(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
        notifyStateMachine();
        return true;
    }

    /** Syncs the directory to make earlier purges durable, then passes the remaining commands to the state machine. */
    void notifyStateMachine() throws IOException {
        files.sync();
        machine.purged(new RaftLogCommands(group.division().getRaftLog()));
    }

    /**
     * Returns the lowest commit index of all members. That entry must be retained for the consistency check of the next
     * AppendEntries.
     */
    private static long minCommitIndex(RaftServer.Division division) {
        Map<RaftPeerId, Long> committed = new HashMap<>();
        for (CommitInfoProto member : division.getCommitInfos()) {
            committed.put(RaftPeerId.valueOf(member.getServer().getId()), member.getCommitIndex());
        }
        // A member that has not responded since startup has an unknown position, so it may need every entry.
        return division.getGroup().getPeers().stream()
                .map(RaftPeer::getId)
                .mapToLong(member -> committed.getOrDefault(member, RaftLog.INVALID_LOG_INDEX))
                .min()
                .orElse(RaftLog.INVALID_LOG_INDEX);
    }

    /**
     * Returns the index up to which entries may be purged even if a lagging member needs them. Their data has been due
     * for deletion for a whole checkpoint interval, which gave slow members time to catch up.
     */
    private long abandonedThrough(List<PurgePlan.Segment> closed, long purgeable, RaftLog log, long nowNanos) {
        long obsolete = machine.awaitsPurge() ? obsoleteThrough(closed, purgeable, log) : NONE;
        if (obsoleteThrough == NONE || obsolete == NONE) {
            obsoleteThrough = obsolete;
            obsoleteSinceNanos = nowNanos;
        }
        if (nowNanos - obsoleteSinceNanos < policy.checkpointInterval().toNanos()) {
            return NONE;
        }
        long abandoned = obsoleteThrough;
        obsoleteThrough = NONE;
        return abandoned;
    }

    private long obsoleteThrough(List<PurgePlan.Segment> closed, long purgeable, RaftLog log) {
        long obsolete = NONE;
        for (PurgePlan.Segment segment : closed) {
            if (segment.last() > purgeable || !machine.isObsoleteBefore(new RaftLogCommands(log, segment.last() + 1))) {
                break;
            }
            obsolete = segment.last();
        }
        return obsolete;
    }
}
