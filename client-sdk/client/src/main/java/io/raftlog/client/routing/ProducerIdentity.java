package io.raftlog.client.routing;

/**
 * A producer id and epoch. Sequence numbers are counted separately for each identity.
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
