package io.raftlog.client.admin;

/**
 * The records of a queue by their state. Every other record since the queue's start is finished. Offsets without a record, such as
 * transaction markers, count until a worker has passed them.
 *
 * <p>Immutable.
 *
 * @param delayed held back by a retry delay, or by the queue's fixed delay
 * @param unlisted the part of {@code dead} that can no longer be listed or retried. It grows only at cluster level 1
 * @param deleted deleted from the log while they were unfinished or dead, since the queue was created or reset
 * @param limit what holds waiting records back
 * @param retentionPercent how much of the topic's retention, by time or by size, the oldest unfinished or dead record has used.
 *     From 100 it may be deleted
 */
public record QueueCounts(
        long waiting,
        long inFlight,
        long delayed,
        long dead,
        long unlisted,
        long deleted,
        Limit limit,
        int retentionPercent) {
    /** A limit that a partition of a queue has reached. */
    public enum Limit {
        NONE,
        /** Workers hold {@code share.partition.max.record.locks} records. */
        RECORD_LOCKS,
        /** The queue's owner has used up its share of the heap for producers and queues. */
        HEAP
    }

    /** The counts of a queue that is near no limit. */
    public QueueCounts(long waiting, long inFlight, long delayed, long dead, long unlisted, long deleted) {
        this(waiting, inFlight, delayed, dead, unlisted, deleted, Limit.NONE, 0);
    }
}
