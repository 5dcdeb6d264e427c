package io.raftlog.broker.listener.grpc;

import static io.raftlog.broker.access.Permission.Operation.ALTER;
import static io.raftlog.broker.access.Permission.Operation.DELETE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.READ;
import static io.raftlog.broker.access.Permission.Operation.WRITE;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.access.Permission.Resource;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.CallerView;
import io.raftlog.broker.api.ClientQuotas.Direction;
import io.raftlog.broker.api.ClientQuotas.Pacer;
import io.raftlog.broker.api.Endpoint;
import io.raftlog.broker.api.FetchReply;
import io.raftlog.broker.api.FetchRequest.Rack;
import io.raftlog.broker.api.FetchRequest.Target;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.api.ProduceRound;
import io.raftlog.broker.api.TransactionHandler;
import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.metadata.InternalState;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult.Appended;
import io.raftlog.partition.Isolation;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.AppendCopiesRequest;
import io.raftlog.protocol.v1.AppendCopiesResponse;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchResponse;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.InitProducerResponse;
import io.raftlog.protocol.v1.ListOffsetsPartition;
import io.raftlog.protocol.v1.ListOffsetsRequest;
import io.raftlog.protocol.v1.ListOffsetsResponse;
import io.raftlog.protocol.v1.ListedOffset;
import io.raftlog.protocol.v1.ProduceRequest;
import io.raftlog.protocol.v1.ProduceResponse;
import io.raftlog.protocol.v1.TrimPartitionResponse;
import io.raftlog.protocol.v1.TruncateCopyResponse;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Binds the gRPC service that produces and fetches records.
 *
 * <p>Thread-safe.
 */
final class BrokerService {
    /**
     * How many times a request may name the same partition. Each repetition costs a read of the log, and in an offset
     * query also a wait for a quorum.
     */
    private static final int MAX_REPETITIONS = 8;

    private final Api api;
    private final Handlers handlers;
    private final Endpoint<ProduceRequest, List<CompletableFuture<Appended>>> produce;
    private final Endpoint<FetchRequest, FetchReply<ByteBuffer>> fetch;

    private BrokerService(Api api, Handlers handlers) {
        this.api = api;
        this.handlers = handlers;
        this.produce = new GrpcEndpoints.Method<>(
                BrokerGrpc.getProduceMethod(),
                /* requiresReadyNode= */ true,
                this::permissions,
                (caller, request) -> CompletableFuture.completedFuture(handlers.produce()
                        .append(
                                Protos.partitionId(request.getPartition()),
                                api.authorizer().owner(caller),
                                request.getTransactionalId(),
                                buffers(request.getBatchesList()))),
                (batches, result) -> batches.forEach(batch -> batch.whenComplete(
                        (appended, failure) -> result.accept(failure == null ? Api.OK : Api.label(failure)))));
        this.fetch = new GrpcEndpoints.Method<>(
                BrokerGrpc.getFetchMethod(),
                /* requiresReadyNode= */ true,
                request -> READ.topics(
                        request.getPartitionsList(), entry -> new Resource.TopicId(topicId(entry.getPartition()))),
                (caller, request) -> handlers.fetch()
                        .read(
                                fetchRequest(caller, request),
                                CallBudget.current().response()),
                (reply, result) -> result.accept(reply.partitions().stream()
                        .flatMap(fetched -> fetched.failure().stream())
                        .findFirst()
                        .map(Api::label)
                        .orElse(Api.OK)));
    }

    /** @param maxBytesPerStream a produce stream is not read while it has more unacknowledged bytes than this */
    static void bind(GrpcEndpoints endpoints, Handlers handlers, int maxBytesPerStream) {
        var service = new BrokerService(endpoints.api(), handlers);
        endpoints.bind(
                BrokerGrpc.getProduceMethod(),
                caller -> ServerCalls.asyncBidiStreamingCall(out -> new ProduceStreamHandler(
                                service.api,
                                service.produce,
                                caller,
                                (ServerCallStreamObserver<ProduceResponse>) out,
                                maxBytesPerStream)
                        .open()));
        endpoints.bind(
                BrokerGrpc.getFetchMethod(),
                caller -> ServerCalls.asyncUnaryCall((request, out) ->
                        service.fetch(caller, request, (ServerCallStreamObserver<FetchResponse>) out)));
        endpoints.unary(BrokerGrpc.getAppendCopiesMethod(), BrokerService::copyPermissions, service::appendCopies);
        endpoints.unary(
                BrokerGrpc.getTruncateCopyMethod(),
                request -> onCopy(
                        request.getSource(),
                        ALTER.topic(topicId(request.getPartition())),
                        DELETE.records(new Resource.TopicId(topicId(request.getPartition())))),
                (caller, request) -> handlers.produce()
                        .truncate(request)
                        .thenApply(offset -> TruncateCopyResponse.newBuilder()
                                .setOffset(offset)
                                .build()));
        endpoints.unary(
                BrokerGrpc.getListOffsetsMethod(),
                /* requiresReadyNode= */ true,
                request -> DESCRIBE.topics(
                        request.getPartitionsList(), entry -> new Resource.TopicId(topicId(entry.getPartition()))),
                (caller, request) -> service.listOffsets(request, service.api.view(caller))
                        .thenApply(offsets -> ListOffsetsResponse.newBuilder()
                                .addAllPartitions(offsets)
                                .build()),
                BrokerService::errorResponse);
        endpoints.unary(
                BrokerGrpc.getTrimPartitionMethod(),
                request -> List.of(DELETE.records(new Resource.TopicId(topicId(request.getPartition())))),
                (caller, request) -> handlers.replicas()
                        .trim(Protos.partitionId(request.getPartition()), request.getBeforeOffset())
                        .thenApply(logStart -> TrimPartitionResponse.newBuilder()
                                .setLogStartOffset(logStart)
                                .build()));
        endpoints.unary(
                BrokerGrpc.getInitProducerMethod(),
                request -> List.of(WRITE.anyTopic()),
                (caller, request) -> handlers.produce()
                        .initProducer(caller)
                        .thenApply(id -> InitProducerResponse.newBuilder()
                                .setProducerId(id)
                                .build()));
    }

    private List<Permission> permissions(ProduceRequest request) {
        Permission topic = WRITE.topic(topicId(request.getPartition()));
        return request.getTransactionalId().isEmpty()
                ? withOwners(request.getBatchesList(), topic)
                : withOwners(
                        request.getBatchesList(), topic, TransactionHandler.permission(request.getTransactionalId()));
    }

    /** Copies bypass the topic's limits, so they need ALTER as well as WRITE. */
    private static List<Permission> copyPermissions(AppendCopiesRequest request) {
        UUID topic = topicId(request.getPartition());
        return request.getLogStartOffset() > 0
                ? onCopy(
                        request.getSource(),
                        WRITE.topic(topic),
                        ALTER.topic(topic),
                        DELETE.records(new Resource.TopicId(topic)))
                : onCopy(request.getSource(), WRITE.topic(topic), ALTER.topic(topic));
    }

    /** Only a mirror may change a mirrored topic: a partition that differs from its source holds back the moments of all topics. */
    private static List<Permission> onCopy(String source, Permission... onTopic) {
        List<Permission> permissions = new ArrayList<>(List.of(onTopic));
        if (!InternalState.isRestoreMark(source)) {
            permissions.add(WRITE.topic(InternalState.MIRROR_TOPIC));
        }
        return permissions;
    }

    /**
     * Adds the permission on each transactional id that owns the producer id of a batch outside a transaction. Anybody
     * can guess a producer id, and such a batch could fence its producer. For a transactional batch, the transaction gate
     * requires that the owner is the request's own id.
     */
    private List<Permission> withOwners(List<ByteString> batches, Permission... others) {
        List<Permission> permissions = new ArrayList<>(List.of(others));
        for (ByteString bytes : batches) {
            RecordBatch batch = ProduceRound.headerOrNull(ByteStrings.arrayBacked(bytes));
            if (batch != null && !batch.isTransactional()) {
                handlers.metadata()
                        .transactionalIdOf(batch.producerId())
                        .map(TransactionHandler::permission)
                        .ifPresent(permissions::add);
            }
        }
        return permissions;
    }

    private static UUID topicId(io.raftlog.protocol.v1.PartitionId partition) {
        return Protos.uuid("topic_id", partition.getTopicId());
    }

    private static List<ByteBuffer> buffers(List<ByteString> batches) {
        return batches.stream().map(ByteStrings::arrayBacked).toList();
    }

    private CompletableFuture<AppendCopiesResponse> appendCopies(Caller caller, AppendCopiesRequest request) {
        Pacer pacer = CallBudget.current().pacer(Direction.PRODUCE);
        Duration delay = pacer.delay(caller);
        if (!delay.isZero()) {
            var refused = new CompletableFuture<AppendCopiesResponse>();
            var failure = new RequestException(
                    ErrorCode.BUSY,
                    "the caller has used up its producer_byte_rate",
                    "see the quotas:  raftlog quota list");
            CallBudget.current().afterPause(delay, () -> refused.completeExceptionally(failure));
            return refused;
        }
        pacer.charge(caller, request.getSerializedSize());
        return handlers.produce()
                .copy(
                        Protos.partitionId(request.getPartition()),
                        request.getSource(),
                        buffers(request.getBatchesList()),
                        request.getLogStartOffset())
                .thenCompose(appended -> request.hasCompactionLimit()
                        ? handlers.produce()
                                .limitCompaction(
                                        Protos.partitionId(request.getPartition()),
                                        request.getSource(),
                                        request.getCompactionLimit())
                        : CompletableFuture.completedFuture(null))
                .thenApply(appended -> AppendCopiesResponse.getDefaultInstance());
    }

    private void fetch(Caller caller, FetchRequest request, ServerCallStreamObserver<FetchResponse> call) {
        Pacer pacer = CallBudget.current().pacer(Direction.CONSUME);
        Duration delay = pacer.delay(caller);
        if (!delay.isZero()) {
            // A pause can outlast the call's deadline. So the client gets an empty response, and fetches again.
            call.setOnCancelHandler(() -> {});
            CallBudget.current().afterPause(delay, () -> {
                call.onNext(FetchResponse.getDefaultInstance());
                call.onCompleted();
            });
            return;
        }
        CompletableFuture<FetchReply<ByteBuffer>> reply = api.call(fetch, caller, request);
        call.setOnCancelHandler(() -> {
            reply.cancel(false);
            reply.thenAccept(FetchReply::close);
        });
        call.setOnCloseHandler(() -> reply.thenAccept(FetchReply::close));
        reply.whenComplete((fetched, failure) -> {
            if (!call.isCancelled()) {
                if (failure == null && !api.quotas().isEmpty()) {
                    pacer.charge(
                            caller,
                            fetched.partitions().stream()
                                    .mapToLong(each -> each.batches().remaining())
                                    .sum());
                }
                call.onNext(
                        failure == null
                                ? fetchResponse(fetched)
                                : errorResponse(request, GrpcEndpoints.error(fetch.name(), failure)));
                call.onCompleted();
            }
        });
    }

    private io.raftlog.broker.api.FetchRequest fetchRequest(Caller caller, FetchRequest request) {
        // The SDK falls back to the leader by itself if it has no address for a node.
        Optional<Rack> rack = Rack.of(request.getRack(), nodeId -> true);
        List<Target> targets = request.getPartitionsList().stream()
                .map(entry -> new Target(
                        Protos.partitionId(entry.getPartition()),
                        entry.getOffset(),
                        entry.getMaxBytes(),
                        entry.getLeaderEpoch(),
                        entry.getLeaderOnly() ? Optional.empty() : rack))
                .toList();
        if (targets.size() > MAX_REPETITIONS) {
            limitRepetitions(targets.stream().map(Target::partition));
        }
        return new io.raftlog.broker.api.FetchRequest(
                Duration.ofMillis(request.getMaxWaitMs()),
                api.quotas().maxFetchBytes(caller, request.getMinBytes()),
                api.quotas().maxFetchBytes(caller, request.getMaxBytes()),
                targets,
                Isolation.READ_COMMITTED,
                api.view(caller));
    }

    private static void limitRepetitions(Stream<PartitionId> partitions) {
        if (partitions.collect(Collectors.groupingBy(id -> id, Collectors.counting())).values().stream()
                .anyMatch(count -> count > MAX_REPETITIONS)) {
            throw RequestException.invalid("a request names a partition at most " + MAX_REPETITIONS + " times");
        }
    }

    private static FetchResponse fetchResponse(FetchReply<ByteBuffer> reply) {
        FetchResponse.Builder response = FetchResponse.newBuilder();
        for (FetchReply.Fetched<ByteBuffer> fetched : reply.partitions()) {
            FetchedPartition.Builder partition = FetchedPartition.newBuilder()
                    .setPartition(Protos.partitionId(fetched.partition()))
                    .setHighWatermark(fetched.highWatermark())
                    .setLogStartOffset(fetched.logStartOffset())
                    .setLeaderEpoch(fetched.leaderEpoch())
                    .setPreferredReadReplica(fetched.preferredReadReplica())
                    // The buffer no longer changes, so it need not be copied.
                    .setBatches(UnsafeByteOperations.unsafeWrap(fetched.batches()));
            fetched.failure().ifPresent(failure -> partition.setError(Protos.error(failure)));
            response.addPartitions(partition);
        }
        return response.build();
    }

    private static FetchResponse errorResponse(FetchRequest request, Error error) {
        FetchResponse.Builder response = FetchResponse.newBuilder();
        request.getPartitionsList()
                .forEach(entry -> response.addPartitionsBuilder()
                        .setPartition(entry.getPartition())
                        .setError(error));
        return response.build();
    }

    private static ListOffsetsResponse errorResponse(ListOffsetsRequest request, Error error) {
        ListOffsetsResponse.Builder response = ListOffsetsResponse.newBuilder();
        request.getPartitionsList()
                .forEach(entry -> response.addPartitionsBuilder()
                        .setPartition(entry.getPartition())
                        .setError(error));
        return response.build();
    }

    private CompletableFuture<List<ListedOffset>> listOffsets(ListOffsetsRequest request, CallerView view) {
        limitRepetitions(request.getPartitionsList().stream().map(entry -> Protos.partitionId(entry.getPartition())));
        return Futures.all(request.getPartitionsList().stream()
                .map(entry -> listOffset(entry, view))
                .toList());
    }

    private CompletableFuture<ListedOffset> listOffset(ListOffsetsPartition entry, CallerView view) {
        ListedOffset.Builder listed = ListedOffset.newBuilder().setPartition(entry.getPartition());
        Optional<Refusal> denial = view.refusal(DESCRIBE.topic(topicId(entry.getPartition())));
        if (denial.isPresent()) {
            return CompletableFuture.completedFuture(
                    listed.setError(Protos.error(denial.get())).build());
        }
        OffsetPosition position = switch (entry.getPositionCase()) {
            case EARLIEST -> new OffsetPosition.Earliest();
            case LATEST -> new OffsetPosition.LastStable();
            case HIGH_WATERMARK -> new OffsetPosition.Latest();
            case TIMESTAMP -> new OffsetPosition.AtTime(entry.getTimestamp());
            case POSITION_NOT_SET ->
                throw RequestException.invalid("a position is missing: earliest, latest or timestamp");
        };
        PartitionId id = Protos.partitionId(entry.getPartition());
        boolean withTransactions = entry.hasHighWatermark() && view.allows(READ.topic(id.topicId()));
        return handlers.listOffsets()
                .handle(id, position)
                .thenApply(found -> listed.setOffset(found.offset())
                        .putAllOpenTransactions(
                                withTransactions ? handlers.listOffsets().openTransactions(id) : Map.of())
                        .setTimestamp(found.timestamp())
                        .build())
                .exceptionally(failure -> listed.setError(Protos.error(RequestException.unwrap(failure)))
                        .build());
    }
}
