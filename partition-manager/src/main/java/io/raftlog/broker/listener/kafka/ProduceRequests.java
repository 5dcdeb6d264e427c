package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.api.Caller;
import io.raftlog.broker.cluster.liveness.LeaderAndEpoch;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.UnsupportedCompressionTypeException;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.ProduceResponseData.NodeEndpoint;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ProduceRequest;
import org.jspecify.annotations.Nullable;

/**
 * Handles Produce. Batches are acknowledged only once they are on disk on a quorum, regardless of {@code acks}. A
 * request with {@code acks=0} gets no response.
 *
 * <p>Thread-safe. The batches of one connection enter their partition in request order.
 */
final class ProduceRequests {
    /** From this version on, an error includes the current leader and its address (KIP-951). */
    private static final short HAS_CURRENT_LEADER = 10;

    private static final short HAS_MESSAGE = 8;
    private static final short HAS_ABORTABLE = 11;
    /** From this version on the leader adds its partition to the producer's transaction (KIP-890). */
    private static final short LEADER_ENLISTS = 12;

    private static final short HAS_TOPIC_ID = 13;
    private static final Set<Short> VALID_ACKS = Set.of((short) -1, (short) 0, (short) 1);

    /** Errors that occur before a transactional batch reaches the log. Kafka sends no log start offset with them. */
    private static final Set<ErrorCode> TRANSACTION_ERRORS = Set.of(
            ErrorCode.WRONG_TRANSACTIONAL_ID,
            ErrorCode.STALE_PRODUCER_EPOCH,
            ErrorCode.INVALID_TRANSACTION_STATE,
            ErrorCode.TRANSACTION_ENDING);

    private final KafkaBackend backend;

    ProduceRequests(KafkaBackend backend) {
        this.backend = backend;
    }

    void serveIn(KafkaApis apis) {
        apis.register(ApiKeys.PRODUCE, Round::new);
    }

    private record Append(ByteBuffer batch, CompletableFuture<AppendResult.Appended> result) {}

    /**
     * The requests that a connection starts together. All their batches for a partition are appended at once, so that
     * they can share one entry of the Raft log.
     */
    private final class Round extends KafkaEndpoint {
        private final Map<PartitionId, List<Append>> appends = new LinkedHashMap<>();
        private final List<KafkaRequest> admitted = new ArrayList<>();

        Round() {
            super(ApiKeys.PRODUCE);
        }

        @Override
        public CompletableFuture<Reply> handle(Caller caller, KafkaRequest request) {
            admitted.add(request);
            return produce((ProduceRequest) request.body(), appends, request.order());
        }

        /**
         * Refuses the batches via the connection's {@link AppendOrder}, so that later batches cannot overtake them if
         * the node becomes ready in the meantime.
         */
        @Override
        CompletableFuture<Reply> notReady(KafkaRequest request, Refusal refusal) {
            Map<PartitionId, List<Append>> refused = new LinkedHashMap<>();
            CompletableFuture<Reply> reply = produce((ProduceRequest) request.body(), refused, request.order());
            refused.forEach((id, batches) -> forward(
                    backend.handlers().produce().refuse(id, buffers(batches), request.order(), refusal), batches));
            return reply;
        }

        @Override
        void flush() {
            appends.forEach((id, batches) -> append(id, batches, admitted.get(0)));
            admitted.forEach(request -> enlist((ProduceRequest) request.body()));
        }
    }

    /**
     * Adds the request's partitions to its transaction, or verifies that the producer has added them. The request's
     * batches are already waiting for the result.
     */
    private void enlist(ProduceRequest request) {
        String transactionalId = request.transactionalId();
        if (transactionalId == null) {
            return;
        }
        Set<PartitionId> partitions = new HashSet<>();
        RecordBatch batch = null;
        for (TopicProduceData topic : request.data().topicData()) {
            for (PartitionProduceData partition : topic.partitionData()) {
                backend.partition(topic.name(), topic.topicId(), partition.index())
                        .ifPresent(partitions::add);
                // All batches of a request belong to one producer.
                batch = batch == null ? parseOrNull(batch(partition)) : batch;
            }
        }
        if (batch != null && request.version() >= LEADER_ENLISTS) {
            backend.transactionalProduce().enlist(transactionalId, batch, partitions);
        } else if (batch != null) {
            backend.transactionalProduce().verify(transactionalId, batch, partitions);
        }
    }

    private static boolean isTransactional(ByteBuffer bytes) {
        RecordBatch batch = parseOrNull(bytes);
        return batch != null && batch.isTransactional();
    }

    private static @Nullable RecordBatch parseOrNull(ByteBuffer batch) {
        try {
            return RecordBatch.of(batch);
        } catch (CorruptBatchException e) {
            return null;
        }
    }

    /**
     * The partition's record bytes, which must be exactly one batch to pass validation; empty if the client sent none.
     */
    private static ByteBuffer batch(PartitionProduceData partition) {
        return partition.records() instanceof MemoryRecords records
                ? records.buffer().slice()
                : ByteBuffer.allocate(0);
    }

    /** @param first the first request of the round, whose requests all have the same transactional id */
    private void append(PartitionId id, List<Append> appends, KafkaRequest first) {
        String transactionalId = Objects.requireNonNullElse(((ProduceRequest) first.body()).transactionalId(), "");
        try {
            forward(backend.handlers().produce().append(id, transactionalId, buffers(appends), first.order()), appends);
        } catch (RuntimeException e) {
            appends.forEach(append -> append.result().completeExceptionally(e));
        }
    }

    private static List<ByteBuffer> buffers(List<Append> appends) {
        return appends.stream().map(Append::batch).toList();
    }

    private static void forward(List<CompletableFuture<AppendResult.Appended>> results, List<Append> appends) {
        for (int i = 0; i < appends.size(); i++) {
            CompletableFuture<AppendResult.Appended> target = appends.get(i).result();
            results.get(i).whenComplete((appended, failure) -> {
                if (failure == null) {
                    target.complete(appended);
                } else {
                    target.completeExceptionally(failure);
                }
            });
        }
    }

    private CompletableFuture<Reply> produce(
            ProduceRequest request, Map<PartitionId, List<Append>> appends, AppendOrder order) {
        Map<Comparable<?>, TopicProduceResponse> byTopic = new LinkedHashMap<>();
        Predicate<PartitionId> isKept = Duplicates.limiter(Duplicates.MAX_REPEATED_PARTITIONS);
        List<CompletableFuture<?>> results = new ArrayList<>();
        // The handler would refuse only the transactional batches. Kafka refuses the whole request.
        boolean lacksTransactionalId = request.transactionalId() == null
                && request.data().topicData().stream()
                        .flatMap(topic -> topic.partitionData().stream())
                        .anyMatch(partition -> isTransactional(batch(partition)));
        for (TopicProduceData topic : request.data().topicData()) {
            for (PartitionProduceData partition : topic.partitionData()) {
                var response = new PartitionProduceResponse()
                        .setIndex(partition.index())
                        .setBaseOffset(-1);
                byTopic.computeIfAbsent(
                                topic.name().isEmpty() ? topic.topicId() : topic.name(),
                                none -> new TopicProduceResponse()
                                        .setName(topic.name())
                                        .setTopicId(topic.topicId()))
                        .partitionResponses()
                        .add(response);
                if (lacksTransactionalId) {
                    response.setErrorCode(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED.code());
                } else {
                    results.add(collect(topic, partition, request, response, isKept, appends));
                }
            }
        }
        List<TopicProduceResponse> topics = List.copyOf(byTopic.values());
        return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .thenApply(done -> request.acks() == 0
                        ? withoutResponse(topics)
                        : new Reply(response(topics), false, () -> refusalsSent(topics, order)));
    }

    private void refusalsSent(List<TopicProduceResponse> topics, AppendOrder order) {
        for (TopicProduceResponse topic : topics) {
            for (PartitionProduceResponse partition : topic.partitionResponses()) {
                if (partition.errorCode() != Errors.NONE.code()) {
                    backend.partition(topic.name(), topic.topicId(), partition.index())
                            .ifPresent(order::refusalSent);
                }
            }
        }
    }

    /**
     * The reply for {@code acks=0}. As in Kafka, an error closes the connection, so that the client refreshes its
     * metadata.
     */
    private static Reply withoutResponse(List<TopicProduceResponse> topics) {
        boolean failed = topics.stream()
                .flatMap(topic -> topic.partitionResponses().stream())
                .anyMatch(partition -> partition.errorCode() != Errors.NONE.code());
        return failed ? Reply.CLOSE : Reply.NONE;
    }

    private ProduceResponseData response(List<TopicProduceResponse> topics) {
        var response = new ProduceResponseData();
        response.responses().addAll(topics);
        topics.stream()
                .flatMap(topic -> topic.partitionResponses().stream())
                .map(partition -> partition.currentLeader().leaderId())
                .distinct()
                .flatMap(leader -> backend.broker(leader).stream())
                .forEach(leader -> response.nodeEndpoints()
                        .add(new NodeEndpoint()
                                .setNodeId(leader.nodeId())
                                .setHost(leader.address().host())
                                .setPort(leader.address().port())));
        return response;
    }

    private CompletableFuture<?> collect(
            TopicProduceData topic,
            PartitionProduceData partition,
            ProduceRequest request,
            PartitionProduceResponse response,
            Predicate<PartitionId> isKept,
            Map<PartitionId, List<Append>> appends) {
        short version = request.version();
        Optional<PartitionId> id = backend.partition(topic.name(), topic.topicId(), partition.index());
        if (id.isEmpty() || !VALID_ACKS.contains(request.acks())) {
            Errors error = id.isEmpty()
                    ? backend.unknown(topic.topicId(), version >= HAS_TOPIC_ID)
                    : Errors.INVALID_REQUIRED_ACKS;
            response.setErrorCode(error.code());
            return CompletableFuture.completedFuture(null);
        }
        if (!isKept.test(id.get())) {
            response.setErrorCode(Errors.INVALID_REQUEST.code())
                    .setErrorMessage(version >= HAS_MESSAGE ? "the request repeats too many partitions" : null);
            return CompletableFuture.completedFuture(null);
        }
        Optional<ApiException> malformed = malformed(partition, version);
        if (malformed.isPresent()) {
            response.setErrorCode(Errors.forException(malformed.get()).code())
                    .setErrorMessage(version >= HAS_MESSAGE ? malformed.get().getMessage() : null);
            return CompletableFuture.completedFuture(null);
        }
        Append append = new Append(batch(partition), new CompletableFuture<>());
        appends.computeIfAbsent(id.get(), none -> new ArrayList<>()).add(append);
        return append.result().handle((appended, failure) -> {
            if (failure == null) {
                return response.setBaseOffset(appended.baseOffset())
                        .setLogAppendTimeMs(appended.logAppendTime())
                        .setLogStartOffset(appended.logStartOffset());
            }
            Refusal refusal = resumable(
                    id.get(), append.batch(), RequestException.unwrap(failure).refusal(), version);
            setError(id.get(), append.batch(), refusal, version, response);
            return response;
        });
    }

    /**
     * Converts UNKNOWN_PRODUCER into a retriable error, and makes the partition accept the retry. Kafka accepts any
     * sequence number from an unknown producer, and some clients cannot recover from UNKNOWN_PRODUCER_ID.
     */
    private Refusal resumable(PartitionId id, ByteBuffer bytes, Refusal refusal, short version) {
        if (refusal.code() != ErrorCode.UNKNOWN_PRODUCER) {
            return refusal;
        }
        RecordBatch batch = RecordBatch.of(bytes);
        if (batch.isTransactional() && version >= LEADER_ENLISTS) {
            // In this protocol version, each transaction has its own epoch and must start at sequence 0.
            return Refusal.of(ErrorCode.OUT_OF_ORDER_SEQUENCE, refusal.message());
        }
        backend.handlers().produce().allowResumption(id, batch.producerId());
        return Refusal.of(ErrorCode.BUSY, refusal.message() + "; a retry of its oldest batch will be accepted");
    }

    /**
     * Checks that the records are allowed in this request version. No client retries these errors, so they need no
     * fence.
     */
    private static Optional<ApiException> malformed(PartitionProduceData partition, short version) {
        try {
            ProduceRequest.validateRecords(version, partition.records());
            return Optional.empty();
        } catch (InvalidRecordException | UnsupportedCompressionTypeException e) {
            return Optional.of(e);
        } catch (CorruptRecordException | IllegalArgumentException | IndexOutOfBoundsException e) {
            return Optional.empty(); // The handler refuses these bytes with a better message.
        }
    }

    private static Errors error(ErrorCode code, ByteBuffer batch, short version) {
        if (code == ErrorCode.INVALID_TRANSACTION_STATE && version >= HAS_ABORTABLE && isTransactional(batch)) {
            return Errors.TRANSACTION_ABORTABLE;
        }
        // Older clients do not retry a batch after CONCURRENT_TRANSACTIONS.
        return code == ErrorCode.TRANSACTION_ENDING && version < LEADER_ENLISTS
                ? Errors.NOT_ENOUGH_REPLICAS
                : KafkaErrors.of(code);
    }

    private void setError(
            PartitionId id, ByteBuffer batch, Refusal refusal, short version, PartitionProduceResponse response) {
        Errors error = error(refusal.code(), batch, version);
        response.setErrorCode(error.code());
        if (version >= HAS_MESSAGE) {
            response.setErrorMessage(refusal.message())
                    .setRecordErrors(refusal.recordErrors().stream()
                            .map(record -> new BatchIndexAndErrorMessage()
                                    .setBatchIndex(record.index())
                                    .setBatchIndexErrorMessage(record.message()))
                            .toList());
        }
        // Kafka omits the log start offset if it refuses a batch without reading it.
        backend.replicas()
                .status(id)
                .filter(status -> error != Errors.MESSAGE_TOO_LARGE && error != Errors.CORRUPT_MESSAGE)
                .filter(status -> !(TRANSACTION_ERRORS.contains(refusal.code()) && isTransactional(batch)))
                .ifPresent(status -> response.setLogStartOffset(status.logStartOffset()));
        if (version >= HAS_CURRENT_LEADER && error == Errors.NOT_LEADER_OR_FOLLOWER) {
            backend.leaders().find(id).ifPresent(leader -> response.setCurrentLeader(currentLeader(leader)));
        }
    }

    private static LeaderIdAndEpoch currentLeader(LeaderAndEpoch leader) {
        return new LeaderIdAndEpoch().setLeaderId(leader.nodeId()).setLeaderEpoch(leader.epoch());
    }
}
