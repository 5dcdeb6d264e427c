package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;

import io.raftlog.broker.access.Permission;
import io.raftlog.broker.listener.kafka.KafkaBackend.Layout;
import io.raftlog.metadata.InternalState;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeTopicPartitionsRequest;

/**
 * Handles DescribeTopicPartitions, which is paginated with a cursor (KIP-966).
 *
 * <p>Thread-safe.
 */
final class TopicPartitionsRequests {
    private static final int MAX_PARTITIONS = 2_000;

    private final KafkaBackend backend;

    TopicPartitionsRequests(KafkaBackend backend) {
        this.backend = backend;
    }

    void serveIn(KafkaApis apis) {
        apis.<DescribeTopicPartitionsRequest>serve(
                ApiKeys.DESCRIBE_TOPIC_PARTITIONS, (context, request) -> describe(request, backend.access(context)));
    }

    private CompletableFuture<DescribeTopicPartitionsResponseData> describe(
            DescribeTopicPartitionsRequest request, RequestAccess access) {
        List<String> requested =
                request.data().topics().stream().map(TopicRequest::name).toList();
        var cursor = request.data().cursor();
        int limit = request.data().responsePartitionLimit();
        if (cursor != null
                && (cursor.partitionIndex() < 0 || !(requested.isEmpty() || requested.contains(cursor.topicName())))) {
            return CompletableFuture.completedFuture((DescribeTopicPartitionsResponseData)
                    request.getErrorResponse(Errors.INVALID_REQUEST.exception()).data());
        }
        String first = cursor == null ? "" : cursor.topicName();
        List<String> allowed = new ArrayList<>();
        List<DescribeTopicPartitionsResponseTopic> denied = new ArrayList<>();
        for (String name : new TreeSet<>(requested).tailSet(first)) {
            Errors error = access.check(DESCRIBE.topic(name));
            if (error == Errors.NONE) {
                allowed.add(name);
            } else {
                denied.add(
                        new DescribeTopicPartitionsResponseTopic().setName(name).setErrorCode(error.code()));
            }
        }
        return backend.metadata().imageWith(allowed).thenApply(image -> {
            var topics = new TreeSet<>(requested.isEmpty() ? image.topics().keySet() : allowed).tailSet(first);
            topics.removeIf(name -> !access.sees(name));
            int firstPartition = cursor != null && topics.contains(first) ? cursor.partitionIndex() : 0;
            DescribeTopicPartitionsResponseData page = page(image, topics, firstPartition, limit, access);
            page.topics().addAll(denied);
            return page;
        });
    }

    /**
     * @param firstPartition the partition at which the page starts in the first topic; the other topics start at
     *     partition 0
     */
    private DescribeTopicPartitionsResponseData page(
            MetadataImage image, SortedSet<String> topics, int firstPartition, int limit, RequestAccess access) {
        var response = new DescribeTopicPartitionsResponseData();
        int remaining = Math.max(1, Math.min(limit, MAX_PARTITIONS));
        int from = firstPartition;
        for (String name : topics) {
            if (remaining == 0) {
                return response.setNextCursor(new Cursor().setTopicName(name).setPartitionIndex(0));
            }
            var described = new DescribeTopicPartitionsResponseTopic()
                    .setName(name)
                    .setIsInternal(Topic.isInternal(name) || InternalState.isTopic(name))
                    .setTopicAuthorizedOperations(access.operations(true, new Permission.Resource.Topic(name)));
            response.topics().add(described);
            RegisteredTopic topic = image.topic(name).orElse(null);
            if (topic == null) {
                described.setErrorCode(KafkaErrors.ofMissingTopic(name).code());
                from = 0;
                continue;
            }
            described.setTopicId(KafkaBackend.uuid(topic.id()));
            int end = (int) Math.min(topic.partitions().size(), (long) from + remaining);
            for (int partition = from; partition < end; partition++) {
                described.partitions().add(partition(topic, partition));
                remaining--;
            }
            if (end < topic.partitions().size()) {
                return response.setNextCursor(new Cursor().setTopicName(name).setPartitionIndex(end));
            }
            from = 0;
        }
        return response;
    }

    private DescribeTopicPartitionsResponsePartition partition(RegisteredTopic topic, int partition) {
        Layout layout = backend.layout(topic, partition);
        return new DescribeTopicPartitionsResponsePartition()
                .setErrorCode(layout.error())
                .setPartitionIndex(partition)
                .setLeaderId(layout.leaderId())
                .setLeaderEpoch(layout.leaderEpoch())
                .setReplicaNodes(layout.replicas())
                .setIsrNodes(layout.inSync())
                .setEligibleLeaderReplicas(List.of())
                .setLastKnownElr(List.of())
                .setOfflineReplicas(layout.offline());
    }
}
