package io.raftlog.partition.queue;

/**
 * What a worker asks of one partition.
 *
 * <p>Immutable.
 *
 * @param maxRecords 0 to learn whether there are records, without acquiring any
 * @param wholeBatches whether {@code maxRecords} is exceeded to reach the end of a batch (KIP-1206)
 * @param idle whether the worker has no other record, so that it can take a last delivery
 */
public record Demand(String worker, int maxRecords, boolean wholeBatches, boolean idle) {}
