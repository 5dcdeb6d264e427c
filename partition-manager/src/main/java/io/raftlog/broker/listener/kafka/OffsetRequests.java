package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.common.Futures;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.Isolation;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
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
 * Handles ListOffsets and OffsetForLeaderEpoch.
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
        apis.<ListOffsetsRequest>serve(
                ApiKeys.LIST_OFFSETS, (context, request) -> list(request, backend.access(context)));
        apis.<OffsetsForLeaderEpochRequest>serve(
                ApiKeys.OFFSET_FOR_LEADER_EPOCH, (context, request) -> epochs(request.data(), backend.access(context)));
    }

    private CompletableFuture<ListOffsetsResponseData> list(ListOffsetsRequest request, RequestAccess access) {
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
                    Errors denied = access.check(DESCRIBE.topic(topic));
                    for (ListOffsetsPartition partition : partitions.values()) {
                        var result = new ListOffsetsPartitionResponse().setPartitionIndex(partition.partitionIndex());
                        results.partitions().add(result);
                        if (denied == Errors.NONE) {
                            found.add(find(topic, partition, request, result));
                        } else {
                            result.setErrorCode(denied.code());
                        }
                    }
                });
        return Futures.all(found).thenApply(done -> response);
    }

    private CompletableFuture<?> find(
            String topic,
            ListOffsetsPartition requested,
            ListOffsetsRequest request,
            ListOffsetsPartitionResponse response) {
        long timestamp = requested.timestamp();
        Optional<PartitionId> id = backend.partition(topic, Uuid.ZERO_UUID, requested.partitionIndex());
        Errors invalid;
        if (request.duplicatePartitions().contains(new TopicPartition(topic, requested.partitionIndex()))) {
            invalid = Errors.INVALID_REQUEST;
        } else if (timestamp < 0 && request.version() < SPECIAL_TIMESTAMPS.getOrDefault(timestamp, Integer.MAX_VALUE)) {
            invalid = Errors.UNSUPPORTED_VERSION;
        } else {
            invalid = check(id, requested.currentLeaderEpoch());
        }
        if (invalid != Errors.NONE) {
            response.setErrorCode(invalid.code());
            return DONE;
        }
        // As in Kafka, the isolation level applies only to consumers.
        Isolation isolation = request.replicaId() == ListOffsetsRequest.CONSUMER_REPLICA_ID
                ? FetchRequests.isolation(request.data().isolationLevel())
                : Isolation.READ_UNCOMMITTED;
        return backend.handlers()
                .listOffsets()
                .handle(id.orElseThrow(), position(timestamp, isolation))
                .handle((found, failure) -> failure == null
                        ? fill(response, found, id.get(), timestamp, request.version())
                        : response.setErrorCode(error(RequestException.unwrap(failure), request.version())
                                .code()));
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
        } else if (timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP) {
            return new OffsetPosition.EarliestLocal();
        } else if (timestamp == ListOffsetsRequest.LATEST_TIERED_TIMESTAMP) {
            return new OffsetPosition.LatestTiered();
        } else if (timestamp == ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP) {
            return new OffsetPosition.EarliestPendingUpload();
        } else if (timestamp < 0) {
            return new OffsetPosition.Earliest();
        } else {
            return new OffsetPosition.AtTime(timestamp, isolation);
        }
    }

    private static Errors error(RequestException failure, short version) {
        Errors error = KafkaErrors.of(failure.code());
        return error == Errors.OFFSET_NOT_AVAILABLE && version < HAS_OFFSET_NOT_AVAILABLE
                ? Errors.LEADER_NOT_AVAILABLE
                : error;
    }

    private ListOffsetsPartitionResponse fill(
            ListOffsetsPartitionResponse response, TimedOffset found, PartitionId id, long timestamp, short version) {
        if (found.offset() < 0) {
            return response;
        }
        if (version >= HAS_LEADER_EPOCH) {
            backend.handlers()
                    .listOffsets()
                    .epochOf(id, position(timestamp, Isolation.READ_UNCOMMITTED), found.offset())
                    .ifPresent(response::setLeaderEpoch);
        }
        return response.setOffset(found.offset()).setTimestamp(found.timestamp());
    }

    private CompletableFuture<OffsetForLeaderEpochResponseData> epochs(
            OffsetForLeaderEpochRequestData request, RequestAccess access) {
        var response = new OffsetForLeaderEpochResponseData();
        List<CompletableFuture<?>> found = new ArrayList<>();
        Predicate<PartitionId> isKept = Duplicates.limiter(Duplicates.MAX_REPEATED_PARTITIONS);
        request.topics().forEach(topic -> {
            var results = new OffsetForLeaderTopicResult().setTopic(topic.topic());
            response.topics().add(results);
            Errors denied = access.check(DESCRIBE.topic(topic.topic()));
            for (OffsetForLeaderPartition requested : topic.partitions()) {
                var result = new EpochEndOffset().setPartition(requested.partition());
                results.partitions().add(result);
                if (denied == Errors.NONE) {
                    found.add(epoch(topic.topic(), requested, isKept, result));
                } else {
                    result.setErrorCode(denied.code());
                }
            }
        });
        return Futures.all(found).thenApply(done -> response);
    }

    private CompletableFuture<?> epoch(
            String topic, OffsetForLeaderPartition requested, Predicate<PartitionId> isKept, EpochEndOffset response) {
        Optional<PartitionId> id = backend.partition(topic, Uuid.ZERO_UUID, requested.partition());
        Errors invalid = id.isPresent() && !isKept.test(id.get())
                ? Errors.INVALID_REQUEST
                : check(id, requested.currentLeaderEpoch());
        if (invalid != Errors.NONE) {
            response.setErrorCode(invalid.code());
            return DONE;
        }
        return ApiResults.attempt(
                () -> backend.handlers()
                        .listOffsets()
                        .endOf(id.orElseThrow(), requested.leaderEpoch())
                        .thenApply(found -> found.map(end ->
                                        response.setLeaderEpoch(end.epoch()).setEndOffset(end.endOffset()))
                                .orElse(response)),
                // Return NOT_LEADER_OR_FOLLOWER for every failure, because it is the only error that all clients retry
                // here.
                error -> response.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code()));
    }
}
