package io.raftlog.partition.queue;

/**
 * The settings by which a leader decides about one request.
 *
 * <p>Immutable.
 *
 * @param lockMs how long a delivery or a renewal reserves a record for its worker
 * @param deliveryLimit a record is dead after this many deliveries that were neither acknowledged nor released with a delay
 * @param maxUnfinished no further record is delivered for the first time while this many are unfinished
 * @param delayMs a batch is first delivered this long after its largest timestamp; 0 for at once
 */
public record QueuePolicy(long lockMs, int deliveryLimit, int maxUnfinished, long delayMs) {}
