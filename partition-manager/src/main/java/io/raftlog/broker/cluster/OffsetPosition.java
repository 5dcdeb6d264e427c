package io.raftlog.broker.cluster;

import io.raftlog.partition.Isolation;

/**
 * A logical position in a partition, such as the log start or a timestamp, that can be resolved to an offset.
 *
 * <p>Immutable.
 */
public sealed interface OffsetPosition {
    /** The log start offset. */
    record Earliest() implements OffsetPosition {}

    /** The first offset on the leader's disk (KIP-405). */
    record EarliestLocal() implements OffsetPosition {}

    /** The last offset in the bucket, if there is one (KIP-1005). */
    record LatestTiered() implements OffsetPosition {}

    /** The first offset that is not in the bucket, if the topic is tiered (KIP-1023). */
    record EarliestPendingUpload() implements OffsetPosition {}

    /** The end offset. It includes every append that was acknowledged before the request. */
    record Latest() implements OffsetPosition {}

    /** The last stable offset, which bounds read_committed consumers. */
    record LastStable() implements OffsetPosition {}

    /** The first record whose timestamp is at least {@code timestampMs}, if it is visible at the isolation level. */
    record AtTime(long timestampMs, Isolation isolation) implements OffsetPosition {
        public AtTime(long timestampMs) {
            this(timestampMs, Isolation.READ_UNCOMMITTED);
        }
    }

    /** The first record with the largest timestamp, if it is visible at the isolation level. */
    record LargestTimestamp(Isolation isolation) implements OffsetPosition {}
}
