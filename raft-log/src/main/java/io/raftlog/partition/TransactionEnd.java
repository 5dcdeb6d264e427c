package io.raftlog.partition;

/**
 * The outcome of a producer's transaction, which a partition records with a marker.
 *
 * <p>Immutable.
 *
 * @param producerEpoch earlier epochs of the producer are fenced
 * @param number see {@link TransactionPart}
 * @param committed false to abort
 * @param timestampMs the marker's timestamp
 */
public record TransactionEnd(long producerId, short producerEpoch, long number, boolean committed, long timestampMs) {}
