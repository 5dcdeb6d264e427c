package io.raftlog.broker.group.hosted;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.LogContext;
import org.apache.kafka.common.utils.Time;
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
import org.apache.kafka.timeline.TimelineHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The library's shard of groups, together with raftlog's notes. Every change of a group passes through it, including
 * those by the library's timers, so the history is complete.
 *
 * <p>Confined to the coordinator's thread.
 */
final class GroupShard implements CoordinatorShard<CoordinatorRecord> {
    private static final long BEFORE_CLEARING_AGAIN_MS = 1_000;

    private final GroupCoordinatorShard library;
    private final GroupIndex index;
    private final DeletedGroupNotes gone;
    private final CoordinatorTimer<CoordinatorRecord> timer;
    private final OrphanedGroupRecords leftovers;
    private final GroupOperations operations;
    private final SdkSessions sessions;
    private final GroupCapacity capacity;
    /** What the index has not heard of yet, because it belongs to an open transaction; by producer id. */
    private final TimelineHashMap<Long, List<CoordinatorRecord>> pending;

    private CoordinatorMetadataImage topics = CoordinatorMetadataImage.EMPTY;

    private GroupShard(
            GroupCoordinatorShard library,
            GroupIndex index,
            RebalanceHistory history,
            DeletedGroupNotes gone,
            CoordinatorTimer<CoordinatorRecord> timer,
            MemberLiveness liveness,
            SdkSessions sessions,
            GroupOverrides overrides,
            GroupSettings settings,
            SnapshotRegistry registry,
            Time time) {
        this.pending = new TimelineHashMap<>(registry, 0);
        this.library = library;
        this.index = index;
        this.gone = gone;
        this.timer = timer;
        this.leftovers = new OrphanedGroupRecords(index, () -> topics);
        this.sessions = sessions;
        this.capacity = new GroupCapacity(library, index, settings, timer, time, this::groupsInTransactions);
        this.operations = new GroupOperations(
                library, index, history, liveness, sessions, overrides, capacity, settings, time, () -> topics);
    }

    GroupOperations operations() {
        return operations;
    }

    /** Changes groups. */
    <T> CoordinatorResult<T, CoordinatorRecord> write(
            Function<GroupOperations, CoordinatorResult<T, CoordinatorRecord>> operation) {
        return gone.clear(operation.apply(operations));
    }

    @Override
    public void onLoaded(CoordinatorMetadataImage newImage) {
        topics = newImage;
        library.onLoaded(newImage);
        clearLeftovers();
    }

    @Override
    public void onMetadataUpdate(CoordinatorMetadataDelta delta, CoordinatorMetadataImage newImage) {
        topics = newImage;
        library.onMetadataUpdate(delta, newImage);
        if (!delta.deletedTopicIds().isEmpty()) {
            clearLeftovers();
        }
    }

    /** If this fails, the timer runs it again. The next coordinator does the same check when it starts. */
    private void clearLeftovers() {
        timer.schedule(
                "clear-leftovers",
                0,
                TimeUnit.MILLISECONDS,
                true,
                BEFORE_CLEARING_AGAIN_MS,
                () -> leftovers.clear(pendingKeys()));
    }

    @Override
    public void onUnloaded() {
        library.onUnloaded();
    }

    @Override
    public void replay(long offset, long producerId, short producerEpoch, CoordinatorRecord record) {
        if (GroupNote.is(record)) {
            index.replayNote(record);
        } else {
            library.replay(offset, producerId, producerEpoch, record);
            if (producerId == RecordBatch.NO_PRODUCER_ID) {
                index.replay(record);
                sessions.replay(record);
                if (record.value() == null) {
                    forgetPending(record);
                }
            } else {
                List<CoordinatorRecord> records = new ArrayList<>(pending.getOrDefault(producerId, List.of()));
                records.add(record);
                pending.put(producerId, records);
            }
        }
    }

    /** As the library does: an offset that was removed does not come back with an open transaction. */
    private void forgetPending(CoordinatorRecord removed) {
        Map.copyOf(pending)
                .forEach((producer, records) -> pending.put(
                        producer,
                        records.stream()
                                .filter(record -> !record.key().equals(removed.key()))
                                .toList()));
    }

    @Override
    public void replayEndTransactionMarker(long producerId, short producerEpoch, TransactionResult result) {
        library.replayEndTransactionMarker(producerId, producerEpoch, result);
        List<CoordinatorRecord> records = pending.remove(producerId);
        if (records == null) {
            return;
        }
        Set<UUID> deleted = TopicsImage.deleted(topics);
        for (CoordinatorRecord record : records) {
            OffsetCommitKey key = (OffsetCommitKey) record.key();
            UUID topicId = TopicsImage.uuid(((OffsetCommitValue) record.value().message()).topicId());
            // The offset of a deleted topic does not replace that of the next topic of its name.
            if (result == TransactionResult.COMMIT
                    && (!deleted.contains(topicId) || index.topicIdOf(key).isEmpty())) {
                index.replay(record);
            }
            if (index.topicIdOf(key).filter(deleted::contains).isPresent()) {
                clearLeftovers();
            }
        }
        capacity.onTransactionEnded();
    }

    private Set<String> groupsInTransactions() {
        return pendingKeys().stream()
                .map(key -> ((OffsetCommitKey) key).group())
                .collect(Collectors.toSet());
    }

    private Set<ApiMessage> pendingKeys() {
        return pending.values().stream()
                .flatMap(List::stream)
                .map(CoordinatorRecord::key)
                .collect(Collectors.toSet());
    }

    /** Creates the shard when the runtime asks for it. */
    static final class Builder implements CoordinatorShardBuilder<GroupShard, CoordinatorRecord> {
        private final GroupCoordinatorShard.Builder library;
        private final MemberLiveness attendance;
        private final HeartbeatWaiters news;
        private final GroupSettings settings;
        private final GroupOverrides overrides;
        private @Nullable SnapshotRegistry registry;
        private @Nullable Time time;
        private @Nullable CoordinatorTimer<CoordinatorRecord> timer;
        private @Nullable CoordinatorExecutor<CoordinatorRecord> executor;

        Builder(
                GroupCoordinatorShard.Builder library,
                MemberLiveness liveness,
                HeartbeatWaiters news,
                GroupSettings settings,
                GroupOverrides overrides) {
            this.overrides = overrides;
            this.library = library;
            this.attendance = liveness;
            this.news = news;
            this.settings = settings;
        }

        @Override
        public Builder withSnapshotRegistry(SnapshotRegistry given) {
            registry = given;
            library.withSnapshotRegistry(given);
            return this;
        }

        @Override
        public Builder withLogContext(LogContext given) {
            library.withLogContext(given);
            return this;
        }

        @Override
        public Builder withTime(Time given) {
            time = given;
            library.withTime(given);
            return this;
        }

        @Override
        public Builder withTimer(CoordinatorTimer<CoordinatorRecord> given) {
            timer = given;
            return this;
        }

        @Override
        public Builder withExecutor(CoordinatorExecutor<CoordinatorRecord> given) {
            executor = given;
            return this;
        }

        @Override
        public Builder withCoordinatorMetrics(CoordinatorMetrics given) {
            library.withCoordinatorMetrics(given);
            return this;
        }

        @Override
        public Builder withTopicPartition(TopicPartition given) {
            library.withTopicPartition(given);
            return this;
        }

        @Override
        public GroupShard build() {
            Time clock = Objects.requireNonNull(time);
            GroupIndex index = new GroupIndex(Objects.requireNonNull(registry), attendance::remove, news);
            RebalanceHistory history = new RebalanceHistory(index, clock);
            DeletedGroupNotes gone = new DeletedGroupNotes(index);
            var sessions = new SdkSessions(registry, overrides);
            var noting = new NotingTimer(Objects.requireNonNull(timer), history, gone, sessions);
            library.withTimer(noting).withExecutor(new NotingExecutor(Objects.requireNonNull(executor), history, gone));
            return new GroupShard(
                    (GroupCoordinatorShard) library.build(),
                    index,
                    history,
                    gone,
                    noting,
                    attendance,
                    sessions,
                    overrides,
                    settings,
                    registry,
                    clock);
        }
    }
}
