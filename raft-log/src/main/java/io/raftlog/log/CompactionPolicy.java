package io.raftlog.log;

import java.util.List;
import java.util.Optional;

/**
 * Decides when a log is compacted, and up to which offset. Pure: the caller passes the time and the segments.
 *
 * <p>Immutable.
 *
 * @param deleteRetentionMs how long a tombstone is kept after the first compaction that read it
 * @param minLagMs records younger than this are not compacted, and neither are later records
 * @param maxLagMs records older than this are compacted, regardless of the dirty ratio
 * @param minDirtyRatio share of bytes not compacted yet, from 0 to 1, above which compaction is due
 */
public record CompactionPolicy(long deleteRetentionMs, long minLagMs, long maxLagMs, double minDirtyRatio) {
    /**
     * The pending compaction work of one log.
     *
     * @param endOffset base offset of the first segment that must not be changed
     * @param dirtyRatio share of the bytes below {@code endOffset} that are not compacted yet
     * @param overdue whether a record is older than the maximum lag: such logs are compacted first
     * @param due whether to compact now
     */
    public record Work(long endOffset, long deleteRetentionMs, double dirtyRatio, boolean overdue, boolean due) {}

    public CompactionPolicy {
        if (deleteRetentionMs < 0 || minLagMs < 0 || maxLagMs < minLagMs || minDirtyRatio < 0 || minDirtyRatio > 1) {
            throw new IllegalArgumentException("invalid compaction policy: delete retention " + deleteRetentionMs
                    + ", lag " + minLagMs + ".." + maxLagMs + ", dirty ratio " + minDirtyRatio);
        }
    }

    /** Returns a copy of this policy without a minimum lag or dirty ratio, so that every cleanable segment is due. */
    public CompactionPolicy withoutDelay() {
        return new CompactionPolicy(deleteRetentionMs, 0, maxLagMs, 0);
    }

    /**
     * Returns the pending compaction work; empty if no cleanable segment has uncompacted records and no tombstone is
     * due for removal.
     *
     * @param segments all segments of the log, in order
     * @param progress how far earlier compactions got
     * @param limit bytes at or above this offset must not be changed
     */
    public Optional<Work> work(List<SegmentInfo> segments, CompactionProgress progress, long limit, long nowMs) {
        List<SegmentInfo> cleanable = segments.stream()
                .takeWhile(segment -> !segment.active() && segment.nextOffset() <= limit && oldEnough(segment, nowMs))
                .toList();
        if (cleanable.isEmpty()) {
            return Optional.empty();
        }
        long endOffset = cleanable.getLast().nextOffset();
        List<SegmentInfo> dirty = cleanable.stream()
                .filter(segment -> segment.nextOffset() > progress.firstDirtyOffset())
                .toList();
        boolean tombstonesDue = progress.earliestDeleteHorizonMs() <= nowMs;
        if (dirty.isEmpty() && !tombstonesDue) {
            return Optional.empty();
        }
        double ratio = (double) sizeOf(dirty) / Math.max(1, sizeOf(cleanable));
        boolean overdue = dirty.stream().anyMatch(segment -> isOverdue(segment, nowMs));
        return Optional.of(new Work(
                endOffset, deleteRetentionMs, ratio, overdue, ratio > minDirtyRatio || overdue || tombstonesDue));
    }

    private boolean oldEnough(SegmentInfo segment, long nowMs) {
        return minLagMs == 0 || nowMs - segment.maxTimestamp() >= minLagMs;
    }

    private boolean isOverdue(SegmentInfo segment, long nowMs) {
        return segment.firstTimestamp() != TimeIndex.NO_TIMESTAMP && nowMs - segment.firstTimestamp() > maxLagMs;
    }

    private static long sizeOf(List<SegmentInfo> segments) {
        return segments.stream().mapToLong(SegmentInfo::sizeBytes).sum();
    }
}
