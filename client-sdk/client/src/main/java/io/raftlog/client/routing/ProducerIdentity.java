package io.raftlog.client.routing;

/**
 * Identifies a producer to a partition. Sequences count within one identity.
 *
 * <p>Immutable.
 *
 * @param transactional whether the identity belongs to one transaction, whose batches are visible once it is committed
 */
public record ProducerIdentity(long producerId, short producerEpoch, boolean transactional) {
    public ProducerIdentity(long producerId, short producerEpoch) {
        this(producerId, producerEpoch, false);
    }
}
