package io.raftlog.raft.checkpoint;

import io.raftlog.raft.RaftLogPolicy;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.ratis.RatisGroup;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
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
    private static final long NONE = RaftLog.INVALID_LOG_INDEX;

    private final ReplicatedStateMachine machine;
    private final RatisGroup group;
    private final RaftLogPolicy policy;
    /** The data of all entries up to this index has been due for deletion since {@link #obsoleteSinceNanos} or earlier. */
    private long obsoleteThrough = NONE;

    private long obsoleteSinceNanos;

    RaftLogPurge(ReplicatedStateMachine machine, RatisGroup group, RaftLogPolicy policy) {
        this.machine = machine;
        this.group = group;
        this.policy = policy;
    }

    /**
     * Purges the entries that neither the state machine nor a lagging member needs.
     *
     * @param checkpoint last entry included in a durable checkpoint
     * @param lagBytes how much of the log is kept for lagging members
     * @return whether anything was purged
     */
    boolean purgeUpTo(long checkpoint, long lagBytes, long nowNanos) throws IOException {
        RaftServer.Division division = group.division();
        RaftLog log = division.getRaftLog();
        long start = log.getStartIndex();
        if (start == NONE) {
            return false;
        }
        long purgeable = machine.purgeable(checkpoint);
        long compared = PurgePlan.lastCommand(
                start, Math.min(minCommitIndex(division), purgeable), index -> isCommand(log, index));
        // An abandoned command goes too. If its data is unreadable, only a purge gets a lagging member its seed.
        long neededFrom = Math.max(compared, abandonedThrough(start, purgeable, log, nowNanos) + 1);
        long keepFrom = PurgePlan.keepFrom(
                start, log.getNextIndex(), index -> sizeOf(log, index), purgeable, neededFrom, lagBytes);
        if (keepFrom == start) {
            return false;
        }
        try {
            log.purge(keepFrom - 1).join();
        } catch (CompletionException e) {
            throw new IOException("the Raft log was not purged up to entry " + (keepFrom - 1), e.getCause());
        }
        notifyStateMachine();
        return true;
    }

    private static boolean isCommand(RaftLog log, long index) {
        LogEntryProto entry = RaftLogCommands.entry(log, index);
        return entry != null && entry.hasStateMachineLogEntry();
    }

    private static long sizeOf(RaftLog log, long index) {
        LogEntryProto entry = RaftLogCommands.entry(log, index);
        return entry == null ? 0 : entry.getSerializedSize();
    }

    /** Passes the remaining commands to the state machine. */
    void notifyStateMachine() throws IOException {
        machine.purged(new RaftLogCommands(group.division().getRaftLog()));
    }

    /**
     * Returns the lowest commit index of all members, including those that a leader is still adding. That entry must be
     * retained for the consistency check of the next AppendEntries.
     */
    private static long minCommitIndex(RaftServer.Division division) {
        Map<RaftPeerId, Long> committed = new HashMap<>();
        // A member that has not responded since startup has an unknown position, so it may need every entry.
        division.getGroup().getPeers().forEach(member -> committed.put(member.getId(), NONE));
        for (CommitInfoProto member : division.getCommitInfos()) {
            committed.put(RaftPeerId.valueOf(member.getServer().getId()), member.getCommitIndex());
        }
        return committed.values().stream().min(Long::compare).orElse(NONE);
    }

    /**
     * Returns the index up to which entries may be purged even if a lagging member needs them. Their data has been due
     * for deletion for a whole checkpoint interval, which gave slow members time to catch up.
     */
    private long abandonedThrough(long start, long purgeable, RaftLog log, long nowNanos) {
        long obsolete = machine.awaitsPurge() ? obsoleteThrough(start, purgeable, log) : NONE;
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

    /** Returns the last purgeable index up to which the data of all entries is due for deletion, by binary search. */
    private long obsoleteThrough(long start, long purgeable, RaftLog log) {
        long obsolete = NONE;
        for (long low = start, high = purgeable; low <= high; ) {
            long middle = low + (high - low) / 2;
            if (machine.isObsoleteBefore(new RaftLogCommands(log, middle + 1))) {
                obsolete = middle;
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return obsolete;
    }
}
