package io.raftlog.model;

/**
 * The limits on the throughput of an entity. As in Kafka, they hold on each node separately (KIP-13).
 *
 * <p>Immutable.
 *
 * @param producerByteRate bytes per second; 0 if this quota does not set the limit
 * @param consumerByteRate bytes per second; 0 if this quota does not set the limit
 */
public record Quota(QuotaEntity entity, long producerByteRate, long consumerByteRate) {}
