package io.raftlog.broker.listener.kafka;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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
 * Handles ElectLeaders. Each leader transfers its leadership by itself once the preferred replica has caught up, so the
 * response only waits for that. Unclean elections could lose records and are always refused.
 *
 * <p>Thread-safe.
 */
final class ElectionRequests {

    /**
     * The longest wait for a transfer. It must be bounded, because a wait continues after its connection has closed.
     */
    private static final Duration MAX_WAIT = Duration.ofMinutes(5);

    /** A partition whose result depends on a leadership transfer. */
    private record Transfer(PartitionId id, int preferred, PartitionResult result) {}

    private final KafkaBackend backend;

    ElectionRequests(KafkaBackend backend) {
        this.backend = backend;
    }

    void serveIn(KafkaApis apis) {
        apis.<ElectLeadersRequest>serve(ApiKeys.ELECT_LEADERS, (context, request) -> elect(request));
    }

    private CompletableFuture<ElectLeadersResponseData> elect(ElectLeadersRequest body) {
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
        Stream<TopicPartitions> topics = all
                ? image.topics().values().stream()
                        .map(topic -> new TopicPartitions()
                                .setTopic(topic.name())
                                .setPartitions(
                                        IntStream.range(0, topic.partitions().size())
                                                .boxed()
                                                .toList()))
                : request.topicPartitions().stream();
        List<Transfer> transfers = new ArrayList<>();
        var response = new ElectLeadersResponseData()
                .setReplicaElectionResults(topics.map(topic -> elect(topic, all, unclean, transfers))
                        .toList());
        Map<PartitionId, Integer> preferred = new HashMap<>();
        transfers.forEach(transfer -> preferred.put(transfer.id(), transfer.preferred()));
        return backend.leaders().awaitLeaders(preferred, timeout).thenApply(timedOut -> {
            for (Transfer transfer : transfers) {
                if (timedOut.contains(transfer.id())) {
                    transfer.result()
                            .setErrorCode(Errors.REQUEST_TIMED_OUT.code())
                            .setErrorMessage("node " + transfer.preferred()
                                    + " does not lead yet; it will once it has caught up");
                }
            }
            return response;
        });
    }

    /** @param all whether the request is for all partitions; then those that need no election are omitted */
    private ReplicaElectionResult elect(TopicPartitions topic, boolean all, boolean unclean, List<Transfer> transfers) {
        return new ReplicaElectionResult()
                .setTopic(topic.topic())
                .setPartitionResult(topic.partitions().stream()
                        .map(partition -> elect(topic.topic(), partition, unclean, transfers))
                        .filter(result -> !all || result.errorCode() != Errors.ELECTION_NOT_NEEDED.code())
                        .toList());
    }

    private PartitionResult elect(String name, int partition, boolean unclean, List<Transfer> transfers) {
        Optional<RegisteredTopic> topic = backend.metadata()
                .image()
                .topic(name)
                .filter(known ->
                        partition >= 0 && partition < known.partitions().size());
        if (topic.isEmpty()) {
            return result(partition, Errors.UNKNOWN_TOPIC_OR_PARTITION, "there is no such partition");
        }
        PartitionId id = topic.get().partitionId(partition);
        int preferred = topic.get().partitions().get(partition).preferredLeader();
        int leader = backend.leaders().leaderId(id);
        if (leader == preferred || (unclean && leader != 0)) {
            return result(partition, Errors.ELECTION_NOT_NEEDED, "node " + leader + " leads");
        } else if (unclean) {
            return result(
                    partition,
                    Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE,
                    "a replica that lacks acknowledged records never leads: start a majority of its replicas");
        } else if (backend.leaders().isSuspected(preferred)) {
            return result(
                    partition,
                    Errors.PREFERRED_LEADER_NOT_AVAILABLE,
                    "node " + preferred + " is unreachable: start it");
        }
        PartitionResult result = result(partition, Errors.NONE, null);
        transfers.add(new Transfer(id, preferred, result));
        return result;
    }

    private static PartitionResult result(int partition, Errors error, @Nullable String message) {
        return new PartitionResult()
                .setPartitionId(partition)
                .setErrorCode(error.code())
                .setErrorMessage(message);
    }
}
