package io.raftlog.partition.queue;

/**
 * The settings by which a leader decides about a queue.
 *
 * <p>Immutable.
 *
 * @param lockMs how long a delivery or a renewal reserves a record for its worker
 * @param sessionLockMs the same for a {@linkplain Worker#sessionBound session-bound} worker
 * @param deliveryLimit a record is dead after this many deliveries that were neither acknowledged nor released with a delay
 * @param maxLocks no record is delivered while workers hold this many
 * @param delayMs a batch is first delivered this long after its largest timestamp; 0 for at once
 */
public record QueuePolicy(long lockMs, long sessionLockMs, int deliveryLimit, int maxLocks, long delayMs) {
    long lockMs(boolean sessionBound) {
        return sessionBound ? sessionLockMs : lockMs;
    }
}
