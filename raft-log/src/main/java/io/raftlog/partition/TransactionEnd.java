package io.raftlog.partition;

/**
 * The outcome of a producer's transaction, which a partition records with a marker.
 *
 * <p>Immutable.
 *
 * @param producerEpoch the epoch in the marker, which fences earlier epochs of the producer
 * @param number identifies the transaction among those of its producer; see {@link TransactionPart}
 * @param committed false to abort
 * @param timestampMs the marker's timestamp
 * @param owner the principal that owns the transactional id; empty for none
 */
public record TransactionEnd(
        long producerId, short producerEpoch, long number, boolean committed, long timestampMs, String owner) {}
