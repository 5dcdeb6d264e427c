package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.WRITE;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.AppendOrder;
import io.raftlog.broker.api.ProduceRound;
import io.raftlog.broker.cluster.liveness.LeaderAndEpoch;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.InternalState;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult.Appended;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
    /** From this version of Produce on, an error includes the current leader and its address (KIP-951). */
    private static final short HAS_CURRENT_LEADER = 10;

    private static final short HAS_MESSAGE = 8;
    private static final short HAS_ABORTABLE = 11;
    /**
     * The first request version in which the leader, not the producer, adds a partition to the producer's transaction
     * (KIP-890).
     */
    private static final short LEADER_ENLISTS = 12;

    static final short HAS_TOPIC_ID = 13;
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

    /**
     * Handles the pipelined produce requests that a connection starts together. They all have the same transactional
     * id.
     */
    private final class Round extends KafkaEndpoint {
        private @Nullable ProduceRound round;

        Round() {
            super(ApiKeys.PRODUCE);
        }

        @Override
        public CompletableFuture<Reply> handle(Caller caller, KafkaRequest request) {
            round = round == null ? start(request) : round;
            return produce(request, round);
        }

        /**
         * Refuses the batches through a {@link ProduceRound}, which fences their partitions for this connection. If the
         * node becomes ready meanwhile, later batches then cannot overtake the refused ones.
         */
        @Override
        CompletableFuture<Reply> notReady(KafkaRequest request, Refusal refusal) {
            ProduceRound refused = start(request);
            CompletableFuture<Reply> reply = produce(request, refused);
            refused.refuse(refusal);
            return reply;
        }

        @Override
        void flush() {
            if (round != null) {
                round.append();
            }
        }

        private ProduceRound start(KafkaRequest first) {
            String owner = backend.api()
                    .authorizer()
                    .owner(backend.access(first.context()).caller());
            return backend.produceRounds()
                    .start(owner, ((ProduceRequest) first.body()).transactionalId(), first.order());
        }
    }

    private static boolean isTransactional(ByteBuffer bytes) {
        RecordBatch batch = ProduceRound.headerOrNull(bytes);
        return batch != null && batch.isTransactional();
    }

    /**
     * The partition's record bytes, which must be exactly one batch to pass validation; empty if the client sent none.
     */
    private static ByteBuffer batch(PartitionProduceData partition) {
        return partition.records() instanceof MemoryRecords records
                ? records.buffer().slice()
                : ByteBuffer.allocate(0);
    }

    private CompletableFuture<Reply> produce(KafkaRequest received, ProduceRound round) {
        var request = (ProduceRequest) received.body();
        RequestAccess access = backend.access(received.context());
        ProduceRound.Request appends = round.request(request.version() >= LEADER_ENLISTS);
        Map<Comparable<?>, TopicProduceResponse> byTopic = new LinkedHashMap<>();
        Predicate<PartitionId> isKept = Duplicates.limiter(Duplicates.MAX_REPEATED_PARTITIONS);
        List<CompletableFuture<?>> results = new ArrayList<>();
        // As in Kafka, refuse the whole request if it has transactional batches but no transactional id. Without this
        // check, the produce handler would refuse only the transactional batches.
        boolean lacksTransactionalId = request.transactionalId() == null
                && request.data().topicData().stream()
                        .flatMap(topic -> topic.partitionData().stream())
                        .anyMatch(partition -> isTransactional(batch(partition)));
        for (TopicProduceData topic : request.data().topicData()) {
            Optional<String> name = backend.topicName(topic.name(), topic.topicId(), request.version() >= HAS_TOPIC_ID);
            Errors ofTopic =
                    lacksTransactionalId ? Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED : access.check(WRITE, name);
            if (ofTopic == Errors.NONE && name.filter(InternalState::isTopic).isPresent()) {
                // Kafka refuses the producers of its internal topics in the same way, whatever their ACLs.
                ofTopic = Errors.INVALID_TOPIC_EXCEPTION;
            }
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
                Errors denied = ofTopic == Errors.NONE ? checkOwner(batch(partition), access) : ofTopic;
                if (denied != Errors.NONE) {
                    response.setErrorCode(denied.code());
                } else {
                    results.add(collect(topic, partition, request, response, isKept, appends));
                }
            }
        }
        List<TopicProduceResponse> topics = List.copyOf(byTopic.values());
        return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .thenApply(done -> request.acks() == 0
                        ? withoutResponse(topics)
                        : new Reply(response(topics), false, () -> refusalsSent(topics, received.order())));
    }

    /**
     * Anybody can guess a producer id. A batch outside a transaction therefore needs the permission on the transactional
     * id that owns its producer id, or it could fence that producer. For a transactional batch, the transaction gate
     * requires that the owner is the request's own id.
     */
    private Errors checkOwner(ByteBuffer bytes, RequestAccess access) {
        RecordBatch batch = ProduceRound.headerOrNull(bytes);
        if (batch == null || batch.isTransactional() || batch.producerId() < 0) {
            return Errors.NONE;
        }
        boolean allowed = backend.metadata()
                .transactionalIdOf(batch.producerId())
                .map(owner ->
                        KafkaPermissions.writes(owner).stream().allMatch(needed -> access.check(needed) == Errors.NONE))
                .orElse(true);
        return allowed ? Errors.NONE : Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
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
                                .setPort(leader.address().port())
                                .setRack(leader.rack())));
        return response;
    }

    private CompletableFuture<?> collect(
            TopicProduceData topic,
            PartitionProduceData partition,
            ProduceRequest request,
            PartitionProduceResponse response,
            Predicate<PartitionId> isKept,
            ProduceRound.Request appends) {
        short version = request.version();
        Optional<PartitionId> id = backend.partition(topic.name(), topic.topicId(), partition.index());
        if (id.isEmpty() || !VALID_ACKS.contains(request.acks())) {
            Errors error = id.isEmpty() ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.INVALID_REQUIRED_ACKS;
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
        ByteBuffer batch = batch(partition);
        CompletableFuture<Appended> result = partition.records() instanceof OversizedProduce.Skipped skipped
                ? appends.refuse(id.get(), skipped.refusal())
                : appends.add(id.get(), batch);
        return result.handle((appended, failure) -> {
            if (failure == null) {
                return response.setBaseOffset(appended.baseOffset())
                        .setLogAppendTimeMs(appended.logAppendTime())
                        .setLogStartOffset(appended.logStartOffset());
            }
            setError(id.get(), batch, RequestException.unwrap(failure).refusal(), version, response);
            return response;
        });
    }

    /**
     * Returns an error if this request version does not allow the records. No client retries after such an error. So no
     * retry can be overtaken, and the producer's later batches need not be fenced.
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
        // Older clients do not retry a batch after CONCURRENT_TRANSACTIONS, so they get NOT_ENOUGH_REPLICAS, which is
        // retriable.
        return code == ErrorCode.TRANSACTION_ENDING && version < LEADER_ENLISTS
                ? Errors.NOT_ENOUGH_REPLICAS
                : KafkaErrors.of(code);
    }

    private void setError(
            PartitionId id, ByteBuffer batch, Refusal refusal, short version, PartitionProduceResponse response) {
        Errors error = error(refusal.code(), batch, version);
        response.setErrorCode(error.code());
        if (version >= HAS_MESSAGE) {
            response.setErrorMessage(KafkaErrors.message(refusal))
                    .setRecordErrors(refusal.recordErrors().stream()
                            .map(record -> new BatchIndexAndErrorMessage()
                                    .setBatchIndex(record.index())
                                    .setBatchIndexErrorMessage(record.message()))
                            .toList());
        }
        // As in Kafka, omit the log start offset for the errors that Kafka detects before it reads the batch.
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
