package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.LeaderHandler;
import io.raftlog.broker.api.LeaderHandler.Election;
import io.raftlog.common.Futures;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.List;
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

/**
 * Translates ElectLeaders for {@link LeaderHandler#elect}.
 *
 * <p>Thread-safe.
 */
final class ElectionRequests {

    /** The longest wait for a leadership transfer. The wait also ends when the client disconnects. */
    private static final Duration MAX_WAIT = Duration.ofMinutes(5);

    private final KafkaBackend backend;

    ElectionRequests(KafkaBackend backend) {
        this.backend = backend;
    }

    void serveIn(KafkaApis apis) {
        apis.<ElectLeadersRequest>serve(
                ApiKeys.ELECT_LEADERS, (context, request) -> elect(request, backend.access(context)));
    }

    private CompletableFuture<ElectLeadersResponseData> elect(ElectLeadersRequest body, RequestAccess access) {
        ElectLeadersRequestData request = body.data();
        boolean none =
                request.topicPartitions() != null && request.topicPartitions().isEmpty();
        if (!none && Stream.of(ElectionType.values()).noneMatch(type -> type.value == request.electionType())) {
            return CompletableFuture.completedFuture((ElectLeadersResponseData) body.getErrorResponse(
                            new InvalidRequestException("unknown election type " + request.electionType()))
                    .data());
        }
        boolean unclean = request.electionType() == ElectionType.UNCLEAN.value;
        Duration timeout = Duration.ofMillis(Math.min(Math.max(0, request.timeoutMs()), MAX_WAIT.toMillis()));
        MetadataImage image = backend.metadata().image();
        boolean all = request.topicPartitions() == null;
        List<TopicPartitions> topics = all
                ? image.topics().values().stream()
                        .map(ElectionRequests::allPartitions)
                        .toList()
                : List.copyOf(request.topicPartitions());
        List<PartitionId> ids = topics.stream()
                .flatMap(topic ->
                        topic.partitions().stream().flatMap(index -> image.partition(topic.topic(), index).stream()))
                .toList();
        return Futures.mapCancellable(backend.leaders().elect(ids, unclean, timeout), elections -> {
            var response = new ElectLeadersResponseData();
            for (TopicPartitions topic : topics) {
                List<PartitionResult> results = topic.partitions().stream()
                        .map(index -> result(
                                        image.partition(topic.topic(), index).map(elections::get))
                                .setPartitionId(index))
                        .filter(result -> !all || result.errorCode() != Errors.ELECTION_NOT_NEEDED.code())
                        .toList();
                if (!all || access.sees(topic.topic())) {
                    response.replicaElectionResults()
                            .add(new ReplicaElectionResult()
                                    .setTopic(topic.topic())
                                    .setPartitionResult(results));
                }
            }
            return response;
        });
    }

    private static TopicPartitions allPartitions(RegisteredTopic topic) {
        return new TopicPartitions()
                .setTopic(topic.name())
                .setPartitions(
                        IntStream.range(0, topic.partitions().size()).boxed().toList());
    }

    private static PartitionResult result(Optional<Election> election) {
        return new PartitionResult()
                .setErrorCode(election.map(ElectionRequests::error)
                        .orElse(Errors.UNKNOWN_TOPIC_OR_PARTITION)
                        .code())
                .setErrorMessage(election.isPresent() ? election.get().message() : "there is no such partition");
    }

    private static Errors error(Election election) {
        return switch (election.outcome()) {
            case ELECTED -> Errors.NONE;
            case NOT_NEEDED -> Errors.ELECTION_NOT_NEEDED;
            case UNCLEAN_REFUSED -> Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE;
            case PREFERRED_UNAVAILABLE -> Errors.PREFERRED_LEADER_NOT_AVAILABLE;
            case TIMED_OUT -> Errors.REQUEST_TIMED_OUT;
        };
    }
}
