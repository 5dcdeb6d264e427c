package io.raftlog.broker.cluster;

import io.raftlog.partition.Isolation;

/**
 * A position in a partition whose offset is to be found.
 *
 * <p>Immutable.
 */
public sealed interface OffsetPosition {
    /** The first offset that is still kept. */
    record Earliest() implements OffsetPosition {}

    /** The end offset. It includes every append that was acknowledged before the request. */
    record Latest() implements OffsetPosition {}

    /** The last stable offset, which bounds read_committed consumers. */
    record LastStable() implements OffsetPosition {}

    /** The first record with this timestamp or a later one, if a reader with this isolation can reach it. */
    record AtTime(long timestampMs, Isolation isolation) implements OffsetPosition {
        public AtTime(long timestampMs) {
            this(timestampMs, Isolation.READ_UNCOMMITTED);
        }
    }

    /** The first record with the largest timestamp, if a reader with this isolation can reach it. */
    record LargestTimestamp(Isolation isolation) implements OffsetPosition {}
}
