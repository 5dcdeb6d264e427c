package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.READ;
import static io.raftlog.broker.access.Permission.Operation.WRITE;

import io.raftlog.broker.api.TransactionHandler;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.Refusal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.AddOffsetsToTxnRequest;
import org.apache.kafka.common.requests.AddPartitionsToTxnRequest;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.common.requests.InitProducerIdRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest;

/**
 * Translates the requests for producer ids and transactions, in both versions of Kafka's transaction protocol (KIP-98,
 * KIP-890).
 *
 * <p>Thread-safe.
 */
final class TransactionRequests {

    /** Earlier versions of InitProducerId use INVALID_PRODUCER_EPOCH in place of PRODUCER_FENCED. */
    private static final short FIRST_INIT_VERSION_WITH_FENCED = 4;

    /** The first version of AddPartitionsToTxn, AddOffsetsToTxn and EndTxn that has PRODUCER_FENCED. */
    private static final short FIRST_VERSION_WITH_FENCED = 2;

    /** From this version on, EndTxn and TxnOffsetCommit follow version 2 of the transaction protocol. */
    private static final short FIRST_VERSION_OF_KIP_890 = 5;

    /** Later versions of AddPartitionsToTxn are only sent between Kafka's brokers. */
    private static final short LAST_CLIENT_VERSION = 3;

    private final KafkaBackend backend;
    private final TransactionHandler transactions;

    TransactionRequests(KafkaBackend backend) {
        this.backend = backend;
        this.transactions = backend.handlers().transactions();
    }

    void serveIn(KafkaApis apis) {
        apis.<InitProducerIdRequest>serve(
                ApiKeys.INIT_PRODUCER_ID,
                (context, request) -> initProducer(request.data(), request.version(), backend.access(context)));
        apis.<AddPartitionsToTxnRequest>serve(
                ApiKeys.ADD_PARTITIONS_TO_TXN,
                (context, request) -> addPartitions(request.data(), request.version(), backend.access(context)));
        apis.<AddOffsetsToTxnRequest>serve(
                ApiKeys.ADD_OFFSETS_TO_TXN, (context, request) -> addOffsets(request.data(), request.version()));
        apis.<TxnOffsetCommitRequest>serve(
                ApiKeys.TXN_OFFSET_COMMIT,
                (context, request) -> commitOffsets(context, request.data(), request.version()));
        apis.<EndTxnRequest>serve(ApiKeys.END_TXN, (context, request) -> end(request.data(), request.version()));
        apis.<WriteTxnMarkersRequest>serve(
                ApiKeys.WRITE_TXN_MARKERS, (context, request) -> writeMarkers(request.data()));
    }

    private CompletableFuture<InitProducerIdResponseData> initProducer(
            InitProducerIdRequestData request, short version, RequestAccess access) {
        String id = request.transactionalId();
        var response = new InitProducerIdResponseData().setProducerEpoch(RecordBatch.NO_PRODUCER_EPOCH);
        if ((request.producerId() == RecordBatch.NO_PRODUCER_ID)
                        != (request.producerEpoch() == RecordBatch.NO_PRODUCER_EPOCH)
                || (id != null && id.isEmpty())) {
            return CompletableFuture.completedFuture(response.setErrorCode(Errors.INVALID_REQUEST.code()));
        }
        if (id == null) {
            return attempt(
                    () -> backend.handlers()
                            .produce()
                            .initProducer(access.caller())
                            .thenApply(newId -> response.setProducerId(newId).setProducerEpoch((short) 0)),
                    // Report any refusal as this error, because every client retries after it.
                    refusal -> response.setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code()));
        }
        var current = new TransactionalProducer(id, request.producerId(), request.producerEpoch());
        return attempt(
                () -> transactions
                        .initProducer(access.caller(), current, request.transactionTimeoutMs())
                        .thenApply(next -> response.setProducerId(next.id()).setProducerEpoch(next.epoch())),
                refusal -> response.setErrorCode(initError(refusal, version).code()));
    }

    private static Errors initError(Refusal refusal, short version) {
        return switch (refusal.code()) {
            case INVALID_REQUEST -> Errors.INVALID_TRANSACTION_TIMEOUT;
            case NOT_READY -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
            default -> error(refusal, version >= FIRST_INIT_VERSION_WITH_FENCED);
        };
    }

    private CompletableFuture<AddPartitionsToTxnResponseData> addPartitions(
            AddPartitionsToTxnRequestData request, short version, RequestAccess access) {
        if (version > LAST_CLIENT_VERSION) {
            return CompletableFuture.completedFuture(
                    new AddPartitionsToTxnResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
        }
        List<Optional<PartitionId>> partitions = request.v3AndBelowTopics().stream()
                .flatMap(topic -> topic.partitions().stream().map(index -> partition(topic.name(), index)))
                .toList();
        Map<String, Errors> denied = new HashMap<>();
        request.v3AndBelowTopics().forEach(topic -> denied.put(topic.name(), access.check(WRITE.topic(topic.name()))));
        denied.values().removeIf(error -> error == Errors.NONE);
        if (!denied.isEmpty() || partitions.contains(Optional.<PartitionId>empty())) {
            // A partition is denied or unknown. As in Kafka, none of the partitions is added to the transaction, and
            // the response lists each partition once, even if the request repeats it.
            request.v3AndBelowTopics()
                    .forEach(topic -> topic.setPartitions(
                            topic.partitions().stream().distinct().toList()));
            return CompletableFuture.completedFuture(addPartitionsResponse(
                    request,
                    (topic, index) -> denied.getOrDefault(
                            topic,
                            partition(topic, index).isPresent()
                                    ? Errors.OPERATION_NOT_ATTEMPTED
                                    : Errors.UNKNOWN_TOPIC_OR_PARTITION)));
        }
        var producer = new TransactionalProducer(
                request.v3AndBelowTransactionalId(), request.v3AndBelowProducerId(), request.v3AndBelowProducerEpoch());
        Set<PartitionId> ids = partitions.stream().flatMap(Optional::stream).collect(Collectors.toSet());
        return errorOf(() -> transactions.add(producer, ids, false), version >= FIRST_VERSION_WITH_FENCED)
                .thenApply(error -> addPartitionsResponse(request, (topic, index) -> error));
    }

    private static AddPartitionsToTxnResponseData addPartitionsResponse(
            AddPartitionsToTxnRequestData request, BiFunction<String, Integer, Errors> errors) {
        var response = new AddPartitionsToTxnResponseData();
        for (AddPartitionsToTxnTopic topic : request.v3AndBelowTopics()) {
            var result = new AddPartitionsToTxnTopicResult().setName(topic.name());
            for (int partition : topic.partitions()) {
                result.resultsByPartition()
                        .add(new AddPartitionsToTxnPartitionResult()
                                .setPartitionIndex(partition)
                                .setPartitionErrorCode(
                                        errors.apply(topic.name(), partition).code()));
            }
            response.resultsByTopicV3AndBelow().add(result);
        }
        return response;
    }

    private CompletableFuture<AddOffsetsToTxnResponseData> addOffsets(
            AddOffsetsToTxnRequestData request, short version) {
        var producer =
                new TransactionalProducer(request.transactionalId(), request.producerId(), request.producerEpoch());
        return errorOf(() -> transactions.add(producer, Set.of(), true), version >= FIRST_VERSION_WITH_FENCED)
                .thenApply(error -> new AddOffsetsToTxnResponseData().setErrorCode(error.code()));
    }

    private CompletableFuture<TxnOffsetCommitResponseData> commitOffsets(
            RequestContext context, TxnOffsetCommitRequestData request, short version) {
        var producer =
                new TransactionalProducer(request.transactionalId(), request.producerId(), request.producerEpoch());
        RequestAccess access = backend.access(context);
        return backend.groups()
                .commitInTransaction(
                        context,
                        request,
                        topic -> access.check(READ.topic(topic)),
                        () -> errorOf(
                                () -> transactions.includeOffsets(producer, version >= FIRST_VERSION_OF_KIP_890),
                                false));
    }

    private CompletableFuture<EndTxnResponseData> end(EndTxnRequestData request, short version) {
        var producer =
                new TransactionalProducer(request.transactionalId(), request.producerId(), request.producerEpoch());
        var response = new EndTxnResponseData();
        return errorOf(
                        () -> version < FIRST_VERSION_OF_KIP_890
                                ? transactions.end(producer, request.committed())
                                : transactions
                                        .endAndBumpEpoch(producer, request.committed())
                                        .thenAccept(next -> response.setProducerId(next.id())
                                                .setProducerEpoch(next.epoch())),
                        version >= FIRST_VERSION_WITH_FENCED)
                .thenApply(error -> response.setErrorCode(error.code()));
    }

    /**
     * Handles WriteTxnMarkers, which Kafka's brokers send to each other. The only client that sends it is
     * {@code kafka-transactions.sh abort}.
     */
    private CompletableFuture<WriteTxnMarkersResponseData> writeMarkers(WriteTxnMarkersRequestData request) {
        var response = new WriteTxnMarkersResponseData();
        List<Supplier<CompletableFuture<WritableTxnMarkerPartitionResult>>> aborts = new ArrayList<>();
        for (WritableTxnMarker marker : request.markers()) {
            var result = new WritableTxnMarkerResult().setProducerId(marker.producerId());
            response.markers().add(result);
            for (WritableTxnMarkerTopic topic : marker.topics()) {
                var topicResult = new WritableTxnMarkerTopicResult().setName(topic.name());
                result.topics().add(topicResult);
                for (int partition : topic.partitionIndexes()) {
                    var partitionResult = new WritableTxnMarkerPartitionResult().setPartitionIndex(partition);
                    topicResult.partitions().add(partitionResult);
                    aborts.add(() -> abort(marker, partition(topic.name(), partition))
                            .thenApply(error -> partitionResult.setErrorCode(error.code())));
                }
            }
        }
        return ApiResults.forEach(aborts, Supplier::get).thenApply(done -> response);
    }

    private CompletableFuture<Errors> abort(WritableTxnMarker marker, Optional<PartitionId> partition) {
        if (marker.transactionResult() || partition.isEmpty()) {
            return CompletableFuture.completedFuture(
                    partition.isEmpty() ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.CLUSTER_AUTHORIZATION_FAILED);
        }
        return errorOf(() -> transactions.abort(marker.producerId(), marker.producerEpoch(), partition.get()), false);
    }

    private Optional<PartitionId> partition(String topic, int index) {
        return backend.partition(topic, Uuid.ZERO_UUID, index);
    }

    private static CompletableFuture<Errors> errorOf(
            Supplier<CompletableFuture<Void>> operation, boolean supportsFenced) {
        return attempt(() -> operation.get().thenApply(done -> Errors.NONE), refusal -> error(refusal, supportsFenced));
    }

    /** Runs the operation. If it throws or its future fails, {@code refused} turns the refusal into the result. */
    private static <T> CompletableFuture<T> attempt(
            Supplier<CompletableFuture<T>> operation, Function<Refusal, T> refused) {
        return CompletableFuture.completedFuture(operation)
                .thenCompose(Supplier::get)
                .exceptionally(failure ->
                        refused.apply(RequestException.unwrap(failure).refusal()));
    }

    private static Errors error(Refusal refusal, boolean supportsFenced) {
        return switch (refusal.code()) {
            case STALE_PRODUCER_EPOCH -> supportsFenced ? Errors.PRODUCER_FENCED : Errors.INVALID_PRODUCER_EPOCH;
            case UNKNOWN_PRODUCER -> Errors.INVALID_PRODUCER_ID_MAPPING;
            // The client retries, which is safe because every command is idempotent.
            case METADATA_UNAVAILABLE, NOT_READY, BUSY -> Errors.COORDINATOR_NOT_AVAILABLE;
            default -> KafkaErrors.of(refusal.code());
        };
    }
}
