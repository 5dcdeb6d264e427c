package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.transaction.TransactionGate;
import io.raftlog.model.PartitionId;
import io.raftlog.record.RecordBatch;
import java.util.Set;

/**
 * Associates the transactional batches of Kafka producers with their transactions. {@link #enlist} and {@link #verify}
 * act on batches that are waiting in the {@link TransactionGate}, so they must be called after
 * {@link ProduceHandler#append}.
 *
 * <p>Thread-safe.
 */
public final class TransactionalProduce {
    private final TransactionGate gate;
    private final MetadataAccess metadata;

    public TransactionalProduce(TransactionGate gate, MetadataAccess metadata) {
        this.gate = gate;
        this.metadata = metadata;
    }

    /** Adds the partitions to the transaction of the batch's producer (KIP-890, part 2). */
    public void enlist(String transactionalId, RecordBatch batch, Set<PartitionId> partitions) {
        gate.enlist(transactionalId, batch.producerId(), batch.producerEpoch(), partitions);
    }

    /** Verifies that the batch's producer has added the partitions itself (KIP-890, part 1). */
    public void verify(String transactionalId, RecordBatch batch, Set<PartitionId> partitions) {
        gate.verify(transactionalId, batch.producerId(), batch.producerEpoch(), partitions, metadata::freshImage);
    }
}
