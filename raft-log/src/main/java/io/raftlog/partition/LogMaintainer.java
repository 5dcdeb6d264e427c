package io.raftlog.partition;

import com.google.common.collect.Range;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.log.CleaningStoppedException;
import io.raftlog.log.CompactionPolicy;
import io.raftlog.log.CompactionProgress;
import io.raftlog.log.LogPolicy;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.RetentionPolicy;
import io.raftlog.log.SegmentInfo;
import io.raftlog.log.TieringPolicy;
import io.raftlog.log.compaction.CleaningResult;
import io.raftlog.log.compaction.LogCleaner;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionLogCommand.ForgetProducers;
import io.raftlog.raft.RaftGroupHandle;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Retention and compaction of a replica's files. Each replica deletes and compacts its own segments independently; the
 * log start offset is decided by the leader and replicated. Records that are still referenced by the Raft log are never
 * deleted or rewritten.
 *
 * <p>Thread-safe, but only one thread at a time may call {@link #applyRetention}, and only one {@link #compact}.
 */
public final class LogMaintainer {
    /**
     * The compaction progress of a replica.
     *
     * @param firstDirtyOffset first offset not compacted yet
     * @param touchableOffset the first offset that cannot be compacted yet: its entries are still in the Raft log or
     *     not committed, a transaction is open, or a mirror has set a limit
     * @param requested whether an immediate compaction was requested and has not finished
     * @param working whether some of the requested range can be compacted now; if not, the request stays pending
     */
    public record CompactionStatus(
            long firstDirtyOffset, long touchableOffset, long highWatermark, boolean requested, boolean working) {}

    private static final Logger LOG = LoggerFactory.getLogger(LogMaintainer.class);

    /**
     * Once a log has reached its limit on the number of segments, an active segment below this size is never rolled.
     */
    public static final int MIN_SEGMENT_BYTES = 1 << 20;

    /**
     * A segment of this size may always be rolled, even if the log has reached its segment limit. Segments this large
     * cost only 4 MiB of heap per TiB of log.
     */
    private static final int LARGE_SEGMENT_BYTES = 128 << 20;

    /**
     * Once a log has reached its limit on the number of segments, its active segment must grow to 1/16 of the log's
     * size before it may be rolled. That threshold is clamped between {@link #MIN_SEGMENT_BYTES} and
     * {@link #LARGE_SEGMENT_BYTES}.
     */
    private static final int SEGMENT_FRACTION = 16;

    /** This many remote segments take as much heap as a local one. */
    static final int REMOTE_SEGMENTS_PER_SEGMENT = 6;

    private final PartitionId id;
    private final PartitionStateMachine machine;
    private final LongFunction<CompletableFuture<AppendResult>> advance;
    private final LongSupplier firstReplicatedOffset;
    private final ProducerExpiration producerExpiration = new ProducerExpiration();
    private CompletableFuture<?> expiring = CompletableFuture.completedFuture(null);
    /** Held while compaction or a repair rewrites segments. */
    private final ReentrantLock rewriteLock = new ReentrantLock();

    private volatile @Nullable LogPolicy policy;
    private volatile int segmentLimit = Integer.MAX_VALUE;
    /** The cached compaction progress; null until it is first loaded or updated. */
    private volatile @Nullable CompactionProgress progress;
    /** The end offset of the compaction that is running; 0 if there is none. */
    private volatile long compactingTo;

    /** End offset of the latest request for compaction without delay; 0 if there was none. */
    private volatile long requestedUpTo;
    /**
     * The partition's end offset when this leader last proposed an empty entry; 0 if there was none or
     * it failed.
     */
    private volatile long releasedBelow;
    /** The log to which {@link #progress} belongs; a copy from another replica (a seed) may replace the log. */
    @GuardedBy("this")
    private @Nullable PartitionLog currentLog;
    /** Retention's latest proposal to advance the log start offset. Only one is in flight at a time. */
    private volatile CompletableFuture<?> advancing = CompletableFuture.completedFuture(null);

    /**
     * The latest empty entry. While it is in flight, {@link #compactWithoutDelay} does not propose another.
     */
    private volatile CompletableFuture<?> emptyEntry = CompletableFuture.completedFuture(null);

    /**
     * @param advance advances the log start offset if this replica leads
     * @param firstReplicatedOffset supplies the lowest offset whose batch an entry of the Raft log may still refer to
     */
    LogMaintainer(
            PartitionId id,
            PartitionStateMachine machine,
            LongFunction<CompletableFuture<AppendResult>> advance,
            LongSupplier firstReplicatedOffset) {
        this.id = id;
        this.machine = machine;
        this.advance = advance;
        this.firstReplicatedOffset = firstReplicatedOffset;
    }

    /** Sets the retention and compaction policy. Before the first call nothing is deleted or compacted. */
    public void setPolicy(LogPolicy newPolicy) {
        if (!newPolicy.equals(policy)) {
            policy = newPolicy;
            updateSegmentBytes(log());
        }
    }

    TieringPolicy tiering() {
        LogPolicy current = policy;
        return current == null ? TieringPolicy.OFF : current.tiering();
    }

    /** Whether the remote segments take less heap than the segment limit allows a log. */
    boolean isBelowRemoteLimit() {
        return machine.applied().remote().segments().size() / REMOTE_SEGMENTS_PER_SEGMENT < segmentLimit;
    }

    /**
     * Sets the segment limit. Once the log has this many segments, a small active segment is not rolled. Call it again
     * as the log grows.
     */
    public void setSegmentLimit(int segments) {
        segmentLimit = segments;
        updateSegmentBytes(log());
    }

    private synchronized void updateSegmentBytes(PartitionLog log) {
        LogPolicy current = policy;
        if (current != null) {
            log.segmentBytes(Math.max(current.segmentBytes(), minSegmentBytes()));
        }
    }

    /**
     * The minimum size at which the active segment may be rolled. It is 0 until the log reaches its limit on the number
     * of segments. From then on it grows with the log, so that the number of segments grows only logarithmically.
     */
    private int minSegmentBytes() {
        if (isBelowSegmentLimit()) {
            return 0;
        }
        long fraction = machine.log().sizeBytes() / SEGMENT_FRACTION;
        return (int) Math.min(LARGE_SEGMENT_BYTES, Math.max(MIN_SEGMENT_BYTES, fraction));
    }

    boolean isBelowSegmentLimit() {
        // Always allow three segments, because a compacted log needs them: one already compacted, one sealed for the
        // next compaction, and the active one.
        return machine.log().segmentCount() < Math.max(3, segmentLimit);
    }

    /**
     * The current log. If a seed has replaced the log, this drops the cached compaction progress and sets the segment
     * size again.
     */
    private synchronized PartitionLog log() {
        PartitionLog log = machine.log();
        if (log != currentLog) {
            currentLog = log;
            progress = null;
            // A truncation may have shortened the log.
            requestedUpTo = Math.min(requestedUpTo, log.endOffset());
            releasedBelow = 0;
            updateSegmentBytes(log);
        }
        return log;
    }

    /**
     * Rolls the active segment if it is due, advances the log start offset if this replica is the leader, and deletes
     * the segments below the log start offset.
     */
    public void applyRetention(long nowMs) throws IOException {
        LogPolicy current = policy;
        if (current == null) {
            return;
        }
        List<SegmentInfo> segments = log().segments();
        SegmentInfo active = segments.getLast();
        boolean requested = requestedUpTo > active.baseOffset();
        if ((requested || current.shouldRoll(active, nowMs) || isPastLocalRetention(segments, nowMs))
                && mayRoll(active, requested || current.compaction().isPresent())) {
            log().roll();
        }
        if (machine.leaderTerm() != 0 && current.retention().isPresent() && advancing.isDone()) {
            long start = machine.logStartOffset();
            long target = current.retention()
                    .get()
                    .startOffset(
                            machine.tieredLog().segments(),
                            start,
                            machine.lastStableOffset().offset(),
                            nowMs);
            if (target > start) {
                // A time index that has lost entries makes its segment seem older.
                log().inspection().verifyBelow(target);
                advanceStart(start, target);
            }
        }
        long localStart =
                Math.min(log().startOffset(), machine.applied().remote().endOffset());
        if (machine.leaderTerm() != 0
                && current.tiering().mode() == TieringPolicy.Mode.DELETE
                && localStart > machine.logStartOffset()
                && advancing.isDone()) {
            advanceStart(machine.logStartOffset(), localStart);
        }
        deleteBelowStart();
    }

    /** As in Kafka, a segment that should leave the disk is sealed, so that it is uploaded. */
    private boolean isPastLocalRetention(List<SegmentInfo> segments, long nowMs) {
        return tiering().mode() == TieringPolicy.Mode.ON
                && tiering().localStartOffset(segments, nowMs)
                        > segments.getLast().baseOffset();
    }

    /** See {@link RetentionPolicy#percentUsed}; 0 if the log has no retention. */
    int retentionPercent(long offset, long nowMs) throws IOException {
        LogPolicy current = policy;
        return current == null || current.retention().isEmpty()
                ? 0
                : current.retention().get().percentUsed(machine.tieredLog().segments(), offset, nowMs);
    }

    /**
     * Whether the segment limit allows a roll. Even at the limit, the log of a compacted topic may roll a small segment
     * once all its sealed segments are compacted. Compaction merges small segments, so they cannot accumulate.
     */
    private boolean mayRoll(SegmentInfo active, boolean compacted) throws IOException {
        return active.sizeBytes() >= minSegmentBytes() || (compacted && firstDirtyOffset() >= active.baseOffset());
    }

    /**
     * Expires producers that have been idle for {@code idleTime}, if this replica leads. Only one thread at a time may
     * call it.
     *
     * @param nowNanos {@link System#nanoTime}
     * @param pressure from 0 to 1; shortens the idle time, down to {@link ProducerExpiration#RETRY_WINDOW}
     */
    public void expireProducers(long nowNanos, Duration idleTime, double pressure) {
        producerExpiration.sample(nowNanos, machine.applied().nextOffset(), idleTime);
        PartitionLeader leader = machine.leader();
        if (leader != null && expiring.isDone()) {
            producerExpiration
                    .due(nowNanos, machine.applied(), idleTime, pressure)
                    .ifPresent(offset -> expire(new ForgetProducers(leader.term(), offset)));
        }
    }

    private void expire(ForgetProducers command) {
        RaftGroupHandle group = machine.group();
        expiring = group.propose(PartitionLogCommandCodec.encode(command, group.clusterLevel()), List.of())
                .whenComplete((reply, failure) -> {
                    if (failure != null) {
                        LOG.debug("partition {}: idle producers did not expire; will retry", id, failure);
                    }
                });
    }

    private void advanceStart(long from, long to) {
        advancing = advance.apply(to).thenAccept(result -> {
            if (result instanceof AppendResult.Appended) {
                LOG.info("partition {}: retention moved the log start from offset {} to {}", id, from, to);
            } else if (result instanceof AppendResult.Refused refused) {
                LOG.info("partition {}: retention will retry: {}", id, refused.refusal());
            }
        });
    }

    /**
     * Deletes the segments below the log start offset, except those that the Raft log still references. Returns quickly
     * if there is nothing to delete.
     */
    public void deleteBelowStart() throws IOException {
        long below = Math.min(machine.logStartOffset(), touchableOffset());
        if (below <= log().startOffset()) {
            return;
        }
        if (below >= log().endOffset()) {
            // The active segment lies wholly below the log start too: seal it, so that it can be deleted.
            log().roll();
        }
        log().deleteBefore(below);
    }

    /** Whether the Raft log or an open transaction still refers to records below the log start offset. */
    public boolean isDeletionBlocked() {
        return touchableOffset() < machine.logStartOffset();
    }

    /** Requests compaction of everything committed so far, regardless of the minimum lag and the dirty ratio. */
    public void compactWithoutDelay() throws IOException {
        requestedUpTo = machine.highWatermark().offset();
        List<SegmentInfo> segments = log().segments();
        if (mayRoll(segments.getLast(), true)) {
            log().roll();
        }
        if (machine.leaderTerm() != 0 && emptyEntry.isDone()) {
            // Propose even if that was done before: in an idle topic the followers learn the commit index from the
            // entry.
            proposeEmptyEntry(requestedUpTo);
        }
    }

    /**
     * Requests a purge of the Raft entries whose records are due for compaction. The leader also proposes an entry without records, because the last entry of a Raft log is never purged.
     *
     * @return whether compaction is blocked until the Raft log is purged
     */
    public boolean releaseForCompaction(long nowMs) throws IOException {
        long end = machine.lastStableOffset().offset();
        long due = compactionWork(end, nowMs)
                .filter(CompactionPolicy.Work::due)
                .map(CompactionPolicy.Work::endOffset)
                .orElse(0L);
        return release(due);
    }

    /** Like {@link #releaseForCompaction}, for the committed records below an offset. */
    boolean release(long offset) {
        if (offset <= firstReplicatedOffset.getAsLong()) {
            return false;
        }
        machine.requestPurgeBelow(offset);
        if (machine.leaderTerm() != 0 && offset > releasedBelow) {
            proposeEmptyEntry(Math.max(offset, machine.lastStableOffset().offset()));
        }
        return true;
    }

    /**
     * Proposes an {@code AdvanceLogStart} command that leaves the log start
     * offset unchanged.
     */
    private void proposeEmptyEntry(long highWatermark) {
        releasedBelow = highWatermark;
        // Not the current offset, because a restore from the bucket may lower that meanwhile.
        emptyEntry = advance.apply(0).thenAccept(result -> {
            if (!(result instanceof AppendResult.Appended)) {
                releasedBelow = 0;
            }
        });
    }

    /**
     * Returns the pending compaction work, or empty if the topic is not compacted or there is nothing to compact yet.
     */
    public Optional<CompactionPolicy.Work> compactionWork(long nowMs) throws IOException {
        return compactionWork(touchableOffset(), nowMs);
    }

    private Optional<CompactionPolicy.Work> compactionWork(long limit, long nowMs) throws IOException {
        LogPolicy current = policy;
        // After tiering has ended, this replica may still read objects. Removing a tombstone after them would bring a
        // key back.
        if (current == null
                || current.compaction().isEmpty()
                || machine.tieredLog().remoteSegmentOf(machine.logStartOffset()).isPresent()) {
            return Optional.empty();
        }
        // Compaction cannot pass a damaged batch, which may have a tombstone or a marker.
        long intactEnd = log().inspection().damagedOffsets().asRanges().stream()
                .mapToLong(Range::lowerEndpoint)
                .findFirst()
                .orElse(limit);
        CompactionPolicy compaction = current.compaction().get();
        return (isRequested() ? compaction.withoutDelay() : compaction)
                .work(log().segments(), progress(), Math.min(Math.min(limit, intactEnd), compactionLimit()), nowMs);
    }

    /** Runs one compaction pass. Call {@link #compactionWork} afterwards to check for remaining work. */
    public CleaningResult compact(LogCleaner cleaner, CompactionPolicy.Work work, long nowMs) throws IOException {
        PartitionLog log = log();
        CleaningResult result;
        rewriteLock.lock();
        try {
            compactingTo = work.endOffset();
            if (work.endOffset() > compactionLimit()) {
                throw new CleaningStoppedException("a mirror has lowered the compaction limit");
            }
            result = cleaner.clean(log, work.endOffset(), work.deleteRetentionMs(), nowMs);
            progress = result.progress();
        } catch (CorruptLogException e) {
            log.inspection().suspect(e);
            throw e;
        } finally {
            compactingTo = 0;
            rewriteLock.unlock();
        }
        LOG.info(
                "partition {}: compacted up to offset {}, removed {} records and {} of {} bytes",
                id,
                result.progress().firstDirtyOffset(),
                result.removedRecords(),
                result.bytesBefore() - result.bytesAfter(),
                result.bytesBefore());
        return result;
    }

    interface Rewrite<T> {
        T run() throws IOException;
    }

    /** Runs a change of segments, which may move the compaction progress back. Returns empty at once if a compaction is running. */
    <T> Optional<T> unlessCompacting(Rewrite<T> rewrite) throws IOException {
        if (!rewriteLock.tryLock()) {
            return Optional.empty();
        }
        try {
            return Optional.of(rewrite.run());
        } finally {
            progress = null;
            rewriteLock.unlock();
        }
    }

    public CompactionStatus compactionStatus(long nowMs) throws IOException {
        // In this order of reads, compaction cannot pass both offsets unless the limit is raised.
        long touchable = Math.max(Math.min(touchableOffset(), compactionLimit()), compactingTo);
        return new CompactionStatus(
                firstDirtyOffset(),
                touchable,
                machine.highWatermark().offset(),
                isRequested(),
                isRequested() && compactionWork(nowMs).isPresent());
    }

    private boolean isRequested() throws IOException {
        return requestedUpTo > firstDirtyOffset();
    }

    private long firstDirtyOffset() throws IOException {
        return Math.max(compactedBelow(), log().startOffset());
    }

    /** The offset below which this replica has compacted its log. */
    long compactedBelow() throws IOException {
        return progress().firstDirtyOffset();
    }

    private CompactionProgress progress() throws IOException {
        PartitionLog log = log();
        CompactionProgress known = progress;
        if (known == null) {
            known = LogCleaner.progressOf(log);
            progress = known;
        }
        return known;
    }

    private long compactionLimit() {
        LogPolicy current = policy;
        return current != null && current.mirror()
                ? machine.applied().compactionLimit()
                : PartitionCheckpoint.NO_COMPACTION_LIMIT;
    }

    /** The offset below which neither the Raft log nor an open transaction needs the segments. */
    long touchableOffset() {
        // Compaction stops at the last stable offset, because it must know the outcome of each record's transaction.
        return Math.min(machine.lastStableOffset().offset(), firstReplicatedOffset.getAsLong());
    }
}
