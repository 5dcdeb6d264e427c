package io.raftlog.broker.group.hosted;

import io.raftlog.metadata.GroupLog;
import io.raftlog.metadata.GroupLogImage;
import io.raftlog.metadata.GroupRecord;
import io.raftlog.metadata.transaction.Transaction.Phase;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.coordinator.common.runtime.CoordinatorLoader;
import org.apache.kafka.coordinator.common.runtime.CoordinatorPlayback;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.PartitionWriter;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.storage.internals.log.VerificationGuard;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the group log to the partition interfaces of Kafka's coordinator runtime, for one coordinator epoch. An append
 * returns the new end offset before its proposal is committed. A failed proposal ends the epoch.
 *
 * <p>Thread-safe; appended to by one thread at a time.
 */
final class GroupLogPartition implements PartitionWriter, CoordinatorLoader<CoordinatorRecord> {
    private static final LogConfig CONFIG = new LogConfig(Map.of());

    private final GroupLog log;
    private final long epoch;
    private final Executor loading;
    private final Consumer<Throwable> onFailure;
    private final OffsetTransactions transactions;
    private final GroupRecordSerde serde = new GroupRecordSerde();
    private final PendingRecords pending = new PendingRecords();
    private final CompletableFuture<LoadSummary> loaded = new CompletableFuture<>();
    private @Nullable GroupLogImage image;
    private long nextOffset;
    /** The end offset as the Kafka library counts it, without the extra records of {@link PendingRecords}. */
    private long libraryEndOffset;

    private long highWatermark;
    private @Nullable Listener listener;

    /** Tests whether a producer's latest transaction includes consumer offsets and is in the given phase. */
    @FunctionalInterface
    interface OffsetTransactions {
        boolean has(long producerId, short producerEpoch, Phase phase);
    }

    /**
     * @param image the group log at the start of the epoch
     * @param loading the executor on which the image is replayed into the coordinator
     * @param onFailure called when an append failed, or its outcome is unknown
     */
    GroupLogPartition(
            GroupLog log,
            GroupLogImage image,
            OffsetTransactions transactions,
            Executor loading,
            Consumer<Throwable> onFailure) {
        this.transactions = transactions;
        this.log = log;
        this.epoch = image.epoch();
        this.loading = loading;
        this.onFailure = onFailure;
        this.image = image;
        this.nextOffset = image.endOffset();
        this.libraryEndOffset = nextOffset;
    }

    @Override
    public CompletableFuture<LoadSummary> load(TopicPartition shard, CoordinatorPlayback<CoordinatorRecord> playback) {
        GroupLogImage snapshot = Objects.requireNonNull(image, "an epoch is loaded once");
        image = null;
        return loaded.completeAsync(() -> load(snapshot, playback), loading);
    }

    /** Completes when the group log is loaded. Fails with {@link CorruptGroupLogException} if it cannot be. */
    CompletableFuture<?> loaded() {
        return loaded;
    }

    private LoadSummary load(GroupLogImage snapshot, CoordinatorPlayback<CoordinatorRecord> playback) {
        long startMs = System.currentTimeMillis();
        long size = 0;
        for (GroupLogImage.Kept one : snapshot.inOrder()) {
            ByteBuffer value = Objects.requireNonNull(one.record().value());
            ByteBuffer key = one.record().key();
            boolean inTransaction = PendingRecords.is(key);
            CoordinatorRecord record = serde.read(one.offset(), inTransaction ? PendingRecords.keyOf(key) : key, value);
            try {
                if (inTransaction) {
                    playback.replay(
                            one.offset(), PendingRecords.producerId(key), PendingRecords.producerEpoch(key), record);
                    pending.restore(one.record());
                } else {
                    playback.replay(one.offset(), RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, record);
                    pending.replace(one.record());
                }
            } catch (RuntimeException e) {
                throw new CorruptGroupLogException(one.offset(), "is inconsistent with the preceding records", e);
            }
            size += one.record().key().remaining() + value.remaining();
        }
        if (snapshot.endOffset() > 0) {
            // Tell Kafka's runtime where the log ends. For an empty log this is not needed, because the runtime's
            // written and committed offsets start at 0.
            playback.updateLastWrittenOffset(snapshot.endOffset());
            playback.updateLastCommittedOffset(snapshot.endOffset());
        }
        return new LoadSummary(
                startMs, System.currentTimeMillis(), 0, snapshot.records().size(), size);
    }

    @Override
    public long append(TopicPartition shard, VerificationGuard guard, MemoryRecords records, short transactionVersion) {
        requireMatchingPhase(records);
        List<GroupRecord> appended = new ArrayList<>();
        for (MutableRecordBatch batch : records.batches()) {
            appended.addAll(recordsOf(batch));
            libraryEndOffset += batch.lastOffset() - batch.baseOffset() + 1;
        }
        long base = nextOffset;
        nextOffset = base + appended.size();
        long endOffset = libraryEndOffset;
        log.append(epoch, base, appended).whenComplete((end, failure) -> {
            if (failure == null) {
                committed(shard, endOffset);
            } else {
                onFailure.accept(failure);
            }
        });
        return endOffset;
    }

    /**
     * Rejects transactional batches that arrive too late. Offsets that arrive after their transaction has ended would
     * stay pending forever, and a late marker would end the producer's next transaction. The check cannot race with a
     * marker, because one thread appends both offsets and markers. It sees the current phase, because this node has
     * applied every acknowledged metadata command.
     */
    private void requireMatchingPhase(MemoryRecords records) {
        for (MutableRecordBatch batch : records.batches()) {
            if (batch.isTransactional()) {
                Phase phase = !batch.isControlBatch()
                        ? Phase.ONGOING
                        : isCommit(batch.iterator().next()) ? Phase.PREPARE_COMMIT : Phase.PREPARE_ABORT;
                if (!transactions.has(batch.producerId(), batch.producerEpoch(), phase)) {
                    throw Errors.INVALID_TXN_STATE.exception();
                }
            }
        }
    }

    private static boolean isCommit(Record marker) {
        return ControlRecordType.parse(marker.key()) == ControlRecordType.COMMIT;
    }

    private List<GroupRecord> recordsOf(MutableRecordBatch batch) {
        List<GroupRecord> all = new ArrayList<>();
        for (Record record : batch) {
            if (batch.isControlBatch()) {
                all.addAll(pending.end(batch.producerId(), batch.producerEpoch(), isCommit(record)));
                continue;
            }
            GroupRecord one = new GroupRecord(
                    Objects.requireNonNull(copy(record.key())), record.hasValue() ? copy(record.value()) : null);
            if (batch.isTransactional()) {
                all.add(pending.begin(batch.producerId(), batch.producerEpoch(), one));
            } else {
                all.addAll(pending.replace(one));
                all.add(one);
            }
        }
        return all;
    }

    /** Copies the bytes, because the Kafka library reuses its buffer. */
    private static ByteBuffer copy(ByteBuffer bytes) {
        return ByteBuffer.allocate(bytes.remaining())
                .put(bytes.duplicate())
                .flip()
                .asReadOnlyBuffer();
    }

    private void committed(TopicPartition shard, long endOffset) {
        Listener registeredListener;
        synchronized (this) {
            if (endOffset <= highWatermark) {
                return;
            }
            highWatermark = endOffset;
            registeredListener = listener;
        }
        if (registeredListener != null) {
            registeredListener.onHighWatermarkUpdated(shard, endOffset);
        }
    }

    @Override
    public synchronized void registerListener(TopicPartition shard, Listener registered) {
        listener = registered;
    }

    @Override
    public synchronized void deregisterListener(TopicPartition shard, Listener registered) {
        listener = null;
    }

    @Override
    public LogConfig config(TopicPartition shard) {
        return CONFIG;
    }

    @Override
    public CompletableFuture<VerificationGuard> maybeStartTransactionVerification(
            TopicPartition shard, String transactionalId, long producerId, short producerEpoch, int apiVersion) {
        return transactions.has(producerId, producerEpoch, Phase.ONGOING)
                ? CompletableFuture.completedFuture(VerificationGuard.SENTINEL)
                : CompletableFuture.failedFuture(Errors.INVALID_TXN_STATE.exception());
    }

    /** The group log is compacted as it is written, so there is nothing to delete. */
    @Override
    public CompletableFuture<Void> deleteRecords(TopicPartition shard, long before) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void close() {}
}
