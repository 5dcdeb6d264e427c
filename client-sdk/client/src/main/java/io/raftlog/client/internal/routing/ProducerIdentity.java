package io.raftlog.client.internal.routing;

/**
 * A producer id and epoch. Sequence numbers are counted separately for each identity.
 *
 * <p>Immutable.
 *
 * @param transactionalId the transactional id; empty if the identity does not belong to a transaction. All transactions
 *     of a group member share this id, and each transaction has its own epoch
 */
public record ProducerIdentity(long producerId, short producerEpoch, String transactionalId) {
    public ProducerIdentity(long producerId, short producerEpoch) {
        this(producerId, producerEpoch, "");
    }

    public boolean transactional() {
        return !transactionalId.isEmpty();
    }
}
