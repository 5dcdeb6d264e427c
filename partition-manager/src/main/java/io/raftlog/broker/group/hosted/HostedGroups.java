package io.raftlog.broker.group.hosted;

import com.google.common.cache.CacheBuilder;
import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.MemberEpoch;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.GroupOffsets.PastReset;
import io.raftlog.broker.group.QueueCalls;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.broker.runtime.BudgetPressure;
import io.raftlog.broker.runtime.KeyedExecutor;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.budget.HeapShare;
import io.raftlog.budget.UserShare;
import io.raftlog.common.DaemonThreads;
import io.raftlog.common.Futures;
import io.raftlog.metadata.GroupLog;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.MetadataLeadership;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.GroupInfo;
import io.raftlog.protocol.v1.ListedGroup;
import io.raftlog.protocol.v1.QueueHeartbeatRequest;
import io.raftlog.protocol.v1.QueueHeartbeatResponse;
import io.raftlog.protocol.v1.QueueStatus;
import io.raftlog.protocol.v1.Rebalance;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's group coordinator. It serves requests while the node leads the metadata group; see {@link
 * CoordinatorLifecycle}.
 *
 * <p>Thread-safe.
 */
public final class HostedGroups implements GroupCoordinator, MetadataLeadership, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HostedGroups.class);
    private static final int MAX_IN_FLIGHT = 20_000;
    private static final int MAX_QUEUED_SCANS = 2_000;

    /** The estimated heap bytes of the groups and of their offsets, and the pressure on their limits. */
    record Usage(long groupBytes, long offsetBytes, BudgetPressure groups, BudgetPressure offsets) {
        private static final Usage NONE = new Usage(
                0,
                0,
                new BudgetPressure(HeapShare.GROUPS.label(), 0, "", ""),
                new BudgetPressure(HeapShare.OFFSETS.label(), 0, "", ""));
    }

    private final GroupSettings settings;
    private final Authorizer authorizer;
    private final LatestMetadata images;
    private final CoordinatorLifecycle lifecycle;
    private final Executor callbacks;
    private final Runnable onClose;
    private final AtomicInteger inFlight = new AtomicInteger();
    private final AtomicInteger queuedScans = new AtomicInteger();
    private final KeyedExecutor scans;
    private final HostedQueues queues;
    private final Set<String> transactionalGroups = Collections.newSetFromMap(CacheBuilder.newBuilder()
            .expireAfterWrite(Duration.ofHours(1))
            .<String, Boolean>build()
            .asMap());
    private volatile Usage usage = Usage.NONE;

    HostedGroups(
            GroupSettings settings,
            Authorizer authorizer,
            LatestMetadata images,
            Supplier<CoordinatorThreads> threads,
            Executor lifecycleExecutor,
            RequestTimer timer,
            Executor callbacks,
            Runnable onClose) {
        this.settings = settings;
        this.authorizer = authorizer;
        this.images = images;
        this.lifecycle = new CoordinatorLifecycle(settings, authorizer, images, threads, lifecycleExecutor, timer);
        this.callbacks = callbacks;
        this.scans = new KeyedExecutor(callbacks);
        this.queues = new HostedQueues(this, callbacks);
        this.onClose = onClose;
    }

    /**
     * @param authorizer limits a pattern subscription to the topics that its member may describe
     * @param clock for the expiry of unused groups
     * @param callbacks the executor on which the futures of {@link GroupCoordinator} complete
     */
    public static HostedGroups create(
            GroupSettings settings,
            Authorizer authorizer,
            LatestMetadata images,
            InstantSource clock,
            RequestTimer timer,
            Executor callbacks) {
        ExecutorService lifecycle = Executors.newSingleThreadExecutor(DaemonThreads.named("raftlog-groups-lifecycle"));
        // Initialize the Yammer registry now. Its first use adds a shutdown hook, which would fail if this node became
        // the coordinator during shutdown.
        lifecycle.execute(KafkaYammerMetrics::defaultRegistry);
        return new HostedGroups(
                settings,
                authorizer,
                images,
                () -> CoordinatorThreads.real(clock),
                lifecycle,
                timer,
                callbacks,
                lifecycle::shutdown);
    }

    @Override
    public void began(GroupLog groups) {
        lifecycle.began(groups);
    }

    @Override
    public void ended() {
        lifecycle.ended();
    }

    /** Gives the coordinator its way to the partitions' leaders. Requests about queues wait until then. */
    public void connect(QueueCalls leaders) {
        queues.connect(leaders);
    }

    /** Called once the coordinator has accepted a group's offsets for a transaction. */
    <T> T committedInTransaction(String groupId, T result) {
        transactionalGroups.add(groupId);
        return result;
    }

    @Override
    public Set<String> transactionalGroups() {
        return Set.copyOf(transactionalGroups);
    }

    HostedQueues queues() {
        return queues;
    }

    /** See {@link Authorizer#owner}. */
    String owner(Caller caller) {
        return authorizer.owner(caller);
    }

    GroupSettings settings() {
        return settings;
    }

    /**
     * The estimated heap bytes of all groups; 0 unless this node coordinates. Each call starts a measurement in the
     * background, and returns the previous result.
     */
    public long groupBytes() {
        return usage().groupBytes();
    }

    /** The estimated heap bytes of all committed offsets, from the last measurement; 0 unless this node coordinates. */
    public long offsetBytes() {
        return usage().offsetBytes();
    }

    /** The pressure on the number and the heap of groups. Measured like {@link #groupBytes}. */
    public BudgetPressure groupPressure() {
        return usage().groups();
    }

    /** The pressure on the limit of offsets, from the last measurement. */
    public BudgetPressure offsetPressure() {
        return usage.offsets();
    }

    /** Starts measuring the usage in the background, and returns the result of the previous measurement. */
    private Usage usage() {
        scan(epoch -> epoch.read(
                        "usage", (operations, end) -> operations.capacity().usage()))
                .whenComplete((counted, failure) -> usage = failure == null ? counted : Usage.NONE);
        return usage;
    }

    /** Reports a coordinator that cannot start. */
    public List<StatusNotice> notices() {
        return lifecycle.notices();
    }

    @Override
    public CompletableFuture<GroupHeartbeatResponse> heartbeat(GroupHeartbeatRequest request, Caller caller) {
        String groupId = request.getGroupId();
        var changed = new AtomicBoolean();
        return write(groupId, "heartbeat", operations -> {
                    operations.capacity().claim(groupId, owner(caller));
                    var result = operations.heartbeat(request, caller);
                    changed.set(!result.records().isEmpty() || operations.unsettled(groupId));
                    return result;
                })
                .thenApply(response -> {
                    if (changed.get()) {
                        settle(groupId);
                    }
                    return response;
                });
    }

    @Override
    public CompletableFuture<QueueHeartbeatResponse> heartbeat(QueueHeartbeatRequest request, Caller caller) {
        String groupId = request.getQueue();
        return write(groupId, "queue-heartbeat", operations -> {
                    operations.capacity().claim(groupId, owner(caller));
                    return operations.heartbeat(request, caller);
                })
                .thenCompose(response -> request.getMemberEpoch() == LEAVE_EPOCH
                        ? CompletableFuture.completedFuture(response)
                        : translate(
                                        groupId,
                                        () -> true,
                                        queues.afterHeartbeat(
                                                groupId,
                                                ByteStrings.uuid(request.getMemberId())
                                                        .toString(),
                                                request.getStart(),
                                                topics -> true))
                                .thenApply(waits -> waits
                                        ? response.toBuilder()
                                                .setHeartbeatIntervalMs(HostedQueues.WAITING_HEARTBEAT_MS)
                                                .build()
                                        : response));
    }

    @Override
    public CompletableFuture<Map<PartitionId, QueueStatus>> queue(String groupId) {
        return translate(groupId, () -> false, queues.describe(groupId, partition -> true));
    }

    @Override
    public CompletableFuture<Map<PartitionId, Refusal>> copyQueue(String groupId, List<Offset> offsets, String owner) {
        return translate(
                groupId,
                () -> true,
                queues.reset(groupId, offsets, /* copied= */ true, owner, operations -> List.of()));
    }

    /** The start offsets of a queue. Fails unless all its partitions respond, because a missing one would look unread. */
    private CompletableFuture<GroupOffsets> startOffsets(String groupId) {
        return queue(groupId).thenApply(statuses -> {
            Map<PartitionId, Offset> offsets = new HashMap<>();
            statuses.forEach((partition, status) -> images.latest()
                    .topic(partition.topicId())
                    .ifPresent(topic -> {
                        if (status.hasError()) {
                            throw new RequestException(
                                    ErrorCode.READ_UNAVAILABLE,
                                    status.getError().getMessage(),
                                    "try again shortly");
                        }
                        int epoch = status.getCopied() ? Offset.COPIED : -1;
                        offsets.put(partition, new Offset(partition, topic.name(), status.getStartOffset(), epoch, ""));
                    }));
            return new GroupOffsets(offsets, Map.of());
        });
    }

    /** Chooses the operation by the kind of the group. */
    private <T> CompletableFuture<T> byKind(
            String groupId, Supplier<CompletableFuture<T>> ofQueue, Supplier<CompletableFuture<T>> ofOthers) {
        return translate(groupId, () -> false, queues.isQueue(groupId))
                .thenCompose(isQueue -> isQueue ? ofQueue.get() : ofOthers.get());
    }

    /** Records the end of a rebalance in the history. If that fails, the next heartbeat retries it. */
    void settle(String groupId) {
        CoordinatorEpoch epoch = lifecycle.epoch();
        if (epoch != null) {
            epoch.write("settle", operations -> operations.settle(groupId)).exceptionally(failure -> {
                LOG.debug("cannot record that group {} has settled: {}", groupId, failure.toString());
                return null;
            });
        }
    }

    @Override
    public CompletableFuture<Boolean> awaitAssignmentChange(String groupId, UUID memberId, Duration timeout) {
        var member = new MemberKey(groupId, memberId.toString());
        // The wait does not count against the limit on requests in flight, because each member has at most one wait.
        return read(groupId, "await-assignment", (operations, end) -> operations.awaitAssignmentChange(member))
                .thenCompose(changed -> changed.completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS)
                        .thenApplyAsync(Function.identity(), callbacks));
    }

    @Override
    public CompletableFuture<Map<PartitionId, Refusal>> commit(Commit commit) {
        if (commit.transaction().isEmpty()) {
            return write(commit.groupId(), "commit", operations -> operations.commit(commit));
        }
        TransactionalProducer producer = commit.transaction().get();
        var submitted = new AtomicBoolean();
        return translate(commit.groupId(), submitted::get, submit(epoch -> {
            submitted.set(true);
            if (!ownsProducerId(producer)) {
                return CompletableFuture.failedFuture(Errors.INVALID_TXN_STATE.exception());
            }
            return epoch.write(
                    "commit-in-transaction",
                    commit.groupId(),
                    producer,
                    operations ->
                            committedInTransaction(commit.groupId(), operations.commitInTransaction(commit, producer)));
        }));
    }

    /**
     * Permissions are on the transactional id, but the group log finds a transaction by its producer id, which anybody can
     * guess. Only the coordinator's copy of the transactions is certain to be current.
     */
    private boolean ownsProducerId(TransactionalProducer producer) {
        return images.transactions()
                .ofProducer(producer.id())
                .filter(transaction -> transaction.id().equals(producer.transactionalId()))
                .isPresent();
    }

    @Override
    public CompletableFuture<GroupOffsets> offsets(String groupId, Optional<MemberEpoch> member) {
        return translate(groupId, () -> false, confirmLeadership())
                .thenCompose(confirmed ->
                        read(groupId, "offsets", (operations, end) -> operations.offsets(groupId, member, end)))
                .thenCompose(found -> member.isEmpty() && found.offsets().isEmpty()
                        ? byKind(groupId, () -> startOffsets(groupId), () -> CompletableFuture.completedFuture(found))
                        : CompletableFuture.completedFuture(found));
    }

    @Override
    public CompletableFuture<GroupOffsets> stableOffsets(
            String groupId, Optional<MemberEpoch> member, Collection<PartitionId> partitions) {
        return translate(
                groupId,
                () -> false,
                confirmLeadership()
                        .thenCompose(confirmed -> submit(epoch -> epoch.readLatest(
                                "stable-offsets",
                                groupId,
                                operations -> operations.stableOffsets(groupId, member, partitions)))));
    }

    @Override
    public CompletableFuture<List<ListedGroup>> list() {
        return translate(
                "",
                () -> false,
                scan(epoch -> epoch.read(
                        "list", (operations, end) -> operations.describer().list(end))));
    }

    @Override
    public CompletableFuture<GroupInfo> describe(String groupId) {
        return read(groupId, "describe", (operations, end) -> operations.describe(groupId, end));
    }

    @Override
    public Function<String, CompletableFuture<GroupWithOffsets>> reader() {
        CompletableFuture<Void> leadership = translate("", () -> false, confirmLeadership());
        return groupId -> leadership.thenCompose(confirmed -> read(
                groupId,
                "describe-with-offsets",
                (operations, end) -> new GroupWithOffsets(
                        operations.describe(groupId, end), operations.offsets(groupId, Optional.empty(), end))));
    }

    @Override
    public CompletableFuture<List<Rebalance>> history(String groupId) {
        return read(groupId, "history", (operations, end) -> operations.history(groupId, end));
    }

    @Override
    public CompletableFuture<Map<PartitionId, Refusal>> reset(
            String groupId, List<Offset> offsets, List<Offset> expected, Caller caller) {
        return byKind(
                groupId,
                () -> resetQueue(groupId, offsets, owner(caller)),
                () -> resetGroup(groupId, offsets, expected, caller));
    }

    private CompletableFuture<Map<PartitionId, Refusal>> resetQueue(
            String groupId, List<Offset> offsets, String owner) {
        return startOffsets(groupId).thenCompose(before -> {
            List<Offset> previous = offsets.stream()
                    .flatMap(offset -> Stream.ofNullable(before.offsets().get(offset.partition())))
                    .toList();
            return translate(
                    groupId,
                    () -> true,
                    queues.reset(
                            groupId,
                            offsets,
                            /* copied= */ false,
                            owner,
                            operations -> List.of(operations.resetNote(groupId, previous))));
        });
    }

    private CompletableFuture<Map<PartitionId, Refusal>> resetGroup(
            String groupId, List<Offset> offsets, List<Offset> expected, Caller caller) {
        return write(groupId, "reset", operations -> {
            operations.requireCommitted(groupId, expected);
            operations.capacity().claim(groupId, owner(caller));
            return operations.reset(groupId, offsets);
        });
    }

    @Override
    public CompletableFuture<PastReset> lastReset(String groupId) {
        return read(groupId, "last-reset", (operations, end) -> operations.lastReset(groupId));
    }

    @Override
    public CompletableFuture<Map<PartitionId, Refusal>> undo(String groupId, PastReset reset, List<Offset> expected) {
        return byKind(
                groupId,
                () -> translate(
                        groupId,
                        () -> true,
                        queues.reset(
                                groupId,
                                reset.previous(),
                                /* copied= */ false,
                                UserShare.NO_OWNER,
                                operations -> List.of(operations.undoNote(groupId, reset)))),
                () -> write(groupId, "undo", operations -> {
                    operations.requireCommitted(groupId, expected);
                    return operations.undo(groupId, reset);
                }));
    }

    @Override
    public CompletableFuture<Void> delete(String groupId) {
        return byKind(
                groupId, () -> translate(groupId, () -> true, queues.delete(groupId)), () -> deleteGroup(groupId));
    }

    private CompletableFuture<Void> deleteGroup(String groupId) {
        var applied = new AtomicBoolean();
        return translate(
                groupId,
                applied::get,
                submit(epoch -> epoch.write("delete", operations -> {
                    var result = operations.delete(groupId);
                    applied.set(true);
                    return result;
                })));
    }

    /** Returns this node's coordinator epoch. Throws {@link RequestException} if this node is not the coordinator. */
    public long epoch() {
        CoordinatorEpoch epoch = lifecycle.epoch();
        if (epoch == null) {
            throw translate("", false, notCoordinator());
        }
        return epoch.number();
    }

    /** Commits or aborts the offsets of a producer's transaction. Fails unless this node is the coordinator. */
    public CompletableFuture<Void> endTransaction(long producerId, short producerEpoch, boolean committed) {
        return submit(epoch -> epoch.endTransaction(producerId, producerEpoch, committed));
    }

    /**
     * Completes once a majority has confirmed that this node is still the coordinator. Reads of offsets must wait for
     * this confirmation, because a new coordinator may have accepted commits that this node does not know of.
     */
    CompletableFuture<Void> confirmLeadership() {
        return submit(epoch -> epoch.confirmLeadership().exceptionally(failure -> {
            throw Errors.NOT_COORDINATOR.exception();
        }));
    }

    /**
     * Runs a task on the current coordinator epoch. The future fails with Kafka's exceptions, which are not translated.
     */
    <T> CompletableFuture<T> submit(Function<CoordinatorEpoch, CompletableFuture<T>> task) {
        CoordinatorEpoch epoch = lifecycle.epoch();
        if (epoch == null) {
            return CompletableFuture.failedFuture(notCoordinator());
        }
        if (inFlight.incrementAndGet() > MAX_IN_FLIGHT) {
            inFlight.decrementAndGet();
            return CompletableFuture.failedFuture(Errors.COORDINATOR_NOT_AVAILABLE.exception());
        }
        CompletableFuture<T> result;
        try {
            // Apply the latest metadata first, so that a client sees its own changes to topics and configurations.
            epoch.update(images.latest());
            result = task.apply(epoch);
        } catch (RuntimeException e) {
            result = CompletableFuture.failedFuture(e);
        }
        // Return a copy. If a caller cancelled the stage itself, inFlight would never be decremented.
        return result.whenComplete((response, failure) -> inFlight.decrementAndGet())
                .copy();
    }

    /**
     * Like {@link #submit}, for a task that may visit all groups. Such tasks run one at a time, so that a heartbeat
     * waits for at most one of them.
     */
    <T> CompletableFuture<T> scan(Function<CoordinatorEpoch, CompletableFuture<T>> task) {
        CompletableFuture<T> result = queuedScans.incrementAndGet() > MAX_QUEUED_SCANS
                ? CompletableFuture.failedFuture(Errors.COORDINATOR_NOT_AVAILABLE.exception())
                : scans.submit(this, () -> submit(task));
        return result.whenComplete((response, failure) -> queuedScans.decrementAndGet())
                .copy();
    }

    private RuntimeException notCoordinator() {
        return (lifecycle.isLeading() ? Errors.COORDINATOR_LOAD_IN_PROGRESS : Errors.NOT_COORDINATOR).exception();
    }

    private <T> CompletableFuture<T> write(
            String groupId, String name, Function<GroupOperations, CoordinatorResult<T, CoordinatorRecord>> operation) {
        var applied = new AtomicBoolean();
        return translate(
                groupId,
                applied::get,
                submit(epoch -> epoch.write(name, groupId, operations -> {
                    var result = operation.apply(operations);
                    applied.set(!result.records().isEmpty());
                    return result;
                })));
    }

    private <T> CompletableFuture<T> read(String groupId, String name, BiFunction<GroupOperations, Long, T> operation) {
        return translate(groupId, () -> false, submit(epoch -> epoch.read(name, groupId, operation)));
    }

    /** Moves completion off the coordinator's thread, and translates Kafka's exceptions to {@link RequestException}. */
    private <T> CompletableFuture<T> translate(String groupId, BooleanSupplier applied, CompletableFuture<T> result) {
        return result.handleAsync(
                (response, failure) -> {
                    if (failure != null) {
                        throw translate(groupId, applied.getAsBoolean(), Futures.cause(failure));
                    }
                    return response;
                },
                callbacks);
    }

    private RuntimeException translate(String groupId, boolean applied, Throwable cause) {
        return CoordinatorRefusals.of(cause, groupId, applied, settings.limits())
                .<RuntimeException>map(RequestException::new)
                .orElseGet(() -> new CompletionException(cause));
    }

    @Override
    public void close() {
        ended();
        onClose.run();
    }
}
