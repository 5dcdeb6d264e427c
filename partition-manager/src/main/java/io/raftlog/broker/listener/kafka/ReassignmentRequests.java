package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.api.MembershipHandler;
import io.raftlog.broker.api.RequestMetadata;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.ChangeNodeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData.ListPartitionReassignmentsTopics;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.ListPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.UnregisterBrokerRequest;
import org.jspecify.annotations.Nullable;

/**
 * Handles AlterPartitionReassignments, ListPartitionReassignments and UnregisterBroker.
 *
 * <p>Thread-safe.
 */
final class ReassignmentRequests {
    private final KafkaBackend backend;

    ReassignmentRequests(KafkaBackend backend) {
        this.backend = backend;
    }

    void serveIn(KafkaApis apis) {
        apis.<ListPartitionReassignmentsRequest>serve(
                ApiKeys.LIST_PARTITION_REASSIGNMENTS,
                (context, request) -> CompletableFuture.completedFuture(
                        list(request.data(), backend.metadata().image(), backend.access(context))));
        apis.<AlterPartitionReassignmentsRequest>serve(
                ApiKeys.ALTER_PARTITION_REASSIGNMENTS, (context, request) -> move(request.data()));
        apis.<UnregisterBrokerRequest>serve(
                ApiKeys.UNREGISTER_BROKER,
                (context, request) -> remove(request.data().brokerId()));
    }

    /** Handles UnregisterBroker. It fails while the node holds replicas, which must be reassigned first. */
    private CompletableFuture<UnregisterBrokerResponseData> remove(int node) {
        var request = ChangeNodeRequest.newBuilder()
                .setNodeId(node)
                .setChange(ChangeNodeRequest.Change.REMOVE)
                .build();
        return backend.handlers()
                .membership()
                .changeNode(request)
                .thenApply(removed -> new UnregisterBrokerResponseData())
                .exceptionally(failure -> {
                    Refusal refusal = RequestException.unwrap(failure).refusal();
                    Errors error = refusal.code() == ErrorCode.UNKNOWN_NODE
                            ? Errors.BROKER_ID_NOT_REGISTERED
                            : KafkaErrors.ofController(refusal.code());
                    return new UnregisterBrokerResponseData()
                            .setErrorCode(error.code())
                            .setErrorMessage(KafkaErrors.message(refusal));
                });
    }

    private static ListPartitionReassignmentsResponseData list(
            ListPartitionReassignmentsRequestData request, MetadataImage image, RequestAccess access) {
        var response = new ListPartitionReassignmentsResponseData();
        for (RegisteredTopic topic : image.topics().values()) {
            List<OngoingPartitionReassignment> ongoing = new ArrayList<>();
            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                reassignment(topic, partition, image)
                        .filter(move -> isRequested(request.topics(), topic.name(), move.partitionIndex()))
                        .ifPresent(ongoing::add);
            }
            if (!ongoing.isEmpty() && access.sees(topic.name())) {
                response.topics()
                        .add(new OngoingTopicReassignment()
                                .setName(topic.name())
                                .setPartitions(ongoing));
            }
        }
        return response;
    }

    /** @param topics the requested topics; null for all topics */
    private static boolean isRequested(
            @Nullable List<ListPartitionReassignmentsTopics> topics, String name, int partition) {
        return topics == null
                || topics.stream()
                        .anyMatch(topic -> topic.name().equals(name)
                                && topic.partitionIndexes().contains(partition));
    }

    /**
     * Returns the ongoing reassignment of a partition. In-place rebuilds and cancelled reassignments are omitted,
     * because Kafka shows neither.
     */
    private static Optional<OngoingPartitionReassignment> reassignment(
            RegisteredTopic topic, int partition, MetadataImage image) {
        List<Integer> now = topic.partitions().get(partition).replicas();
        return image.membership()
                .reassignment(topic.partitionId(partition))
                .filter(step -> step.phase() != Reassignment.Phase.REVERTING
                        && !Set.copyOf(now).equals(Set.copyOf(step.target())))
                .map(step -> {
                    List<Integer> adding = without(step.target(), now);
                    List<Integer> all = new ArrayList<>(now);
                    all.addAll(adding);
                    return new OngoingPartitionReassignment()
                            .setPartitionIndex(partition)
                            .setReplicas(all)
                            .setAddingReplicas(adding)
                            .setRemovingReplicas(without(now, step.target()));
                });
    }

    private static List<Integer> without(List<Integer> nodes, List<Integer> others) {
        return nodes.stream().filter(node -> !others.contains(node)).toList();
    }

    private CompletableFuture<AlterPartitionReassignmentsResponseData> move(
            AlterPartitionReassignmentsRequestData request) {
        var response = new AlterPartitionReassignmentsResponseData()
                .setAllowReplicationFactorChange(request.allowReplicationFactorChange()
                        || request.topics().isEmpty());
        List<Supplier<CompletableFuture<ReassignablePartitionResponse>>> moves = new ArrayList<>();
        RequestMetadata metadata = backend.metadata().forRequest();
        for (ReassignableTopic topic : request.topics()) {
            var partitions = new ReassignableTopicResponse().setName(topic.name());
            response.responses().add(partitions);
            for (ReassignablePartition partition : topic.partitions()) {
                var result = new ReassignablePartitionResponse().setPartitionIndex(partition.partitionIndex());
                partitions.partitions().add(result);
                moves.add(
                        () -> move(topic.name(), partition, request.allowReplicationFactorChange(), result, metadata));
            }
        }
        return ApiResults.forEach(moves, Supplier::get).thenApply(done -> response);
    }

    private CompletableFuture<ReassignablePartitionResponse> move(
            String topic,
            ReassignablePartition partition,
            boolean mayResize,
            ReassignablePartitionResponse result,
            RequestMetadata metadata) {
        MembershipHandler membership = backend.handlers().membership();
        int index = partition.partitionIndex();
        List<Integer> target = partition.replicas();
        return ApiResults.attempt(
                () -> target == null
                        ? membership
                                .cancel(topic, index, metadata)
                                .thenApply(cancelled -> cancelled
                                        ? result
                                        : result.setErrorCode(Errors.NO_REASSIGNMENT_IN_PROGRESS.code()))
                        : membership
                                .reassign(topic, index, target, mayResize, metadata)
                                .thenApply(response -> result),
                error -> result.setErrorCode(error.error().code()).setErrorMessage(error.message()));
    }
}
