package io.raftlog.broker.group.hosted;

import com.yammer.metrics.core.MetricsRegistry;
import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.metadata.GroupLog;
import io.raftlog.metadata.GroupLogImage;
import io.raftlog.metadata.LeaderPreference;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
import org.apache.kafka.coordinator.group.GroupConfigManager;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.api.assignor.ShareGroupPartitionAssignor;
import org.apache.kafka.coordinator.group.metrics.GroupCoordinatorMetrics;

/**
 * One epoch of the group coordinator, which lasts from gaining leadership to losing it. Each epoch has its own instance
 * of Kafka's coordinator runtime, so that no state carries over from an earlier epoch.
 *
 * <p>Thread-safe, except {@link #close}, which one thread calls.
 */
final class CoordinatorEpoch implements AutoCloseable {
    /** All groups are in one shard. Kafka's coordinator library identifies a shard by a topic partition. */
    private static final TopicPartition SHARD = new TopicPartition("consumer-groups", 0);

    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_CACHED_BUFFER_BYTES = 1 << 20;

    private final GroupLog log;
    private final long number;
    private final CoordinatorThreads threads;
    private final CoordinatorRuntime<GroupShard, CoordinatorRecord> runtime;
    private final Metrics metrics = new Metrics();
    private final MetricsRegistry registry = new MetricsRegistry();
    private final GroupCoordinatorMetrics groupMetrics = new GroupCoordinatorMetrics(registry, metrics);
    private final HeartbeatWaiters waiters = new HeartbeatWaiters();
    private final GroupOverrides overrides;
    private final CompletableFuture<?> loaded;
    private volatile TopicsImage topics;

    /**
     * Starts loading the group log. Every operation fails until loading has finished.
     *
     * @param image the group log at the start of the epoch
     * @param mayDelete whether the offsets of topics that the metadata lists as deleted may be deleted now
     * @param onFailure called when an append fails, which ends the epoch
     */
    CoordinatorEpoch(
            GroupLog log,
            GroupLogImage image,
            MetadataImage metadata,
            BooleanSupplier mayDelete,
            GroupSettings settings,
            Authorizer authorizer,
            GroupLogPartition.OffsetTransactions transactions,
            CoordinatorThreads threads,
            Consumer<Throwable> onFailure) {
        this.log = log;
        this.number = image.epoch();
        this.threads = threads;
        this.topics = new TopicsImage(metadata);
        var partition = new GroupLogPartition(log, image, transactions, threads.background(), onFailure);
        var started = new CompletableFuture<Void>();
        loaded = partition.loaded().thenCompose(summary -> started);
        var config = libraryConfig(settings);
        overrides = new GroupOverrides(settings);
        overrides.update(metadata.groupConfigs());

        runtime = new CoordinatorRuntime.Builder<GroupShard, CoordinatorRecord>()
                .withLogPrefix("consumer groups")
                .withLogContext(new LogContext("consumer groups: "))
                .withTime(threads.time())
                .withTimer(threads.timer())
                .withEventProcessor(threads.processor())
                .withPartitionWriter(partition)
                .withLoader(partition)
                .withCoordinatorShardBuilderSupplier(() -> new GroupShard.Builder(
                        shard(config, overrides.library(), authorizer),
                        metadata,
                        mayDelete,
                        waiters,
                        settings,
                        overrides,
                        started))
                .withWriteTimeout(WRITE_TIMEOUT)
                .withCoordinatorRuntimeMetrics(new NoRuntimeMetrics())
                .withCoordinatorMetrics(groupMetrics)
                .withSerializer(new GroupRecordSerde())
                .withAppendLingerMs(OptionalInt.empty())
                .withExecutorService(threads.background())
                .withCachedBufferMaxBytesSupplier(() -> MAX_CACHED_BUFFER_BYTES)
                .build();
        runtime.onMetadataUpdate(topics.emptyDelta(), topics);
        runtime.scheduleLoadOperation(SHARD, 1);
    }

    private GroupCoordinatorConfig libraryConfig(GroupSettings settings) {
        return new GroupCoordinatorConfig(settings.coordinatorConfig()) {
            // Kafka's own setting allows at most 1,000.
            @Override
            public int shareGroupMaxSize() {
                return settings.limits().members();
            }

            @Override
            public List<ShareGroupPartitionAssignor> shareGroupAssignors() {
                return List.of(new QueueAssignor(CoordinatorEpoch.this::preferredLeader));
            }
        };
    }

    /** -1 for a partition that was deleted meanwhile. */
    private int preferredLeader(PartitionId partition) {
        MetadataImage image = topics.image();
        return image.topic(partition.topicId())
                .filter(topic -> topic.hasPartition(partition.partition()))
                .map(topic -> new LeaderPreference(image, topic).preferredLeader(partition.partition()))
                .orElse(-1);
    }

    private static GroupCoordinatorShard.Builder shard(
            GroupCoordinatorConfig config, GroupConfigManager groups, Authorizer authorizer) {
        var builder = new GroupCoordinatorShard.Builder(config, groups);
        builder.withAuthorizerPlugin(
                Optional.of(Plugin.wrapInstance(new LibraryAuthorizer(authorizer), null, "authorizer")));
        return builder;
    }

    /**
     * Completes when the group log is loaded and the coordinator has started on it. Kafka's runtime only logs a failure
     * of either step, and then refuses every request.
     */
    CompletableFuture<?> loaded() {
        return loaded;
    }

    /** Runs a write operation. The future completes once its records are on disk on a majority. */
    <T> CompletableFuture<T> write(
            String name, Function<GroupOperations, CoordinatorResult<T, CoordinatorRecord>> operation) {
        return runtime.scheduleWriteOperation(name, SHARD, shard -> shard.write(operation));
    }

    /** Runs a write operation that changes one group, which may be packed. */
    <T> CompletableFuture<T> write(
            String name, String groupId, Function<GroupOperations, CoordinatorResult<T, CoordinatorRecord>> operation) {
        unpack(groupId);
        return runtime.scheduleWriteOperation(name, SHARD, shard -> shard.write(groupId, operation));
    }

    /**
     * Runs a write operation in a producer's transaction. The write takes effect only when {@link #endTransaction}
     * commits the transaction.
     */
    <T> CompletableFuture<T> write(
            String name,
            String groupId,
            TransactionalProducer producer,
            Function<GroupOperations, CoordinatorResult<T, CoordinatorRecord>> operation) {
        unpack(groupId);
        return runtime.scheduleTransactionalWriteOperation(
                name,
                SHARD,
                producer.transactionalId(),
                producer.id(),
                producer.epoch(),
                shard -> shard.write(groupId, operation),
                ApiKeys.TXN_OFFSET_COMMIT.latestVersion());
    }

    /**
     * Queues the unpacking of a group ahead of its operation, which fails if this does. To retry the operation after
     * unpacking instead would let a later commit overtake it.
     */
    private void unpack(String groupId) {
        write("unpack", operations -> operations.capacity().unpack(groupId));
    }

    /**
     * Commits or aborts the pending offsets of a producer's transaction. Fails if the transaction has already been
     * reported to the metadata group as ended.
     */
    CompletableFuture<Void> endTransaction(long producerId, short producerEpoch, boolean committed) {
        return runtime.scheduleTransactionCompletion(
                "end-transaction",
                SHARD,
                producerId,
                producerEpoch,
                0,
                committed ? TransactionResult.COMMIT : TransactionResult.ABORT,
                (short) 0);
    }

    /** @param operation receives the group log's high watermark: the records below it are on disk on a majority */
    <T> CompletableFuture<T> read(String name, BiFunction<GroupOperations, Long, T> operation) {
        return runtime.scheduleReadOperation(
                name, SHARD, (shard, committed) -> operation.apply(shard.operations(), committed));
    }

    /** Like {@link #read(String, BiFunction)}, for a query about one group, which may be packed. */
    <T> CompletableFuture<T> read(String name, String groupId, BiFunction<GroupOperations, Long, T> query) {
        return runtime.scheduleReadOperation(
                        name,
                        SHARD,
                        (shard, committed) -> shard.isPacked(groupId, committed)
                                ? readLatest(name, groupId, operations -> query.apply(operations, Long.MAX_VALUE))
                                : CompletableFuture.completedFuture(query.apply(shard.operations(), committed)))
                .thenCompose(Function.identity());
    }

    /** Reads the latest state of a group, and completes once that state is on disk on a majority. */
    <T> CompletableFuture<T> readLatest(String name, String groupId, Function<GroupOperations, T> query) {
        return readLatest(name, shard -> shard.query(groupId, PackedGroup::allRecords, query));
    }

    /** Reads the latest state of the shard, and completes once that state is on disk on a majority. */
    <T> CompletableFuture<T> readLatest(String name, Function<GroupShard, T> query) {
        return runtime.scheduleWriteOperation(
                name, SHARD, shard -> new CoordinatorResult<>(List.of(), query.apply(shard)));
    }

    /** Completes once this node has confirmed with a majority that it still leads. */
    CompletableFuture<Void> confirmLeadership() {
        return log.confirmLeadership();
    }

    /** See {@link GroupLog#term}. */
    long term() {
        return log.term();
    }

    /** The epoch number, which is higher than that of every earlier coordinator. */
    long number() {
        return number;
    }

    /**
     * Applies a metadata change to the topics and group configurations. Operations that start afterwards see the
     * change.
     */
    synchronized void update(MetadataImage metadata) {
        var changed = new TopicsImage(metadata);
        if (changed.version() > topics.version()) {
            TopicsImage before = topics;
            topics = changed;
            overrides.update(metadata.groupConfigs());
            runtime.onMetadataUpdate(changed.since(before), changed);
        }
    }

    @Override
    public void close() {
        try {
            runtime.close();
            waiters.close();
            groupMetrics.close();
        } catch (Exception e) {
            throw new IllegalStateException("cannot close the group coordinator", e);
        } finally {
            threads.background().shutdownNow();
            metrics.close();
            registry.shutdown();
        }
    }
}
