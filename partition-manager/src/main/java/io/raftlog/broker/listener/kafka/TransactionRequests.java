package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.transaction.TransactionHandlers;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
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
import org.apache.kafka.common.requests.AddOffsetsToTxnRequest;
import org.apache.kafka.common.requests.AddPartitionsToTxnRequest;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.common.requests.InitProducerIdRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Producer ids and transactions, in both versions of Kafka's protocol (KIP-98, KIP-890). Transactions are coordinated where
 * consumer groups are.
 *
 * <p>Thread-safe.
 */
final class TransactionRequests {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionRequests.class);

    /** Before these versions a client knows only one error for a producer that was replaced. */
    private static final short INIT_KNOWS_FENCED = 4;

    private static final short KNOWS_FENCED = 2;
    /** From these versions on, the transaction has an epoch of its own, and offsets are added when they are committed. */
    private static final short END_GIVES_EPOCH = 5;

    private static final short COMMIT_ENLISTS = 5;
    /** Later versions are for brokers among themselves. */
    private static final short LAST_FOR_CLIENTS = 3;

    private static final long NO_PRODUCER = -1;
    private static final short NO_EPOCH = -1;

    private final KafkaBackend backend;
    private final TransactionHandlers transactions;
    private final InstantSource clock;
    private final AtomicBoolean loggedTooEarly = new AtomicBoolean();

    TransactionRequests(KafkaBackend backend, InstantSource clock) {
        this.backend = backend;
        this.transactions = backend.transactions();
        this.clock = clock;
    }

    void serveIn(KafkaApis apis) {
        apis.<InitProducerIdRequest>serve(
                ApiKeys.INIT_PRODUCER_ID, (context, request) -> initProducer(request.data(), request.version()));
        apis.<AddPartitionsToTxnRequest>serve(
                ApiKeys.ADD_PARTITIONS_TO_TXN, (context, request) -> addPartitions(request));
        apis.<AddOffsetsToTxnRequest>serve(
                ApiKeys.ADD_OFFSETS_TO_TXN, (context, request) -> addOffsets(request.data(), request.version()));
        apis.<TxnOffsetCommitRequest>serve(
                ApiKeys.TXN_OFFSET_COMMIT,
                (context, request) -> commitOffsets(context, request.data(), request.version()));
        apis.<EndTxnRequest>serve(ApiKeys.END_TXN, (context, request) -> end(request.data(), request.version()));
        apis.<WriteTxnMarkersRequest>serve(
                ApiKeys.WRITE_TXN_MARKERS, (context, request) -> writeMarkers(request.data()));
    }

    /** A producer starts, in most cases without a transactional id. */
    private CompletableFuture<InitProducerIdResponseData> initProducer(
            InitProducerIdRequestData request, short version) {
        String id = request.transactionalId();
        var response = new InitProducerIdResponseData().setProducerEpoch(NO_EPOCH);
        // Bytes that are no UTF-8 grow when they are decoded, and no answer could carry such an id.
        if ((request.producerId() == NO_PRODUCER) != (request.producerEpoch() == NO_EPOCH)
                || (id != null
                        && (id.isEmpty()
                                || Names.checkId("transactional id", id).isPresent()))) {
            return CompletableFuture.completedFuture(response.setErrorCode(Errors.INVALID_REQUEST.code()));
        }
        if (id != null
                && (request.transactionTimeoutMs() <= 0
                        || request.transactionTimeoutMs()
                                > backend.config().transactions().maxTimeout().toMillis())) {
            return CompletableFuture.completedFuture(response.setErrorCode(Errors.INVALID_TRANSACTION_TIMEOUT.code()));
        }
        if (id != null && transactions.checkRoomFor(id).isPresent()) {
            return CompletableFuture.completedFuture(response.setErrorCode(Errors.COORDINATOR_NOT_AVAILABLE.code()));
        }
        return backend.handlers().initProducer().handle().thenCompose(answer -> {
            if (!(answer instanceof Answer.Given<Long> newId)) {
                // Tried again by every client, whatever the reason.
                return CompletableFuture.completedFuture(
                        response.setErrorCode(Errors.COORDINATOR_LOAD_IN_PROGRESS.code()));
            }
            if (id == null) {
                return CompletableFuture.completedFuture(
                        response.setProducerId(newId.value()).setProducerEpoch((short) 0));
            }
            return send(TransactionChanges.begin(
                            id,
                            request.transactionTimeoutMs(),
                            newId.value(),
                            request.producerId(),
                            request.producerEpoch(),
                            clock.millis()))
                    .thenApply(reply -> {
                        logIfTooEarly(reply);
                        return reply instanceof TransactionReply.Begun begun
                                ? response.setProducerId(begun.producerId()).setProducerEpoch(begun.epoch())
                                : response.setErrorCode(error(reply, version >= INIT_KNOWS_FENCED)
                                        .code());
                    });
        });
    }

    /** The response has no place for the reason, and the client asks again. */
    private void logIfTooEarly(TransactionReply reply) {
        if (reply instanceof TransactionReply.Refused refused
                && refused.refusal().code() == ErrorCode.LEVEL_TOO_LOW
                && !loggedTooEarly.getAndSet(true)) {
            LOG.warn("a Kafka client asks for transactions: {}", KafkaErrors.message(refused.refusal()));
        }
    }

    private CompletableFuture<AddPartitionsToTxnResponseData> addPartitions(AddPartitionsToTxnRequest request) {
        var asked = request.data();
        if (request.version() > LAST_FOR_CLIENTS) {
            return CompletableFuture.completedFuture(
                    new AddPartitionsToTxnResponseData().setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code()));
        }
        Set<PartitionId> partitions = new HashSet<>();
        boolean allKnown = true;
        for (AddPartitionsToTxnTopic topic : asked.v3AndBelowTopics()) {
            for (int partition : topic.partitions()) {
                Optional<PartitionId> id = backend.partition(topic.name(), Uuid.ZERO_UUID, partition);
                id.ifPresent(partitions::add);
                allKnown &= id.isPresent();
            }
        }
        if (!allKnown) {
            // As in Kafka: all or none, and a repeated partition is answered once.
            asked.v3AndBelowTopics()
                    .forEach(topic -> topic.setPartitions(List.copyOf(new LinkedHashSet<>(topic.partitions()))));
            return CompletableFuture.completedFuture(added(
                    request,
                    topic -> partition ->
                            backend.partition(topic, Uuid.ZERO_UUID, partition).isPresent()
                                    ? Errors.OPERATION_NOT_ATTEMPTED
                                    : Errors.UNKNOWN_TOPIC_OR_PARTITION));
        }
        return enlist(TransactionChanges.enlist(
                        asked.v3AndBelowTransactionalId(),
                        asked.v3AndBelowProducerId(),
                        asked.v3AndBelowProducerEpoch(),
                        partitions,
                        false,
                        clock.millis()))
                .thenApply(reply -> {
                    Errors error = error(reply, request.version() >= KNOWS_FENCED);
                    return added(request, topic -> partition -> error);
                });
    }

    private CompletableFuture<AddOffsetsToTxnResponseData> addOffsets(
            AddOffsetsToTxnRequestData request, short version) {
        return enlist(TransactionChanges.enlist(
                        request.transactionalId(),
                        request.producerId(),
                        request.producerEpoch(),
                        Set.of(),
                        true,
                        clock.millis()))
                .thenApply(reply -> new AddOffsetsToTxnResponseData()
                        .setErrorCode(error(reply, version >= KNOWS_FENCED).code()));
    }

    private CompletableFuture<TxnOffsetCommitResponseData> commitOffsets(
            RequestContext context, TxnOffsetCommitRequestData request, short version) {
        return backend.groups()
                .commitInTransaction(
                        context,
                        request,
                        () -> includeOffsets(request, version).thenApply(reply -> error(reply, false)));
    }

    /** Adds the offsets to the transaction, or verifies that the producer has. */
    private CompletableFuture<TransactionReply> includeOffsets(TxnOffsetCommitRequestData request, short version) {
        String id = request.transactionalId();
        return atCoordinator(
                id,
                epoch -> version >= COMMIT_ENLISTS
                        ? transactions.gate().enlistOffsets(id, request.producerId(), request.producerEpoch())
                        : CompletableFuture.completedFuture(transactions
                                .images()
                                .transactions()
                                .verify(id, request.producerId(), request.producerEpoch(), Transaction::offsets)));
    }

    private interface ErrorOfPartition {
        Errors of(int partition);
    }

    private interface ErrorOfTopic {
        ErrorOfPartition of(String topic);
    }

    private static AddPartitionsToTxnResponseData added(AddPartitionsToTxnRequest request, ErrorOfTopic errors) {
        var response = new AddPartitionsToTxnResponseData();
        for (AddPartitionsToTxnTopic topic : request.data().v3AndBelowTopics()) {
            var result = new AddPartitionsToTxnTopicResult().setName(topic.name());
            for (int partition : topic.partitions()) {
                result.resultsByPartition()
                        .add(new AddPartitionsToTxnPartitionResult()
                                .setPartitionIndex(partition)
                                .setPartitionErrorCode(
                                        errors.of(topic.name()).of(partition).code()));
            }
            response.resultsByTopicV3AndBelow().add(result);
        }
        return response;
    }

    private CompletableFuture<EndTxnResponseData> end(EndTxnRequestData request, short version) {
        return (version < END_GIVES_EPOCH
                        ? send(TransactionChanges.decide(
                                request.transactionalId(),
                                request.producerId(),
                                request.producerEpoch(),
                                request.committed(),
                                clock.millis()))
                        : end(
                                request.transactionalId(),
                                request.producerId(),
                                request.producerEpoch(),
                                request.committed()))
                .thenApply(reply -> {
                    var response = new EndTxnResponseData()
                            .setErrorCode(error(reply, version >= KNOWS_FENCED).code());
                    return reply instanceof TransactionReply.Begun next
                            ? response.setProducerId(next.producerId()).setProducerEpoch(next.epoch())
                            : response;
                });
    }

    /** On any node: the transaction has an epoch of its own, so it does not matter if this comes late. */
    private CompletableFuture<TransactionReply> end(String id, long producerId, short epoch, boolean commit) {
        if (id.isEmpty()) {
            return emptyId();
        }
        return (Transaction.isLast(epoch)
                        ? backend.handlers().initProducer().handle()
                        : CompletableFuture.completedFuture(Answer.of(NO_PRODUCER)))
                .thenCompose(answer -> answer instanceof Answer.Given<Long> newId
                        ? transactions
                                .commands()
                                .send(TransactionChanges.end(
                                        id, producerId, epoch, commit, newId.value(), clock.millis()))
                        : CompletableFuture.completedFuture(
                                new TransactionReply.Refused(((Answer.Refused<Long>) answer).refusal())));
    }

    /**
     * Brokers of Kafka tell each other so that a transaction has ended. Its tool {@code kafka-transactions.sh} uses this to
     * abort one in a single partition. Here that aborts all of it.
     */
    private CompletableFuture<WriteTxnMarkersResponseData> writeMarkers(WriteTxnMarkersRequestData request) {
        var response = new WriteTxnMarkersResponseData();
        List<CompletableFuture<?>> written = new ArrayList<>();
        for (WritableTxnMarker marker : request.markers()) {
            var result = new WritableTxnMarkerResult().setProducerId(marker.producerId());
            response.markers().add(result);
            for (WritableTxnMarkerTopic topic : marker.topics()) {
                var topicResult = new WritableTxnMarkerTopicResult().setName(topic.name());
                result.topics().add(topicResult);
                for (int partition : topic.partitionIndexes()) {
                    var partitionResult = new WritableTxnMarkerPartitionResult().setPartitionIndex(partition);
                    topicResult.partitions().add(partitionResult);
                    written.add(abort(marker, backend.partition(topic.name(), Uuid.ZERO_UUID, partition))
                            .thenAccept(error -> partitionResult.setErrorCode(error.code())));
                }
            }
        }
        return CompletableFuture.allOf(written.toArray(CompletableFuture[]::new))
                .thenApply(done -> response);
    }

    private CompletableFuture<Errors> abort(WritableTxnMarker marker, Optional<PartitionId> partition) {
        if (marker.transactionResult() || partition.isEmpty()) {
            return CompletableFuture.completedFuture(
                    partition.isEmpty() ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.CLUSTER_AUTHORIZATION_FAILED);
        }
        return transactions
                .images()
                .transactions()
                .ofProducer(marker.producerId())
                .filter(open -> open.partitions().contains(partition.get()))
                .map(open -> open.phase() == Phase.ONGOING && open.epoch() != marker.producerEpoch()
                        ? CompletableFuture.completedFuture(Errors.INVALID_PRODUCER_EPOCH)
                        : transactions
                                .gate()
                                .abort(open, () -> end(open.id(), open.producerId(), open.epoch(), false))
                                .thenApply(
                                        refusal -> refusal.map(why -> error(new TransactionReply.Refused(why), false))
                                                .orElse(Errors.NONE)))
                .orElseGet(() -> CompletableFuture.completedFuture(Errors.INVALID_TXN_STATE));
    }

    /**
     * Only where clients find the coordinator. In the first version of the protocol a producer's epoch is the same in all
     * its transactions: a command that a node reads late, because it stood still, would otherwise end the wrong one.
     */
    private CompletableFuture<TransactionReply> atCoordinator(
            String id, LongFunction<CompletableFuture<TransactionReply>> request) {
        if (id.isEmpty()) {
            return emptyId();
        }
        Answer<Long> coordinator = backend.groups().epoch();
        return coordinator instanceof Answer.Given<Long> epoch
                ? request.apply(epoch.value())
                : CompletableFuture.completedFuture(
                        new TransactionReply.Refused(((Answer.Refused<Long>) coordinator).refusal()));
    }

    private CompletableFuture<TransactionReply> send(TransactionChange command) {
        return atCoordinator(command.getId(), epoch -> transactions.commands().send(command, epoch));
    }

    private CompletableFuture<TransactionReply> enlist(TransactionChange enlist) {
        return atCoordinator(enlist.getId(), epoch -> transactions.gate().enlist(enlist, epoch));
    }

    private static CompletableFuture<TransactionReply> emptyId() {
        return CompletableFuture.completedFuture(
                new TransactionReply.Refused(Refusal.of(ErrorCode.INVALID_REQUEST, "the transactional id is empty")));
    }

    private static Errors error(TransactionReply reply, boolean knowsFenced) {
        if (!(reply instanceof TransactionReply.Refused refused)) {
            return Errors.NONE;
        }
        Refusal refusal = refused.refusal();
        return switch (refusal.code()) {
            case STALE_PRODUCER_EPOCH -> knowsFenced ? Errors.PRODUCER_FENCED : Errors.INVALID_PRODUCER_EPOCH;
            case UNKNOWN_PRODUCER -> Errors.INVALID_PRODUCER_ID_MAPPING;
            // The client asks again. Each command has the same effect the second time.
            case METADATA_UNAVAILABLE, NOT_READY -> Errors.COORDINATOR_NOT_AVAILABLE;
            default -> KafkaErrors.of(refusal.code());
        };
    }
}
