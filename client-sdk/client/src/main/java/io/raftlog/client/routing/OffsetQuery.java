package io.raftlog.client.routing;

/**
 * A query for an offset of a partition.
 *
 * <p>Immutable.
 */
public sealed interface OffsetQuery {
    /** The log start offset. */
    record Earliest() implements OffsetQuery {}

    /** The end, after every record that was acknowledged before the query. */
    record Latest() implements OffsetQuery {}

    /** The high watermark. Unlike {@link Latest}, it includes the records of open transactions. */
    record HighWatermark() implements OffsetQuery {}

    /** The first record with this timestamp, in milliseconds since 1970, or a later one. */
    record AtTime(long timestampMs) implements OffsetQuery {}
}
