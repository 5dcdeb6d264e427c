package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.READ;

import io.raftlog.model.PartitionId;
import io.raftlog.partition.ActiveProducer;
import io.raftlog.partition.LatestTransaction;
import io.raftlog.partition.RecentBatch;
import io.raftlog.protocol.Names;
import io.raftlog.record.Sequences;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeProducersRequest;

/**
 * Handles DescribeProducers.
 *
 * <p>Thread-safe.
 */
final class ActiveProducerRequests {
    /**
     * The producers without an open transaction that a response may list. Each takes several times as much heap in a
     * response as in its partition.
     */
    private static final int MAX_PRODUCERS = 50_000;

    private final KafkaBackend backend;

    ActiveProducerRequests(KafkaBackend backend) {
        this.backend = backend;
    }

    void serveIn(KafkaApis apis) {
        apis.<DescribeProducersRequest>serve(
                ApiKeys.DESCRIBE_PRODUCERS,
                (context, request) ->
                        CompletableFuture.completedFuture(describe(request.data(), backend.access(context))));
    }

    private DescribeProducersResponseData describe(DescribeProducersRequestData request, RequestAccess access) {
        Predicate<String> isKept = Duplicates.limiter(Duplicates.MAX_REPETITIONS);
        int partitions = request.topics().stream()
                .mapToInt(topic -> topic.partitionIndexes().size())
                .sum();
        int maxEach = MAX_PRODUCERS / Math.max(1, partitions);
        return new DescribeProducersResponseData()
                .setTopics(request.topics().stream()
                        .map(topic -> describe(topic, maxEach, isKept, access))
                        .toList());
    }

    private TopicResponse describe(
            DescribeProducersRequestData.TopicRequest topic,
            int maxEach,
            Predicate<String> isKept,
            RequestAccess access) {
        boolean valid = Names.isName(topic.name());
        Errors error = valid ? access.check(READ.topic(topic.name())) : Errors.INVALID_TOPIC_EXCEPTION;
        return new TopicResponse()
                .setName(topic.name())
                .setPartitions(topic.partitionIndexes().stream()
                        .filter(partition -> !valid || isKept.test(topic.name() + "/" + partition))
                        .map(partition -> error == Errors.NONE
                                ? describe(topic.name(), partition, maxEach)
                                : new PartitionResponse()
                                        .setPartitionIndex(partition)
                                        .setErrorCode(error.code()))
                        .toList());
    }

    private PartitionResponse describe(String topic, int partition, int max) {
        var response = new PartitionResponse().setPartitionIndex(partition);
        Optional<PartitionId> id = backend.partition(topic, Uuid.ZERO_UUID, partition);
        Optional<Collection<ActiveProducer>> producers =
                id.flatMap(found -> backend.replicas().producers(found, max));
        if (id.isEmpty()) {
            return response.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
        } else if (producers.isEmpty()) {
            return response.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
        }
        return response.setActiveProducers(
                producers.get().stream().map(ActiveProducerRequests::state).toList());
    }

    private static ProducerState state(ActiveProducer producer) {
        ProducerState state = new ProducerState()
                .setProducerId(producer.id())
                .setProducerEpoch(producer.epoch())
                .setLastTimestamp(producer.lastTimestamp());
        LatestTransaction transaction = producer.transaction();
        if (transaction != null && transaction.open()) {
            state.setCurrentTxnStartOffset(transaction.firstOffset());
        }
        // Report 0 if the producer's latest transaction has a marker, because raftlog writes all markers with
        // coordinator epoch 0. Otherwise report -1, for none.
        state.setCoordinatorEpoch(transaction == null || transaction.open() ? -1 : 0);
        List<RecentBatch> newest = producer.newest();
        if (!newest.isEmpty()) {
            RecentBatch last = newest.getLast();
            state.setLastSequence(Sequences.plus(last.baseSequence(), last.count() - 1));
        }
        return state;
    }
}
