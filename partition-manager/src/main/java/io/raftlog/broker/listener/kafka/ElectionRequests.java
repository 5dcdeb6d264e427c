package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.listener.kafka.KafkaBackend.Leader;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ElectLeadersRequest;
import org.jspecify.annotations.Nullable;

/**
 * Answers who wants the preferred leaders to lead. Each leader hands over to the preferred one by itself, once that has caught
 * up; the answer waits for it. An unclean election, which could lose records, is always refused.
 *
 * <p>Thread-safe.
 */
final class ElectionRequests {
    private static final Duration LOOK_AGAIN = Duration.ofMillis(100);

    private final KafkaBackend backend;

    ElectionRequests(KafkaBackend backend) {
        this.backend = backend;
    }

    private record Asked(String topic, int partition) {}

    void serveIn(KafkaApis apis) {
        apis.<ElectLeadersRequest>serve(ApiKeys.ELECT_LEADERS, (context, request) -> elect(request));
    }

    private CompletableFuture<ElectLeadersResponseData> elect(ElectLeadersRequest asking) {
        ElectLeadersRequestData request = asking.data();
        boolean none =
                request.topicPartitions() != null && request.topicPartitions().isEmpty();
        if (!none && Stream.of(ElectionType.values()).noneMatch(type -> type.value == request.electionType())) {
            return CompletableFuture.completedFuture((ElectLeadersResponseData) asking.getErrorResponse(
                            new InvalidRequestException("unknown election type " + request.electionType()))
                    .data());
        }
        boolean unclean = request.electionType() == ElectionType.UNCLEAN.value;
        long deadline = System.nanoTime()
                + Duration.ofMillis(Math.max(0, request.timeoutMs())).toNanos();
        MetadataImage image = backend.metadata().image();
        boolean all = request.topicPartitions() == null;
        Stream<TopicPartitions> topics = all
                ? image.topics().values().stream()
                        .map(topic -> new TopicPartitions()
                                .setTopic(topic.name())
                                .setPartitions(
                                        IntStream.range(0, topic.partitions().size())
                                                .boxed()
                                                .toList()))
                : request.topicPartitions().stream();
        return ApiResults.all(topics.map(topic -> elect(topic, all, unclean, deadline))
                        .toList())
                .thenApply(results -> new ElectLeadersResponseData().setReplicaElectionResults(results));
    }

    /** @param all whether the request is for all partitions: then those where there is nothing to do are left out */
    private CompletableFuture<ReplicaElectionResult> elect(
            TopicPartitions topic, boolean all, boolean unclean, long deadline) {
        return ApiResults.all(topic.partitions().stream()
                        .map(partition -> elect(new Asked(topic.topic(), partition), unclean, deadline))
                        .toList())
                .thenApply(results -> new ReplicaElectionResult()
                        .setTopic(topic.topic())
                        .setPartitionResult(results.stream()
                                .filter(result -> !all || result.errorCode() != Errors.ELECTION_NOT_NEEDED.code())
                                .toList()));
    }

    private CompletableFuture<PartitionResult> elect(Asked asked, boolean unclean, long deadline) {
        Optional<RegisteredTopic> topic = backend.metadata()
                .image()
                .topic(asked.topic())
                .filter(known -> asked.partition() >= 0
                        && asked.partition() < known.partitions().size());
        if (topic.isEmpty()) {
            return told(asked, Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no such partition");
        }
        int preferred = topic.get().partitions().get(asked.partition()).preferredLeader();
        int leader = leader(topic.get(), asked.partition());
        if (leader == preferred || (unclean && leader != 0)) {
            return told(asked, Errors.ELECTION_NOT_NEEDED, "node " + leader + " leads");
        } else if (unclean) {
            return told(
                    asked,
                    Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE,
                    "a replica that lacks acknowledged records never leads: start a majority of its replicas");
        } else if (backend.liveness().suspects(preferred)) {
            return told(
                    asked, Errors.PREFERRED_LEADER_NOT_AVAILABLE, "node " + preferred + " is not reached: start it");
        }
        return handover(topic.get(), asked, preferred, deadline);
    }

    private CompletableFuture<PartitionResult> handover(
            RegisteredTopic topic, Asked asked, int preferred, long deadline) {
        if (leader(topic, asked.partition()) == preferred) {
            return told(asked, Errors.NONE, null);
        } else if (deadline - System.nanoTime() <= 0) {
            return told(
                    asked,
                    Errors.REQUEST_TIMED_OUT,
                    "node " + preferred + " does not lead yet; it will once it has caught up and stayed");
        }
        CompletableFuture<Void> pause = new CompletableFuture<>();
        backend.timer().after(LOOK_AGAIN, () -> pause.complete(null));
        return pause.thenCompose(over -> handover(topic, asked, preferred, deadline));
    }

    /** 0 if there is none. */
    private int leader(RegisteredTopic topic, int partition) {
        return backend.leader(topic.partitionId(partition)).map(Leader::nodeId).orElse(0);
    }

    private static CompletableFuture<PartitionResult> told(Asked asked, Errors error, @Nullable String why) {
        return CompletableFuture.completedFuture(new PartitionResult()
                .setPartitionId(asked.partition())
                .setErrorCode(error.code())
                .setErrorMessage(why));
    }
}
