package io.raftlog.partition.queue;

/**
 * What a worker says about the records from {@code first}, inclusive, to {@code end}, exclusive.
 *
 * <p>Immutable.
 *
 * @param deliveries the delivery count with which the worker got the records; 0 if its protocol does not tell
 * @param delayMs how long released records wait; 0 for no delay
 */
public record Acknowledgement(long first, long end, Type type, int deliveries, long delayMs) {
    public enum Type {
        /** The records are finished. */
        ACCEPT,
        /** The records are delivered again. */
        RELEASE,
        /** The records are dead. */
        REJECT,
        /** The worker keeps the records for another lock duration (KIP-1222). */
        RENEW
    }
}
