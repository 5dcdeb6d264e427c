package io.raftlog.client.admin;

/**
 * The records of a queue by their state. Offsets without a record, such as transaction markers, count until a worker has
 * passed them.
 *
 * <p>Immutable.
 *
 * @param delayed held back by a retry delay, or by the queue's fixed delay
 * @param unlisted the part of {@code dead} that can no longer be listed or retried
 * @param deleted deleted from the log before they were finished, since the queue was created or reset
 */
public record QueueCounts(long waiting, long inFlight, long delayed, long dead, long unlisted, long deleted) {}
