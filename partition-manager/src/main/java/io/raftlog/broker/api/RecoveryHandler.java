package io.raftlog.broker.api;

import io.raftlog.broker.storage.DataDirectory;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RecoveryPlan;
import io.raftlog.metadata.transaction.PartitionIds;
import io.raftlog.metadata.v1.ReplicaOfNode;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.RecoverRequest;
import io.raftlog.protocol.v1.RecoverResponse;
import java.util.concurrent.CompletableFuture;

/**
 * Plans and begins a recovery from a lost majority. It needs neither a ready node nor a quorum of the metadata.
 *
 * <p>Thread-safe.
 */
public record RecoveryHandler(String clusterId, Coordinator coordinator) {

    /** See {@link io.raftlog.broker.cluster.recovery.RecoveryCoordinator#recover}. */
    @FunctionalInterface
    public interface Coordinator {
        CompletableFuture<RecoveryPlan> recover(String planId, boolean apply);
    }

    public CompletableFuture<RecoverResponse> handle(RecoverRequest request) {
        return coordinator.recover(request.getPlanId(), request.getApply()).thenApply(this::describe);
    }

    private RecoverResponse describe(RecoveryPlan plan) {
        MetadataImage image = plan.image();
        RecoverResponse.Builder response = RecoverResponse.newBuilder()
                .setClusterId(clusterId)
                .setPlanId(plan.id())
                .addAllSurvivors(plan.survivors())
                .addAllLostNodes(plan.lost())
                .setMetadataNodeId(plan.metadataWinner())
                .setPartitionCount(image.topics().values().stream()
                        .mapToInt(topic -> topic.partitions().size())
                        .sum());
        for (RecoveryPlan.Takeover takeover : plan.takeovers()) {
            response.addPartitionsBuilder()
                    .setTopic(image.topic(takeover.partition().topicId())
                            .orElseThrow()
                            .name())
                    .setPartition(takeover.partition().partition())
                    .setNodeId(takeover.winner())
                    .setHighWatermark(takeover.highWatermark())
                    .setEndOffset(takeover.endOffset())
                    .setEmpty(takeover.empty());
        }
        for (ReplicaOfNode replica : plan.abandoned()) {
            PartitionId id = PartitionIds.fromProto(replica.getPartition());
            response.addAbandonedBuilder()
                    .setNodeId(replica.getNodeId())
                    .setPartition(image.contains(id) ? image.nameOf(id) : "")
                    .setDirectory(DataDirectory.abandoned(id, RecoveryPlan.termOf(plan.generation()))
                            .toString());
        }
        return response.build();
    }
}
