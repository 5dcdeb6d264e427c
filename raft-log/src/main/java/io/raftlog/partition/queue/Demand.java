package io.raftlog.partition.queue;

/**
 * What a worker asks of one partition.
 *
 * <p>Immutable.
 *
 * @param maxRecords 0 to learn whether there are records, without acquiring any
 * @param wholeBatches whether {@code maxRecords} is exceeded to reach the end of a batch (KIP-1206)
 */
public record Demand(Worker worker, int maxRecords, boolean wholeBatches, LastDelivery lastDelivery) {
    /** Whether the worker takes a record's last delivery. It may do so only if it has no other record, of any partition. */
    public enum LastDelivery {
        NEVER,
        PREFERRED,
        ONLY
    }
}
