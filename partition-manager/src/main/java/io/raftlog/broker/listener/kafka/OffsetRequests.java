package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.EpochEnd;
import io.raftlog.partition.Isolation;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;

/**
 * Finds offsets: the first, the last, by time, by leader epoch.
 *
 * <p>Thread-safe.
 */
final class OffsetRequests {
    private static final short HAS_LEADER_EPOCH = 4;
    private static final short HAS_OFFSET_NOT_AVAILABLE = 5;

    /** The negative timestamps that have a meaning, and the version of ListOffsets that introduced each. */
    private static final Map<Long, Integer> SPECIAL_TIMESTAMPS = Map.of(
            ListOffsetsRequest.LATEST_TIMESTAMP, 0,
            ListOffsetsRequest.EARLIEST_TIMESTAMP, 0,
            ListOffsetsRequest.MAX_TIMESTAMP, 7,
            ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP, 8,
            ListOffsetsRequest.LATEST_TIERED_TIMESTAMP, 9,
            ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP, 11);

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final KafkaBackend backend;

    OffsetRequests(KafkaBackend backend) {
        this.backend = backend;
    }

    void serveIn(KafkaApis apis) {
        apis.<ListOffsetsRequest>serve(ApiKeys.LIST_OFFSETS, (context, request) -> list(request));
        apis.<OffsetsForLeaderEpochRequest>serve(
                ApiKeys.OFFSET_FOR_LEADER_EPOCH, (context, request) -> epochs(request.data()));
    }

    private CompletableFuture<ListOffsetsResponseData> list(ListOffsetsRequest request) {
        var response = new ListOffsetsResponseData();
        List<CompletableFuture<?>> found = new ArrayList<>();
        RequestedPartitions.byTopic(
                        request.topics(),
                        ListOffsetsTopic::name,
                        ListOffsetsTopic::partitions,
                        ListOffsetsPartition::partitionIndex)
                .forEach((topic, partitions) -> {
                    var results = new ListOffsetsTopicResponse().setName(topic);
                    response.topics().add(results);
                    for (ListOffsetsPartition partition : partitions.values()) {
                        var result = new ListOffsetsPartitionResponse().setPartitionIndex(partition.partitionIndex());
                        results.partitions().add(result);
                        found.add(find(topic, partition, request, result));
                    }
                });
        return CompletableFuture.allOf(found.toArray(CompletableFuture[]::new)).thenApply(done -> response);
    }

    private CompletableFuture<?> find(
            String topic,
            ListOffsetsPartition asked,
            ListOffsetsRequest request,
            ListOffsetsPartitionResponse response) {
        long timestamp = asked.timestamp();
        Optional<PartitionId> id = backend.partition(topic, Uuid.ZERO_UUID, asked.partitionIndex());
        Errors invalid;
        if (request.duplicatePartitions().contains(new TopicPartition(topic, asked.partitionIndex()))) {
            invalid = Errors.INVALID_REQUEST;
        } else if (timestamp < 0 && request.version() < SPECIAL_TIMESTAMPS.getOrDefault(timestamp, Integer.MAX_VALUE)) {
            invalid = Errors.UNSUPPORTED_VERSION;
        } else {
            invalid = check(id, asked.currentLeaderEpoch());
        }
        if (invalid != Errors.NONE) {
            response.setErrorCode(invalid.code());
            return DONE;
        }
        // As in Kafka, the isolation level is that of consumers alone.
        Isolation isolation = request.replicaId() == ListOffsetsRequest.CONSUMER_REPLICA_ID
                ? FetchRequests.isolation(request.data().isolationLevel())
                : Isolation.READ_UNCOMMITTED;
        return backend.handlers()
                .listOffsets()
                .handle(id.orElseThrow(), position(timestamp, isolation))
                .thenAccept(answer -> fill(response, answer, id.get(), timestamp, request.version()));
    }

    private Errors check(Optional<PartitionId> id, int currentLeaderEpoch) {
        return id.map(known -> backend.checkLeaderEpoch(known, currentLeaderEpoch))
                .orElse(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    private static OffsetPosition position(long timestamp, Isolation isolation) {
        if (timestamp == ListOffsetsRequest.LATEST_TIMESTAMP) {
            return isolation == Isolation.READ_COMMITTED
                    ? new OffsetPosition.LastStable()
                    : new OffsetPosition.Latest();
        } else if (timestamp == ListOffsetsRequest.MAX_TIMESTAMP) {
            return new OffsetPosition.LargestTimestamp(isolation);
        } else if (timestamp < 0) {
            return new OffsetPosition.Earliest();
        } else {
            return new OffsetPosition.AtTime(timestamp, isolation);
        }
    }

    private void fill(
            ListOffsetsPartitionResponse response,
            Answer<TimedOffset> answer,
            PartitionId id,
            long timestamp,
            short version) {
        // As in Kafka without remote storage, there is no such offset.
        boolean remote = timestamp == ListOffsetsRequest.LATEST_TIERED_TIMESTAMP
                || timestamp == ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP;
        if (answer instanceof Answer.Refused<TimedOffset> refused) {
            Errors error = KafkaErrors.of(refused.refusal().code());
            boolean tooNew = error == Errors.OFFSET_NOT_AVAILABLE && version < HAS_OFFSET_NOT_AVAILABLE;
            response.setErrorCode((tooNew ? Errors.LEADER_NOT_AVAILABLE : error).code());
        } else if (answer instanceof Answer.Given<TimedOffset> found
                && found.value().offset() >= 0
                && !remote) {
            long offset = found.value().offset();
            response.setOffset(offset).setTimestamp(found.value().timestamp());
            int leaderEpoch = backend.leadingEpoch(id);
            if (version >= HAS_LEADER_EPOCH && leaderEpoch != 0) {
                response.setLeaderEpoch(backend.partitions()
                        .find(id)
                        .filter(partition -> timestamp != ListOffsetsRequest.LATEST_TIMESTAMP)
                        .map(partition -> partition.epochAt(offset, leaderEpoch))
                        .orElse(leaderEpoch));
            }
        }
    }

    private CompletableFuture<OffsetForLeaderEpochResponseData> epochs(OffsetForLeaderEpochRequestData request) {
        var response = new OffsetForLeaderEpochResponseData();
        List<CompletableFuture<?>> found = new ArrayList<>();
        request.topics().forEach(topic -> {
            var results = new OffsetForLeaderTopicResult().setTopic(topic.topic());
            response.topics().add(results);
            for (OffsetForLeaderPartition asked : topic.partitions()) {
                var result = new EpochEndOffset().setPartition(asked.partition());
                results.partitions().add(result);
                found.add(epoch(topic.topic(), asked, result));
            }
        });
        return CompletableFuture.allOf(found.toArray(CompletableFuture[]::new)).thenApply(done -> response);
    }

    private CompletableFuture<?> epoch(String topic, OffsetForLeaderPartition asked, EpochEndOffset response) {
        Optional<PartitionId> id = backend.partition(topic, Uuid.ZERO_UUID, asked.partition());
        Errors invalid = check(id, asked.currentLeaderEpoch());
        if (invalid != Errors.NONE) {
            response.setErrorCode(invalid.code());
            return DONE;
        }
        return backend.handlers()
                .listOffsets()
                .endOf(id.orElseThrow(), asked.leaderEpoch())
                .thenAccept(answer -> {
                    if (answer instanceof Answer.Given<Optional<EpochEnd>> given) {
                        given.value()
                                .ifPresent(end ->
                                        response.setLeaderEpoch(end.epoch()).setEndOffset(end.endOffset()));
                    } else {
                        // Also if the leadership is not confirmed: all clients retry after this error, not all after
                        // others.
                        response.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code());
                    }
                });
    }
}
