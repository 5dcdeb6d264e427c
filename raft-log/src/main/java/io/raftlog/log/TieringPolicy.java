package io.raftlog.log;

import java.util.List;

/**
 * What a tiered topic does with its remote storage (KIP-405).
 *
 * <p>Immutable.
 *
 * @param localRetention how long a replica keeps the segments that are in the bucket
 * @param copyLag how long the upload of a sealed segment waits: until this retention would delete it
 */
public record TieringPolicy(Mode mode, RetentionPolicy localRetention, RetentionPolicy copyLag) {
    /** The policy of a topic that is not tiered. */
    public static final TieringPolicy OFF =
            new TieringPolicy(Mode.OFF, new RetentionPolicy(-1, -1), new RetentionPolicy(0, 0));

    /** A timestamp that is further in the future keeps no segment on the disk. */
    private static final long MAX_AHEAD_MS = 3_600_000;

    public enum Mode {
        /** Any remote segments stay readable, and nothing is uploaded or deleted locally. */
        OFF,
        ON,
        /** Like {@link #ON}, without new uploads. */
        READ_ONLY,
        /** Like {@link #OFF}, but the log start passes the records that the leader has only in the bucket. */
        DELETE
    }

    public boolean isEnabled() {
        return mode == Mode.ON || mode == Mode.READ_ONLY;
    }

    /**
     * The offset below which the local retention is over, whether the records are uploaded or not.
     *
     * @param segments all local segments, in order
     */
    public long localStartOffset(List<SegmentInfo> segments, long nowMs) {
        return startOffset(localRetention, segments, nowMs);
    }

    /**
     * The offset below which sealed segments are due for upload. The lag never keeps a segment beyond its local retention.
     *
     * @param segments all local segments, in order
     */
    public long uploadEndOffset(List<SegmentInfo> segments, long nowMs) {
        return Math.max(startOffset(copyLag, segments, nowMs), localStartOffset(segments, nowMs));
    }

    /** Whether uploads wait at all. */
    public boolean hasCopyLag() {
        return copyLag.retentionMs() != 0 && copyLag.retentionBytes() != 0;
    }

    private static long startOffset(RetentionPolicy retention, List<SegmentInfo> segments, long nowMs) {
        List<SegmentInfo> plausible = segments.stream()
                .map(each -> each.maxTimestamp() - nowMs <= MAX_AHEAD_MS
                        ? each
                        : new SegmentInfo(each.baseOffset(), each.nextOffset(), each.sizeBytes(), 0, 0, each.active()))
                .toList();
        return retention.startOffset(plausible, segments.get(0).baseOffset(), Long.MAX_VALUE, nowMs);
    }
}
