package io.raftlog.broker.transaction;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.v1.Transaction;

/**
 * The producer of a transaction.
 *
 * <p>Immutable.
 */
public record TransactionalProducer(String transactionalId, long id, short epoch) {
    /** Returns the placeholder for a producer that has no producer id and epoch yet. */
    public static TransactionalProducer uninitialized(String transactionalId) {
        return new TransactionalProducer(transactionalId, -1, (short) -1);
    }

    /** Throws {@link RequestException} if the epoch is out of range. */
    public static TransactionalProducer of(Transaction message) {
        if (message.getProducerEpoch() < 0 || message.getProducerEpoch() > Short.MAX_VALUE) {
            throw RequestException.invalid("producer_epoch " + message.getProducerEpoch() + " is not in 0..32767");
        }
        return new TransactionalProducer(
                message.getTransactionalId(), message.getProducerId(), (short) message.getProducerEpoch());
    }

    public Transaction toProto() {
        return Transaction.newBuilder()
                .setTransactionalId(transactionalId)
                .setProducerId(id)
                .setProducerEpoch(epoch)
                .build();
    }
}
