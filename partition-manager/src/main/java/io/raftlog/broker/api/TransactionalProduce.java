package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.transaction.TransactionGate;
import io.raftlog.metadata.LatestMetadata;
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
    private final LatestMetadata images;
    private final MetadataAccess metadata;

    public TransactionalProduce(TransactionGate gate, LatestMetadata images, MetadataAccess metadata) {
        this.gate = gate;
        this.images = images;
        this.metadata = metadata;
    }

    /**
     * Whether the producer id belongs to a different transactional id. A producer id never moves to another
     * transactional id, so a stale copy of the metadata is good enough.
     */
    public boolean belongsToAnotherId(long producerId, String transactionalId) {
        return images.transactions()
                .ofProducer(producerId)
                .filter(known -> !known.id().equals(transactionalId))
                .isPresent();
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
