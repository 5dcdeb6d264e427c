package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.READ;

import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.hosted.KafkaGroups;
import io.raftlog.common.Futures;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.QueueCounts;
import io.raftlog.protocol.v1.QueueStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.DeleteShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.DescribeShareGroupOffsetsRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.ShareGroupHeartbeatRequest;

/**
 * Handles the heartbeats of share groups, and the requests about their start offsets (KIP-932).
 *
 * <p>Thread-safe.
 */
final class ShareGroupRequests {
    private static final long UNKNOWN = -1;

    private final KafkaBackend backend;
    private final KafkaGroups groups;

    ShareGroupRequests(KafkaBackend backend) {
        this.backend = backend;
        this.groups = backend.groups();
    }

    void serveIn(KafkaApis apis) {
        apis.<ShareGroupHeartbeatRequest>serve(
                ApiKeys.SHARE_GROUP_HEARTBEAT,
                (context, request) -> groups.shareHeartbeat(
                        context,
                        request.data(),
                        topic -> backend.access(context).check(READ, Optional.of(topic)) == Errors.NONE));
        apis.<DescribeShareGroupOffsetsRequest>serve(ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, (context, request) -> {
            RequestAccess access = backend.access(context);
            return Futures.inBatches(
                            Duplicates.limit(request.data().groups(), DescribeShareGroupOffsetsRequestGroup::groupId),
                            1,
                            group -> describe(group, access))
                    .thenApply(new DescribeShareGroupOffsetsResponseData()::setGroups);
        });
        apis.<AlterShareGroupOffsetsRequest>serve(
                ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
                (context, request) -> ApiResults.attempt(request, () -> alter(context, request.data())));
        apis.<DeleteShareGroupOffsetsRequest>serve(
                ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
                (context, request) ->
                        ApiResults.attempt(request, () -> delete(request.data(), backend.access(context))));
    }

    private CompletableFuture<DescribeShareGroupOffsetsResponseGroup> describe(
            DescribeShareGroupOffsetsRequestGroup request, RequestAccess access) {
        var response = new DescribeShareGroupOffsetsResponseGroup().setGroupId(request.groupId());
        MetadataImage image = backend.metadata().image();
        Set<String> named = Stream.ofNullable(request.topics())
                .flatMap(List::stream)
                .map(DescribeShareGroupOffsetsRequestTopic::topicName)
                .collect(Collectors.toSet());
        Predicate<PartitionId> selected = id -> image.topic(id.topicId())
                .filter(topic ->
                        (request.topics() == null || named.contains(topic.name())) && access.sees(topic.name()))
                .isPresent();
        return ApiResults.attempt(
                () -> {
                    access.require(DESCRIBE.group(request.groupId()));
                    return groups.describeQueue(request.groupId(), selected)
                            .thenApply(statuses -> response.setTopics(
                                    (request.topics() == null ? topicsOf(statuses.keySet(), image) : request.topics())
                                            .stream()
                                                    .map(topic -> describe(topic, statuses, image, access))
                                                    .toList()));
                },
                error -> response.setErrorCode(error.error().code()).setErrorMessage(error.message()));
    }

    private static List<DescribeShareGroupOffsetsRequestTopic> topicsOf(
            Set<PartitionId> partitions, MetadataImage image) {
        return partitions.stream().collect(Collectors.groupingBy(PartitionId::topicId)).entrySet().stream()
                .map(topic -> new DescribeShareGroupOffsetsRequestTopic()
                        .setTopicName(image.topic(topic.getKey()).orElseThrow().name())
                        .setPartitions(topic.getValue().stream()
                                .map(PartitionId::partition)
                                .sorted()
                                .toList()))
                .toList();
    }

    private static DescribeShareGroupOffsetsResponseTopic describe(
            DescribeShareGroupOffsetsRequestTopic request,
            Map<PartitionId, QueueStatus> statuses,
            MetadataImage image,
            RequestAccess access) {
        var response = new DescribeShareGroupOffsetsResponseTopic().setTopicName(request.topicName());
        Errors denied = access.check(DESCRIBE.topic(request.topicName()));
        if (denied == Errors.NONE) {
            image.topic(request.topicName()).ifPresent(topic -> response.setTopicId(KafkaBackend.uuid(topic.id())));
        }
        for (int partition : new LinkedHashSet<>(request.partitions())) {
            var data = new DescribeShareGroupOffsetsResponsePartition()
                    .setPartitionIndex(partition)
                    .setErrorCode(denied.code())
                    .setStartOffset(UNKNOWN);
            QueueStatus status = image.partition(request.topicName(), partition)
                    .map(statuses::get)
                    .orElse(null);
            if (status != null && status.hasError()) {
                data.setErrorCode(Errors.LEADER_NOT_AVAILABLE.code())
                        .setErrorMessage(status.getError().getMessage());
            } else if (status != null) {
                QueueCounts counts = status.getCounts();
                data.setStartOffset(status.getStartOffset())
                        .setLeaderEpoch(status.getLeaderEpoch())
                        .setLag(counts.getWaiting() + counts.getInFlight() + counts.getDelayed());
            }
            response.partitions().add(data);
        }
        return response;
    }

    private CompletableFuture<ApiMessage> alter(RequestContext context, AlterShareGroupOffsetsRequestData request) {
        RequestAccess access = backend.access(context);
        MetadataImage image = backend.metadata().image();
        var response = new AlterShareGroupOffsetsResponseData();
        Map<PartitionId, AlterShareGroupOffsetsResponsePartition> results = new HashMap<>();
        List<Offset> offsets = new ArrayList<>();
        for (AlterShareGroupOffsetsRequestTopic topic : request.topics()) {
            Errors denied = access.check(READ.topic(topic.topicName()));
            var listed = new AlterShareGroupOffsetsResponseTopic().setTopicName(topic.topicName());
            response.responses().add(listed);
            if (denied == Errors.NONE) {
                image.topic(topic.topicName()).ifPresent(found -> listed.setTopicId(KafkaBackend.uuid(found.id())));
            }
            for (AlterShareGroupOffsetsRequestPartition partition : topic.partitions()) {
                Optional<PartitionId> id = image.partition(topic.topicName(), partition.partitionIndex());
                Errors error = denied == Errors.NONE && id.isEmpty() ? Errors.UNKNOWN_TOPIC_OR_PARTITION : denied;
                var result = new AlterShareGroupOffsetsResponsePartition()
                        .setPartitionIndex(partition.partitionIndex())
                        .setErrorCode(error.code());
                listed.partitions().add(result);
                if (error == Errors.NONE) {
                    results.put(id.orElseThrow(), result);
                    offsets.add(new Offset(id.orElseThrow(), topic.topicName(), partition.startOffset(), -1, ""));
                }
            }
        }
        return groups.resetQueue(context, request.groupId(), offsets).thenApply(failures -> {
            failures.forEach((id, refusal) -> Objects.requireNonNull(results.get(id))
                    .setErrorCode(KafkaErrors.of(refusal.code()).code())
                    .setErrorMessage(KafkaErrors.message(refusal)));
            return response;
        });
    }

    private CompletableFuture<ApiMessage> delete(DeleteShareGroupOffsetsRequestData request, RequestAccess access) {
        MetadataImage image = backend.metadata().image();
        Map<String, Errors> denials = new LinkedHashMap<>();
        request.topics().forEach(topic -> denials.put(topic.topicName(), access.check(READ.topic(topic.topicName()))));
        Set<String> allowed = denials.keySet().stream()
                .filter(name -> denials.get(name) == Errors.NONE)
                .collect(Collectors.toSet());
        return groups.deleteQueue(request.groupId(), allowed).thenApply(deleted -> {
            var response = new DeleteShareGroupOffsetsResponseData();
            denials.forEach((name, denied) -> {
                Optional<UUID> id = image.topic(name).map(RegisteredTopic::id).filter(deleted::contains);
                Errors error = denied == Errors.NONE && id.isEmpty() ? Errors.UNKNOWN_TOPIC_OR_PARTITION : denied;
                response.responses()
                        .add(new DeleteShareGroupOffsetsResponseTopic()
                                .setTopicName(name)
                                .setTopicId(id.map(KafkaBackend::uuid).orElse(Uuid.ZERO_UUID))
                                .setErrorCode(error.code()));
            });
            return response;
        });
    }
}
