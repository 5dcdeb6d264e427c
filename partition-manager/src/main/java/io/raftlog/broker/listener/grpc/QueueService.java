package io.raftlog.broker.listener.grpc;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.READ;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.AcquireReply;
import io.raftlog.broker.api.AcquireRequest;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.ClientQuotas.Direction;
import io.raftlog.broker.api.ClientQuotas.Pacer;
import io.raftlog.broker.api.Endpoint;
import io.raftlog.broker.api.GroupHandler;
import io.raftlog.broker.api.QueueHandler;
import io.raftlog.broker.api.QueueWorker;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.budget.MemoryPool.Lease;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.queue.Acknowledgement;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AcknowledgeRecordsRequest;
import io.raftlog.protocol.v1.AcknowledgeRecordsResponse;
import io.raftlog.protocol.v1.AcquireRecordsRequest;
import io.raftlog.protocol.v1.AcquireRecordsResponse;
import io.raftlog.protocol.v1.AcquiredPartition;
import io.raftlog.protocol.v1.QueuesGrpc;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Binds the {@code Queues} service to its handlers, and declares the permissions of each method.
 *
 * <p>Thread-safe.
 */
final class QueueService {
    private static final int MAX_ACKNOWLEDGEMENTS = 4_000;
    /** How many exports run at a time. Each holds a queue's state in the heap. */
    private static final int EXPORT_QUEUES = 4;

    private static final long MAX_DELAY_MS = Duration.ofDays(365).toMillis();

    private final Api api;
    private final QueueHandler queues;
    private final Endpoint<AcquireRecordsRequest, AcquireReply> acquire;

    private QueueService(Api api, QueueHandler queues) {
        this.api = api;
        this.queues = queues;
        this.acquire = new GrpcEndpoints.Method<>(
                QueuesGrpc.getAcquireRecordsMethod(),
                /* requiresReadyNode= */ true,
                request -> Stream.concat(
                                Stream.of(READ.group(request.getQueue())),
                                request.getPartitionsList().stream()
                                        .map(each -> Protos.partitionId(each.getPartition())
                                                .topicId())
                                        .distinct()
                                        .map(READ::topic))
                        .toList(),
                (caller, request) -> queues.acquire(
                        acquireRequest(caller, request), CallBudget.current().response()),
                (reply, result) -> result.accept(reply.failures().values().stream()
                        .findFirst()
                        .map(Api::label)
                        .orElse(Api.OK)));
    }

    static void bind(GrpcEndpoints endpoints, GroupHandler groups, QueueHandler queues) {
        var service = new QueueService(endpoints.api(), queues);
        endpoints.unary(
                QueuesGrpc.getQueueHeartbeatMethod(),
                request -> Stream.concat(
                                Stream.of(READ.group(request.getQueue())),
                                request.getTopicsList().stream().map(READ::topic))
                        .toList(),
                groups::heartbeat);
        endpoints.bind(
                QueuesGrpc.getAcquireRecordsMethod(),
                caller -> ServerCalls.asyncUnaryCall((request, out) ->
                        service.acquire(caller, request, (ServerCallStreamObserver<AcquireRecordsResponse>) out)));
        endpoints.unary(
                QueuesGrpc.getAcknowledgeRecordsMethod(),
                request -> List.of(
                        READ.group(request.getQueue()),
                        READ.topic(Protos.partitionId(request.getPartition()).topicId())),
                service::acknowledge);
        endpoints.unary(
                QueuesGrpc.getListDeadRecordsMethod(),
                request -> List.of(
                        DESCRIBE.group(request.getQueue()),
                        DESCRIBE.topic(
                                Protos.partitionId(request.getPartition()).topicId())),
                (caller, request) -> queues.dead(
                        request.getQueue(), Protos.partitionId(request.getPartition()), request.getFirstOffset()));
        endpoints.unary(
                QueuesGrpc.getRetryDeadRecordsMethod(),
                request -> List.of(
                        READ.offsetReset(request.getQueue()),
                        READ.topic(Protos.partitionId(request.getPartition()).topicId())),
                (caller, request) -> queues.retryDead(
                        request.getQueue(),
                        Protos.partitionId(request.getPartition()),
                        request.getFirstOffset(),
                        request.getEndOffset()));
        endpoints.bulk(
                QueuesGrpc.getExportQueueMethod(),
                (caller, request) -> Math.floorMod(request.getPartition().hashCode(), EXPORT_QUEUES),
                request -> List.of(
                        DESCRIBE.group(request.getQueue()),
                        DESCRIBE.topic(
                                Protos.partitionId(request.getPartition()).topicId())),
                (caller, request) -> queues.export(request));
        endpoints.bulk(
                QueuesGrpc.getImportQueueMethod(),
                request -> List.of(
                        READ.offsetReset(request.getQueue()),
                        READ.topic(Protos.partitionId(request.getPartition()).topicId())),
                (caller, request) -> queues.copy(request));
    }

    private QueueWorker worker(Caller caller, String queue, ByteString memberId) {
        return new QueueWorker(
                queue,
                Protos.uuid("member_id", memberId) + " " + caller.principal(),
                "",
                QueueWorker.Protocol.SDK,
                api.view(caller));
    }

    private AcquireRequest acquireRequest(Caller caller, AcquireRecordsRequest request) {
        if (request.getMaxRecords() < 0 || request.getMaxWaitMs() < 0) {
            throw RequestException.invalid("max_records and max_wait_ms must not be negative");
        }
        Set<PartitionId> partitions = new LinkedHashSet<>();
        Map<PartitionId, AcquireRecordsRequest.KnownBatch> known = new HashMap<>();
        for (AcquireRecordsRequest.Partition each : request.getPartitionsList()) {
            PartitionId id = Protos.partitionId(each.getPartition());
            partitions.add(id);
            if (each.hasKnown()) {
                known.put(id, each.getKnown());
            }
        }
        return new AcquireRequest(
                worker(caller, request.getQueue(), request.getMemberId()),
                Map.of(),
                List.copyOf(partitions),
                request.getMaxRecords(),
                /* wholeBatches= */ false,
                request.getIdle(),
                api.quotas().maxFetchBytes(caller, Integer.MAX_VALUE),
                Duration.ofMillis(request.getMaxWaitMs()),
                known);
    }

    private void acquire(
            Caller caller, AcquireRecordsRequest request, ServerCallStreamObserver<AcquireRecordsResponse> call) {
        Pacer pacer = CallBudget.current().pacer(Direction.CONSUME);
        Duration delay = pacer.delay(caller);
        if (!delay.isZero()) {
            call.setOnCancelHandler(() -> {});
            CallBudget.current().afterPause(delay, () -> {
                call.onNext(AcquireRecordsResponse.getDefaultInstance());
                call.onCompleted();
            });
            return;
        }
        Lease lease = CallBudget.current().response();
        CompletableFuture<AcquireReply> reply = api.call(acquire, caller, request);
        call.setOnCancelHandler(() -> {
            reply.cancel(false);
            lease.release();
        });
        call.setOnCloseHandler(lease::release);
        reply.whenComplete((acquired, failure) -> {
            if (!call.isCancelled()) {
                if (failure == null && !api.quotas().isEmpty()) {
                    pacer.charge(caller, acquired.bytes());
                }
                call.onNext(
                        failure == null
                                ? response(request.getQueue(), acquired)
                                : AcquireRecordsResponse.newBuilder()
                                        .setError(GrpcEndpoints.error(acquire.name(), failure))
                                        .build());
                call.onCompleted();
            }
        });
    }

    private AcquireRecordsResponse response(String queue, AcquireReply reply) {
        var response = AcquireRecordsResponse.newBuilder()
                .setLockMs(queues.settings(queue).policy().lockMs())
                .setAvailable(reply.available())
                .setWantsIdle(reply.wantsIdle());
        reply.failures()
                .forEach((id, failure) -> response.addPartitionsBuilder()
                        .setPartition(Protos.partitionId(id))
                        .setError(Protos.error(failure)));
        reply.acquired().forEach((id, found) -> {
            AcquiredPartition.Builder partition = response.setAlone(
                            found.acquisition().alone())
                    .addPartitionsBuilder()
                    .setPartition(Protos.partitionId(id))
                    .setBatches(UnsafeByteOperations.unsafeWrap(found.batches()));
            found.acquisition()
                    .deliveries()
                    .forEach(each -> partition
                            .addDeliveriesBuilder()
                            .setFirstOffset(each.first())
                            .setEndOffset(each.end())
                            .setCount(each.count())
                            .setRetries(each.retries()));
        });
        return response.build();
    }

    private CompletableFuture<AcknowledgeRecordsResponse> acknowledge(
            Caller caller, AcknowledgeRecordsRequest request) {
        if (request.getEntriesCount() > MAX_ACKNOWLEDGEMENTS) {
            throw new RequestException(
                    ErrorCode.LIMIT_EXCEEDED,
                    "more than " + MAX_ACKNOWLEDGEMENTS + " acknowledgements in one request",
                    "send fewer at a time");
        }
        return queues.acknowledgeEach(
                        worker(caller, request.getQueue(), request.getMemberId()),
                        Protos.partitionId(request.getPartition()),
                        request.getEntriesList().stream()
                                .map(QueueService::acknowledgement)
                                .toList())
                .thenApply(refused -> AcknowledgeRecordsResponse.newBuilder()
                        .addAllRefused(refused)
                        .build());
    }

    private static Acknowledgement acknowledgement(AcknowledgeRecordsRequest.Entry entry) {
        Acknowledgement.Type type = switch (entry.getType()) {
            case TYPE_ACCEPT -> Acknowledgement.Type.ACCEPT;
            case TYPE_RELEASE -> Acknowledgement.Type.RELEASE;
            case TYPE_REJECT -> Acknowledgement.Type.REJECT;
            case TYPE_RENEW -> Acknowledgement.Type.RENEW;
            case TYPE_UNSPECIFIED, UNRECOGNIZED -> throw RequestException.invalid("an acknowledgement has no type");
        };
        return new Acknowledgement(
                entry.getOffset(),
                entry.getOffset() + 1,
                type,
                entry.getCount(),
                Math.min(MAX_DELAY_MS, entry.getDelayMs()));
    }
}
