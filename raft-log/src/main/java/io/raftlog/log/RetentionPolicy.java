package io.raftlog.log;

import java.util.List;

/**
 * Time-based and size-based retention. Whole segments are deleted, the oldest first. Pure: the caller passes the time
 * and the segments.
 *
 * <p>Immutable.
 *
 * @param retentionMs a segment may be deleted once its largest timestamp is older than this; -1 for no limit
 * @param retentionBytes the oldest segments may be deleted as long as the remaining log is at least this large; -1 for
 *     no limit
 * @param maxAheadMs a timestamp further than this in the future is ignored, because it would block the deletion of its
 *     segment and all later ones
 */
public record RetentionPolicy(long retentionMs, long retentionBytes, long maxAheadMs) {
    public static final long UNLIMITED = -1;

    /** Creates a policy that accepts timestamps arbitrarily far in the future. */
    public RetentionPolicy(long retentionMs, long retentionBytes) {
        this(retentionMs, retentionBytes, Long.MAX_VALUE);
    }

    public RetentionPolicy {
        if (retentionMs < UNLIMITED || retentionBytes < UNLIMITED) {
            throw new IllegalArgumentException(
                    "retention of " + retentionMs + " ms and " + retentionBytes + " bytes: the minimum is -1");
        }
    }

    /**
     * The log start offset that the policy requires: the base offset of a segment, the end of the log, or the current
     * start. Never beyond {@code highWatermark}.
     *
     * @param segments all segments of the log, in order
     */
    public long startOffset(List<SegmentInfo> segments, long logStartOffset, long highWatermark, long nowMs) {
        List<SegmentInfo> committed = segments.stream()
                .filter(segment -> segment.nextOffset() > logStartOffset)
                .takeWhile(segment -> segment.nextOffset() <= highWatermark)
                .toList();
        long size = segments.stream()
                .filter(segment -> segment.nextOffset() > logStartOffset)
                .mapToLong(SegmentInfo::sizeBytes)
                .sum();
        return Math.max(
                logStartOffset, Math.max(startByAge(committed, nowMs), startBySize(committed, size - retentionBytes)));
    }

    /**
     * How much of its retention the record at this offset has used, in percent: by time or by size, whichever is more. From 100 it
     * may be deleted.
     *
     * @param segments all segments of the log, in order
     */
    public int percentUsed(List<SegmentInfo> segments, long offset, long nowMs) {
        long newestMs = segments.stream()
                .filter(segment -> segment.baseOffset() <= offset && isPlausible(segment.maxTimestamp(), nowMs))
                .mapToLong(SegmentInfo::maxTimestamp)
                .max()
                .orElse(nowMs);
        long laterBytes = segments.stream()
                .filter(segment -> segment.baseOffset() > offset)
                .mapToLong(SegmentInfo::sizeBytes)
                .sum();
        return Math.max(percent(nowMs - newestMs, retentionMs), percent(laterBytes, retentionBytes));
    }

    private static int percent(long used, long limit) {
        return limit == UNLIMITED ? 0 : used >= limit ? 100 : (int) (100.0 * Math.max(0, used) / Math.max(1, limit));
    }

    boolean isPlausible(long timestamp, long nowMs) {
        return timestamp != TimeIndex.NO_TIMESTAMP && timestamp - nowMs <= maxAheadMs;
    }

    /**
     * Returns the log start offset after deleting the segments that are older than {@code retentionMs}. A segment
     * without a plausible timestamp is deleted only when a later segment expires.
     */
    private long startByAge(List<SegmentInfo> segments, long nowMs) {
        long start = 0;
        if (retentionMs == UNLIMITED) {
            return start;
        }
        for (SegmentInfo segment : segments) {
            if (isPlausible(segment.maxTimestamp(), nowMs)) {
                if (nowMs - segment.maxTimestamp() <= retentionMs) {
                    break;
                }
                start = segment.nextOffset();
            }
        }
        return start;
    }

    private long startBySize(List<SegmentInfo> segments, long excessBytes) {
        long start = 0;
        if (retentionBytes == UNLIMITED) {
            return start;
        }
        long excess = excessBytes;
        for (SegmentInfo segment : segments) {
            if (excess < segment.sizeBytes()) {
                break;
            }
            excess -= segment.sizeBytes();
            start = segment.nextOffset();
        }
        return start;
    }
}
