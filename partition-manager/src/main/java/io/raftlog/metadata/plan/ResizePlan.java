package io.raftlog.metadata.plan;

import io.raftlog.metadata.LeaderPreference;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.PlannedMove;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.plan.Layout.Node;
import io.raftlog.metadata.plan.Layout.Partition;
import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Chooses the replicas that a topic gains or loses when its replication factor changes. */
public final class ResizePlan {
    private ResizePlan() {}

    /**
     * Returns a move for each partition that neither has this replication factor nor is on its way to it. Deterministic.
     *
     * @return empty if too few nodes can take a replica of some partition
     */
    public static Optional<List<PlannedMove>> moves(
            MetadataImage image, PlanInputs inputs, RegisteredTopic topic, int replicationFactor) {
        var layout = new Layout(image, inputs);
        var preference = new LeaderPreference(image, topic);
        List<PlannedMove> moves = new ArrayList<>();
        for (PartitionId id : topic.partitionIds().toList()) {
            if (image.targetReplicationFactor(id) == replicationFactor) {
                continue;
            }
            Partition partition = layout.partition(id);
            partition.ignoreDeparted();
            while (partition.nodes.size() < replicationFactor) {
                Optional<Node> receiver = layout.receiver(partition, null, node -> true);
                if (receiver.isEmpty()) {
                    return Optional.empty();
                }
                layout.add(partition, receiver.get());
            }
            while (partition.nodes.size() > replicationFactor) {
                Node dropped = surplus(partition, preference.preferredLeader(id.partition()));
                layout.assign(
                        partition,
                        partition.target().stream()
                                .filter(nodeId -> nodeId != dropped.id)
                                .toList());
            }
            moves.add(partition.toMove(Reassignment.Reason.REQUESTED));
        }
        return Optional.of(moves);
    }

    /** The replica to drop: one that is unavailable, or else a follower in the most crowded rack, on the fullest node. */
    private static Node surplus(Partition partition, int preferredLeader) {
        return Collections.max(
                partition.nodes,
                Comparator.comparing((Node node) -> !node.available)
                        .thenComparing(node -> node.id != preferredLeader)
                        .thenComparingInt(node -> partition.replicasIn(node.rack, null))
                        .thenComparingInt(node -> node.replicasOf(partition.topicId()))
                        .thenComparingInt(node -> node.replicas));
    }
}
