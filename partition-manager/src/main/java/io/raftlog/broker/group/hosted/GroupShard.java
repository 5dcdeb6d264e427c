package io.raftlog.broker.group.hosted;

import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.budget.UserShare;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.NoteKey;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorExecutor;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataDelta;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetrics;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorShard;
import org.apache.kafka.coordinator.common.runtime.CoordinatorShardBuilder;
import org.apache.kafka.coordinator.common.runtime.CoordinatorTimer;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the Kafka library's coordinator shard and adds raftlog's own records (notes) to the group log. Every change to
 * a group passes through this class, including changes made by timers, so the rebalance history is complete.
 *
 * <p>Confined to the coordinator's thread.
 */
final class GroupShard implements CoordinatorShard<CoordinatorRecord> {
    private static final long CLEANUP_RETRY_BACKOFF_MS = 1_000;

    private final GroupCoordinatorShard library;
    private final GroupIndex index;
    private final DeletedGroupNotes deletedNotes;
    private final GroupTimer timer;
    private final OrphanedGroupRecords orphans;
    private final GroupOperations operations;
    private final SdkSessions sessions;
    private final GroupCapacity capacity;
    /** The records of open transactions, by producer id. They are added to the index when their transaction commits. */
    private final GroupMaps<Long, ApiMessage, CoordinatorRecord> pending;
    /**
     * The records of open transactions, by record key, so that deleting an offset need not scan every open transaction.
     */
    private final GroupMaps<ApiMessage, Long, CoordinatorRecord> pendingByKey;

    private final CompletableFuture<Void> started;
    private final SnapshotRegistry registry;
    private final Builder builder;
    private MetadataImage topics;

    /** A second shard, which is empty except while it answers a query about a packed group. */
    private @Nullable GroupShard scratch;

    private GroupShard(Builder builder) {
        this.builder = builder;
        registry = Objects.requireNonNull(builder.registry);
        Time time = Objects.requireNonNull(builder.time);
        topics = builder.topics;
        started = builder.started;
        pending = new GroupMaps<>(registry);
        pendingByKey = new GroupMaps<>(registry);
        index = new GroupIndex(registry, builder.waiters);
        deletedNotes = new DeletedGroupNotes(index);
        sessions = new SdkSessions(registry, builder.overrides);
        var history = new RebalanceHistory(index, time);
        timer = new GroupTimer(Objects.requireNonNull(builder.timer), history, this::admit, sessions);
        library = (GroupCoordinatorShard) builder.library
                .withTimer(timer)
                .withExecutor(new GroupExecutor(Objects.requireNonNull(builder.executor), history, this::admit))
                .build();
        orphans = new OrphanedGroupRecords(index, () -> topics);
        capacity = new GroupCapacity(library, index, builder.settings, timer, time, this::groupsInTransactions);
        operations = new GroupOperations(
                library, index, history, sessions, builder.overrides, capacity, builder.settings, time, () -> topics);
    }

    GroupOperations operations() {
        return operations;
    }

    /** Whether the group is packed now, or at this offset of the group log. */
    boolean isPacked(String groupId, long committed) {
        return index.isPacked(groupId, committed) || index.packed(groupId).isPresent();
    }

    /**
     * Runs a query on the latest state of a group. A packed group stays packed, because monitoring reads all groups.
     *
     * @param needed selects the records of a packed group that the query reads
     */
    <T> T query(
            String groupId, Function<PackedGroup, List<CoordinatorRecord>> needed, Function<GroupOperations, T> query) {
        PackedGroup packed = index.packed(groupId).orElse(null);
        if (packed == null) {
            return query.apply(operations);
        }
        if (scratch == null) {
            scratch = builder.withSnapshotRegistry(new SnapshotRegistry(new LogContext()))
                    .build();
        }
        scratch.registry.idempotentCreateSnapshot(0);
        scratch.topics = topics;
        try {
            for (CoordinatorRecord record : needed.apply(packed)) {
                scratch.replay(0, RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, record);
            }
            return query.apply(scratch.operations);
        } finally {
            scratch.registry.revertToSnapshot(0);
            // A snapshot keeps every collection that has changed since it was taken, even after a revert.
            scratch.registry.deleteSnapshot(0);
        }
    }

    /** Runs an operation that changes a group. The Kafka library would take a packed group for a new one. */
    <T> CoordinatorResult<T, CoordinatorRecord> write(
            String groupId, Function<GroupOperations, CoordinatorResult<T, CoordinatorRecord>> operation) {
        if (index.packed(groupId).isPresent()) {
            throw new RequestException(CoordinatorRefusals.stillPacked(groupId));
        }
        return write(operation);
    }

    /** Runs an operation, and checks with {@link #admit} that there is room for its records. */
    <T> CoordinatorResult<T, CoordinatorRecord> write(
            Function<GroupOperations, CoordinatorResult<T, CoordinatorRecord>> operation) {
        capacity.idle().onRequest();
        long joins = operations.guards().joins();
        try {
            return admit(operation.apply(operations));
        } catch (RuntimeException refused) {
            if (operations.guards().joins() != joins) {
                releaseSnapshot();
            }
            throw refused;
        } finally {
            timer.chargeTo(UserShare.NO_OWNER);
        }
    }

    /**
     * Frees the group that a refused join has left in memory. The Kafka library creates the group before the join can
     * be refused. The library's latest in-memory snapshot then retains the group until another write commits, so this
     * method schedules a no-op write. Reverting to the snapshot instead would also undo other operations whose records
     * are not yet appended.
     */
    private void releaseSnapshot() {
        timer.scheduleIfAbsent(
                "release-snapshot",
                0,
                TimeUnit.MILLISECONDS,
                false,
                () -> new CoordinatorResult<>(List.of(GroupNote.tombstone(NoteKey.getDefaultInstance()))));
    }

    /**
     * Prepares a result for writing: adds tombstones for the notes of deleted groups, and throws if the records would
     * exceed a capacity limit.
     */
    private <T> CoordinatorResult<T, CoordinatorRecord> admit(CoordinatorResult<T, CoordinatorRecord> generated) {
        var result = deletedNotes.clear(generated);
        capacity.requireRoomFor(result);
        index.observe(result);
        return result;
    }

    @Override
    public void onLoaded(CoordinatorMetadataImage newImage) {
        try {
            topics = ((TopicsImage) newImage).image();
            library.onLoaded(newImage);
            deleteOrphans();
            capacity.idle().schedulePasses();
            started.complete(null);
        } catch (RuntimeException | LinkageError e) {
            started.completeExceptionally(e);
            throw e;
        }
    }

    @Override
    public void onMetadataUpdate(CoordinatorMetadataDelta delta, CoordinatorMetadataImage newImage) {
        topics = ((TopicsImage) newImage).image();
        library.onMetadataUpdate(delta, newImage);
        if (!delta.deletedTopicIds().isEmpty()) {
            deleteOrphans();
        }
    }

    /**
     * Schedules the deletion of the records of deleted topics and groups. The timer retries a failed deletion, and the
     * next coordinator does the same check when it starts.
     */
    private void deleteOrphans() {
        deleteOrphansAfter(0);
    }

    private void deleteOrphansAfter(long delayMs) {
        timer.schedule("clear-orphans", delayMs, TimeUnit.MILLISECONDS, true, CLEANUP_RETRY_BACKOFF_MS, () -> {
            if (!builder.mayDelete.getAsBoolean()) {
                deleteOrphansAfter(CLEANUP_RETRY_BACKOFF_MS);
                return new CoordinatorResult<>(List.of());
            }
            var result = orphans.clear(pendingKeys());
            Set<Uuid> deleted =
                    topics.deletedTopics().stream().map(TopicsImage::uuid).collect(Collectors.toSet());
            List<CoordinatorRecord> records = new ArrayList<>(result.records());
            if (!deleted.isEmpty()) {
                records.addAll(library.maybeCleanupShareGroupState(deleted).records());
            }
            return CoordinatorResults.withRecords(result, records);
        });
    }

    @Override
    public void onUnloaded() {
        library.onUnloaded();
    }

    @Override
    public void replay(long offset, long producerId, short producerEpoch, CoordinatorRecord record) {
        if (GroupNote.is(record)) {
            if (record.value() == null) {
                capacity.owners().beforeDeletionOf(GroupNote.keyOf(record));
            }
            index.replayNote(record);
        } else {
            library.replay(offset, producerId, producerEpoch, record);
            if (producerId == RecordBatch.NO_PRODUCER_ID) {
                index.replay(record);
                sessions.replay(record);
                if (record.value() == null) {
                    removePending(record);
                    Optional.ofNullable(GroupIndex.memberOf(record)).ifPresent(operations.describer()::onMemberRemoved);
                }
            } else {
                pending.put(producerId, record.key(), record);
                pendingByKey.put(record.key(), producerId, record);
                index.addPending(producerId, record);
            }
        }
    }

    /**
     * Removes a deleted offset from all open transactions, so that committing them does not restore it. The Kafka
     * library does the same.
     */
    private void removePending(CoordinatorRecord removed) {
        List.copyOf(pendingByKey.of(removed.key()).keySet())
                .forEach(producerId -> removePending(producerId, removed.key()));
    }

    private void removePending(long producerId, ApiMessage key) {
        pending.remove(producerId, key);
        pendingByKey.remove(key, producerId);
        index.removePending(producerId, key, pendingByKey.of(key).isEmpty());
    }

    @Override
    public void replayEndTransactionMarker(long producerId, short producerEpoch, TransactionResult result) {
        library.replayEndTransactionMarker(producerId, producerEpoch, result);
        List<CoordinatorRecord> records = List.copyOf(pending.of(producerId).values());
        if (records.isEmpty()) {
            return;
        }
        Set<UUID> deleted = topics.deletedTopics();
        for (CoordinatorRecord record : records) {
            OffsetCommitKey key = (OffsetCommitKey) record.key();
            removePending(producerId, key);
            UUID topicId = TopicsImage.uuid(((OffsetCommitValue) record.value().message()).topicId());
            // The offset of a deleted topic must not replace the offset of a newer topic with the same name.
            if (result == TransactionResult.COMMIT
                    && (!deleted.contains(topicId) || index.topicIdOf(key).isEmpty())) {
                index.replay(record);
            }
            if (index.topicIdOf(key).filter(deleted::contains).isPresent()) {
                deleteOrphans();
            }
        }
        // The transaction may have given a group its first records.
        capacity.owners().scheduleWrite();
    }

    private Set<String> groupsInTransactions() {
        return pendingKeys().stream()
                .map(key -> ((OffsetCommitKey) key).group())
                .collect(Collectors.toSet());
    }

    private Set<ApiMessage> pendingKeys() {
        return new HashSet<>(pendingByKey.groups());
    }

    /** Creates the shard when the runtime loads the group log. */
    static final class Builder implements CoordinatorShardBuilder<GroupShard, CoordinatorRecord> {
        private final GroupCoordinatorShard.Builder library;
        private final MetadataImage topics;
        private final BooleanSupplier mayDelete;
        private final HeartbeatWaiters waiters;
        private final GroupSettings settings;
        private final GroupOverrides overrides;
        private final CompletableFuture<Void> started;
        private @Nullable SnapshotRegistry registry;
        private @Nullable Time time;
        private @Nullable CoordinatorTimer<CoordinatorRecord> timer;
        private @Nullable CoordinatorExecutor<CoordinatorRecord> executor;

        /** @param started completed with the outcome of {@link GroupShard#onLoaded} */
        Builder(
                GroupCoordinatorShard.Builder library,
                MetadataImage topics,
                BooleanSupplier mayDelete,
                HeartbeatWaiters waiters,
                GroupSettings settings,
                GroupOverrides overrides,
                CompletableFuture<Void> started) {
            this.started = started;
            this.overrides = overrides;
            this.library = library;
            this.topics = topics;
            this.mayDelete = mayDelete;
            this.waiters = waiters;
            this.settings = settings;
        }

        @Override
        public Builder withSnapshotRegistry(SnapshotRegistry value) {
            registry = value;
            library.withSnapshotRegistry(value);
            return this;
        }

        @Override
        public Builder withLogContext(LogContext value) {
            library.withLogContext(value);
            return this;
        }

        @Override
        public Builder withTime(Time value) {
            time = value;
            library.withTime(value);
            return this;
        }

        @Override
        public Builder withTimer(CoordinatorTimer<CoordinatorRecord> value) {
            timer = value;
            return this;
        }

        @Override
        public Builder withExecutor(CoordinatorExecutor<CoordinatorRecord> value) {
            executor = value;
            return this;
        }

        @Override
        public Builder withCoordinatorMetrics(CoordinatorMetrics value) {
            library.withCoordinatorMetrics(value);
            return this;
        }

        @Override
        public Builder withTopicPartition(TopicPartition value) {
            library.withTopicPartition(value);
            return this;
        }

        @Override
        public GroupShard build() {
            return new GroupShard(this);
        }
    }
}
