package io.raftlog.broker.api;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.config.QueueSettings;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.budget.MemoryPool;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.common.Futures;
import io.raftlog.metadata.Commands;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.Isolation;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.QueueBatches;
import io.raftlog.partition.QueueLeader;
import io.raftlog.partition.QueueLeader.Acquired;
import io.raftlog.partition.queue.Acknowledgement;
import io.raftlog.partition.queue.Demand;
import io.raftlog.partition.queue.QueueCopy;
import io.raftlog.partition.queue.QueuePolicy;
import io.raftlog.partition.queue.QueueRefusedException;
import io.raftlog.partition.v1.QueueChange;
import io.raftlog.peer.v1.QueueCall;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.v1.ExportQueueRequest;
import io.raftlog.protocol.v1.ExportQueueResponse;
import io.raftlog.protocol.v1.ImportQueueRequest;
import io.raftlog.protocol.v1.ImportQueueResponse;
import io.raftlog.protocol.v1.ListDeadRecordsResponse;
import io.raftlog.protocol.v1.QueueStart;
import io.raftlog.protocol.v1.QueueStatus;
import io.raftlog.protocol.v1.RetryDeadRecordsResponse;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Handles the requests to the queues of the partitions that this node leads, for both protocols. Followers never serve them.
 * Futures fail with {@link RequestException}.
 *
 * <p>Thread-safe. Work runs on the executor, because a partition's queues may be waiting for the disk.
 */
public final class QueueHandler {
    /** The limit on the batches of one response, which is held in memory until its deliveries are committed. */
    private static final int MAX_BYTES = 1 << 20;

    private final MemberReservations reservations;
    private final Routing routing;
    private final GroupSettings settings;
    private final MemoryPool memory;
    private final RequestTimer timer;
    private final InstantSource clock;
    private final Executor executor;
    private final NodeMeter meter;

    /**
     * @param memory limits the memory for records that were read and are not sent yet
     * @param clock the cluster time
     */
    public QueueHandler(
            MemberReservations reservations,
            Routing routing,
            GroupSettings settings,
            MemoryPool memory,
            RequestTimer timer,
            InstantSource clock,
            Executor executor,
            NodeMeter meter) {
        this.reservations = reservations;
        this.routing = routing;
        this.settings = settings;
        this.memory = memory;
        this.timer = timer;
        this.clock = clock;
        this.executor = executor;
        this.meter = meter;
    }

    public QueueSettings settings(String queue) {
        return settings.queue(routing.image().groupConfigs().of(queue));
    }

    /** Like {@link #acquire(AcquireRequest, Lease)}, for a listener that accounts for a response once it has it. */
    public CompletableFuture<AcquireReply> acquire(AcquireRequest request) {
        Lease lease = memory.lease(this);
        CompletableFuture<AcquireReply> reply = acquire(request, lease);
        reply.whenComplete((done, failure) -> lease.release());
        return reply;
    }

    /**
     * Applies acknowledgements, and waits for records. Cancel the future if the client disconnects.
     *
     * @param lease is charged for the records; the caller releases it
     */
    public CompletableFuture<AcquireReply> acquire(AcquireRequest request, Lease lease) {
        if (request.partitions().size() > FetchHandler.MAX_TARGETS) {
            throw new RequestException(
                    ErrorCode.LIMIT_EXCEEDED,
                    "a request for more than " + FetchHandler.MAX_TARGETS + " partitions",
                    "subscribe to fewer topics");
        }
        Duration maxWait = Collections.min(List.of(request.maxWait(), FetchHandler.MAX_WAIT));
        CompletableFuture<AcquireReply> reply = new PendingAcquire(
                        this,
                        reservations,
                        request,
                        Math.min(request.maxBytes(), MAX_BYTES),
                        lease,
                        timer,
                        clock,
                        executor)
                .start(timer, maxWait, /* rechecks= */ true);
        reply.thenAccept(done -> done.acquired()
                .forEach((id, found) -> meter.fetched(id, found.batches().remaining())));
        return reply;
    }

    /** Each request begins at a random partition, so that none starves. */
    List<PartitionId> rotated(List<PartitionId> partitions) {
        List<PartitionId> rotated = new ArrayList<>(partitions);
        Collections.rotate(rotated, ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE));
        return rotated;
    }

    Acquired acquire(
            PartitionId id,
            QueueWorker worker,
            Demand demand,
            QueueSettings settings,
            QueueBatches.Response response,
            long nowMs) {
        Isolation isolation = worker.protocol() == QueueWorker.Protocol.SDK || settings.readCommitted()
                ? Isolation.READ_COMMITTED
                : Isolation.READ_UNCOMMITTED;
        try {
            return leader(id).acquire(worker.queue(), demand, settings.policy(), isolation, response, nowMs);
        } catch (QueueRefusedException e) {
            throw routing.failure(id, e.refusal());
        } catch (UncheckedIOException e) {
            throw routing.unreadable(id, e);
        }
    }

    /** Applies all acknowledgements or none, and completes when they are on disk on a majority. */
    public CompletableFuture<Void> acknowledge(QueueWorker worker, PartitionId id, List<Acknowledgement> all) {
        return onExecutor(() -> {
            CompletableFuture<Void> committed = enqueue(worker, id, all);
            flush(id);
            return committed;
        });
    }

    /** Like {@link #acknowledge}, but each stands alone. Completes with the indexes of those that the worker does not hold. */
    public CompletableFuture<List<Integer>> acknowledgeEach(
            QueueWorker worker, PartitionId id, List<Acknowledgement> all) {
        return onExecutor(() -> atLeader(id, leader -> {
            QueuePolicy policy = settings(worker.queue()).policy();
            long nowMs = clock.millis();
            List<Integer> refused = new ArrayList<>();
            List<CompletableFuture<Void>> commits = new ArrayList<>();
            try {
                for (int i = 0; i < all.size(); i++) {
                    try {
                        commits.add(leader.acknowledge(
                                worker.queue(), worker.holder(), all.subList(i, i + 1), policy, nowMs));
                    } catch (QueueRefusedException e) {
                        ErrorCode code = e.refusal().code();
                        if (code != ErrorCode.RECORD_NOT_ACQUIRED && code != ErrorCode.INVALID_REQUEST) {
                            return CompletableFuture.failedFuture(commits.isEmpty() ? e : inDoubt(e));
                        }
                        refused.add(i);
                    }
                }
            } finally {
                leader.flush();
            }
            return Futures.all(commits).thenApply(committed -> refused);
        }));
    }

    private static QueueRefusedException inDoubt(QueueRefusedException cause) {
        return new QueueRefusedException(
                ErrorCode.LEADERSHIP_LOST, cause.refusal().message(), "");
    }

    /** The caller must {@link #flush}. */
    CompletableFuture<Void> enqueue(QueueWorker worker, PartitionId id, List<Acknowledgement> all) {
        QueuePolicy policy = settings(worker.queue()).policy();
        return atLeader(id, leader -> leader.acknowledge(worker.queue(), worker.holder(), all, policy, clock.millis()));
    }

    void flush(PartitionId id) {
        routing.find(id).flatMap(LocalPartition::queues).ifPresent(QueueLeader::flush);
    }

    /** Releases the records of a worker that is gone. A failure is ignored, because the locks expire then. */
    public CompletableFuture<?> release(QueueWorker worker, Collection<PartitionId> partitions) {
        QueuePolicy policy = settings(worker.queue()).policy();
        return onExecutor(() -> {
            List<CompletableFuture<Boolean>> releases = partitions.stream()
                    .map(id -> atLeader(
                                    id,
                                    leader -> leader.release(worker.queue(), worker.holder(), policy, clock.millis()))
                            .handle((released, failure) -> true))
                    .toList();
            reservations.cancelIfIdle(worker.key(), clock.millis());
            return Futures.all(releases);
        });
    }

    /** Lists a page of the dead records from this offset on. */
    public CompletableFuture<ListDeadRecordsResponse> dead(String queue, PartitionId id, long first) {
        QueuePolicy policy = settings(queue).policy();
        return routing.withReplica(
                id, replica -> atLeader(id, leader -> leader.dead(queue, first, policy, clock.millis())));
    }

    /** Retries a page of the dead records from {@code first}, inclusive, to {@code end}, exclusive. */
    public CompletableFuture<RetryDeadRecordsResponse> retryDead(String queue, PartitionId id, long first, long end) {
        QueuePolicy policy = settings(queue).policy();
        return routing.withReplica(
                id, replica -> atLeader(id, leader -> leader.retryDead(queue, first, end, policy, clock.millis())));
    }

    public CompletableFuture<ExportQueueResponse> export(ExportQueueRequest request) {
        PartitionId id = Protos.partitionId(request.getPartition());
        QueuePolicy policy = settings(request.getQueue()).policy();
        return routing.withReplica(
                        id,
                        replica -> atLeader(id, leader -> leader.export(request.getQueue(), policy, clock.millis())))
                .thenApplyAsync(
                        state -> ByteString.copyFrom(Hashing.sha256()
                                                .hashBytes(state.asReadOnlyByteBuffer())
                                                .asBytes())
                                        .equals(request.getKnownHash())
                                ? ExportQueueResponse.getDefaultInstance()
                                : ExportQueueResponse.newBuilder()
                                        .setState(state)
                                        .build(),
                        executor);
    }

    /** See {@link QueueLeader#copy}. */
    public CompletableFuture<ImportQueueResponse> copy(ImportQueueRequest request) {
        PartitionId id = Protos.partitionId(request.getPartition());
        RequestException.throwIfPresent(
                Commands.checkLevel(QueueLeader.PACKED_LEVEL, routing.image().level()));
        return onExecutor(() -> {
                    QueueCopy source;
                    try {
                        source = new QueueCopy(request.getState());
                    } catch (IllegalArgumentException e) {
                        throw RequestException.invalid(String.valueOf(e.getMessage()));
                    }
                    return routing.withReplica(
                            id,
                            replica -> atLeader(
                                    id, leader -> leader.copy(request.getQueue(), source, request.getFirstOffset())));
                })
                .thenApply(next -> {
                    var response = ImportQueueResponse.newBuilder();
                    next.ifPresent(response::setNextOffset);
                    return response.build();
                });
    }

    /** Serves a call of the coordinator. Only the result of DESCRIBE has content. */
    CompletableFuture<QueueStatus> serve(PartitionId id, QueueCall call) {
        return onExecutor(() -> routing.withReplica(
                id, replica -> routing.read(id, () -> translated(id, serve(replica, leader(id), call)), executor)));
    }

    private CompletableFuture<QueueStatus> serve(LocalPartition replica, QueueLeader leader, QueueCall call) {
        try {
            return start(replica, leader, call);
        } catch (QueueRefusedException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private CompletableFuture<QueueStatus> start(LocalPartition replica, QueueLeader leader, QueueCall call) {
        String queue = call.getQueue();
        RequestException.throwIfPresent(Names.checkId("queue", queue));
        CompletableFuture<?> changed;
        switch (call.getAction()) {
            case DESCRIBE -> {
                QueuePolicy policy = settings(queue).policy();
                long nowMs = clock.millis();
                long dueOffset =
                        policy.delayMs() == 0 ? Long.MAX_VALUE : offsetAt(replica, nowMs - policy.delayMs() + 1);
                return leader.status(queue, policy, dueOffset, nowMs)
                        .thenApply(status -> describe(replica, status, nowMs));
            }
            case CREATE -> changed = leader.create(queue, call.getVersion(), start(replica, call), /* fences= */ true);
            case RESTORE ->
                changed = leader.create(queue, call.getVersion(), start(replica, call), /* fences= */ false);
            case RESET -> changed = leader.reset(queue, call.getVersion(), start(replica, call));
            case DELETE -> changed = leader.delete(queue, call.getVersion());
            default -> throw RequestException.invalid("this node does not know this kind of call");
        }
        return changed.thenApply(done -> QueueStatus.getDefaultInstance());
    }

    private static QueueStatus describe(LocalPartition replica, QueueStatus status, long nowMs) {
        QueueStatus.Builder described = status.toBuilder().setLeaderEpoch(replica.leadingEpoch());
        if (status.getOldestOffset() < status.getEndOffset()) {
            described.getCountsBuilder().setRetentionPercent(replica.retentionPercent(status.getOldestOffset(), nowMs));
        }
        return described.build();
    }

    private static QueueChange.Reset start(LocalPartition replica, QueueCall call) {
        replica.requireLogStart();
        QueueStart start = call.getStart();
        long offset = switch (start.getPositionCase()) {
            case LATEST -> replica.lastStableOffset();
            case TIMESTAMP -> offsetAt(replica, start.getTimestamp());
            case OFFSET -> start.getOffset();
            case POSITION_NOT_SET -> 0;
        };
        return QueueChange.Reset.newBuilder()
                .setOffset(offset)
                .setOwner(call.getOwner())
                .setCopied(call.getCopied())
                .build();
    }

    private static long offsetAt(LocalPartition replica, long timestampMs) {
        long end = replica.lastStableOffset();
        return replica.offsetForTime(Math.max(0, timestampMs))
                .map(found -> Math.min(end, found.offset()))
                .orElse(end);
    }

    private QueueLeader leader(PartitionId id) {
        return routing.find(id).flatMap(LocalPartition::queues).orElseThrow(() -> routing.notLeader(id));
    }

    private <T> CompletableFuture<T> atLeader(PartitionId id, Function<QueueLeader, CompletableFuture<T>> action) {
        return translated(
                id,
                CompletableFuture.completedFuture(id).thenApply(this::leader).thenCompose(action));
    }

    <T> CompletableFuture<T> translated(PartitionId id, CompletableFuture<T> result) {
        return result.exceptionallyCompose(failure -> Futures.cause(failure) instanceof QueueRefusedException refused
                ? routing.failure(id, refused.refusal()).toFuture()
                : CompletableFuture.failedFuture(failure));
    }

    private <T> CompletableFuture<T> onExecutor(Supplier<CompletableFuture<T>> work) {
        return CompletableFuture.supplyAsync(work, executor).thenCompose(Function.identity());
    }
}
