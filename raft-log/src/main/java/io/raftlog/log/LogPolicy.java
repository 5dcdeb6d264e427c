package io.raftlog.log;

import java.util.Optional;

/**
 * A topic's settings for the logs of its partitions.
 *
 * <p>Immutable.
 *
 * @param segmentBytes an append that would make the active segment larger than this starts a new one
 * @param segmentMs the active segment is sealed this long after its first record, even if it is not full
 * @param retention the retention policy; empty if segments are never deleted by age or size
 * @param compaction the compaction policy; empty if the log is not compacted
 * @param mirror whether the log is a copy of another, so that its compaction limit applies
 */
public record LogPolicy(
        int segmentBytes,
        long segmentMs,
        Optional<RetentionPolicy> retention,
        Optional<CompactionPolicy> compaction,
        boolean mirror,
        TieringPolicy tiering) {
    /** The policy of a log that is no mirror, and is not tiered. */
    public LogPolicy(
            int segmentBytes,
            long segmentMs,
            Optional<RetentionPolicy> retention,
            Optional<CompactionPolicy> compaction) {
        this(segmentBytes, segmentMs, retention, compaction, false, TieringPolicy.OFF);
    }

    public LogPolicy {
        if (segmentBytes <= 0 || segmentMs <= 0) {
            throw new IllegalArgumentException(
                    "segments of " + segmentBytes + " bytes and " + segmentMs + " ms: both must be positive");
        }
    }

    /**
     * Returns the age at which the active segment is rolled, measured from its first record. The age is capped by the
     * maximum compaction lag, because only sealed segments are compacted.
     */
    public long maxSegmentAgeMs() {
        return Math.min(segmentMs, compaction.map(CompactionPolicy::maxLagMs).orElse(Long.MAX_VALUE));
    }

    /** Whether the active segment should be rolled now. An empty segment is never rolled. */
    public boolean shouldRoll(SegmentInfo active, long nowMs) {
        return active.nextOffset() > active.baseOffset()
                && active.firstTimestamp() != TimeIndex.NO_TIMESTAMP
                && (nowMs - active.firstTimestamp() > maxSegmentAgeMs()
                        || !isPlausible(active.firstTimestamp(), nowMs));
    }

    /**
     * Returns false for a timestamp far in the future. A segment that begins with such a timestamp is rolled at once,
     * because its age is measured from that timestamp and would reach the maximum far too late.
     */
    private boolean isPlausible(long timestamp, long nowMs) {
        return retention.map(policy -> policy.isPlausible(timestamp, nowMs)).orElse(true);
    }
}
