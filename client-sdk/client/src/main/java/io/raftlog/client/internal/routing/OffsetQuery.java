package io.raftlog.client.internal.routing;

/**
 * A query for an offset of a partition.
 *
 * <p>Immutable.
 */
public sealed interface OffsetQuery {
    /** The log start offset. */
    record Earliest() implements OffsetQuery {}

    /** The last stable offset, which is the end offset for consumers. */
    record Latest() implements OffsetQuery {}

    /** The high watermark. Unlike {@link Latest}, it includes the records of open transactions. */
    record HighWatermark() implements OffsetQuery {}

    /** The first record whose timestamp is at or after {@code timestampMs}, in milliseconds since the epoch. */
    record AtTime(long timestampMs) implements OffsetQuery {}
}
