package io.raftlog.metadata.plan;

import io.raftlog.metadata.ClusterMembership;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.NodeState;
import io.raftlog.metadata.PlannedMove;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.plan.Layout.Node;
import io.raftlog.metadata.plan.Layout.Partition;
import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The moves that take replicas off the nodes that are not active, and that add the replicas which a recovery has given
 * up. A partition gets one move; if it needs another, a later plan has it.
 *
 * <p>Immutable.
 *
 * @param moves the most endangered partitions first
 * @param stranded the partitions that need a new replica, which no node can take
 */
public record RepairPlan(List<PlannedMove> moves, List<PartitionId> stranded) {
    public RepairPlan {
        moves = List.copyOf(moves);
        stranded = List.copyOf(stranded);
    }

    /** Deterministic. If no partition needs a repair or no node has room, the cost is one pass over the partitions. */
    public static RepairPlan of(MetadataImage image, PlanInputs inputs) {
        Set<Integer> leaving = new HashSet<>(image.membership().states().keySet());
        leaving.removeIf(nodeId -> inputs.networkFault() && image.membership().state(nodeId) == NodeState.DOWN);
        List<PartitionId> due = due(image, inputs, leaving);
        List<Integer> receivers = image.nodes().values().stream()
                .filter(node -> image.membership().state(node.nodeId()) == NodeState.ACTIVE
                        && inputs.mayReceive(node.nodeId())
                        && image.replicasOn(node.nodeId()) < node.capacity())
                .map(RegisteredNode::nodeId)
                .toList();
        if (due.stream().allMatch(id -> image.replicas(id).containsAll(receivers))) {
            return new RepairPlan(List.of(), due);
        }
        var layout = new Layout(image, inputs);
        List<Partition> partitions = due.stream()
                .map(layout::partition)
                .sorted(Comparator.comparingInt(
                        partition -> inputs.responding(partition.current).size()))
                .toList();
        List<PlannedMove> moves = new ArrayList<>();
        List<PartitionId> stranded = new ArrayList<>();
        for (Partition partition : partitions) {
            // A queued move is dropped only if the partition gets another.
            List<Integer> queued = partition.target();
            layout.assign(partition, partition.current);
            replenish(partition, layout, image)
                    .or(() -> evacuate(partition, layout, image.membership(), inputs, leaving))
                    .ifPresentOrElse(moves::add, () -> {
                        layout.assign(partition, queued);
                        stranded.add(partition.id);
                    });
        }
        return new RepairPlan(moves, stranded);
    }

    private static List<PartitionId> due(MetadataImage image, PlanInputs inputs, Set<Integer> leaving) {
        ClusterMembership membership = image.membership();
        List<PartitionId> due = new ArrayList<>();
        for (RegisteredTopic topic : image.topics().values()) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                List<Integer> replicas = topic.partitions().get(number).replicas();
                if (replicas.size() == topic.partitions().get(number).replicationFactor()
                        && Collections.disjoint(leaving, replicas)) {
                    continue;
                }
                PartitionId id = topic.partitionId(number);
                boolean free = membership
                        .reassignment(id)
                        .map(step -> isReplaced(step, inputs) || isBlocked(step, membership, inputs))
                        .orElse(true);
                if (free && !inputs.lacksMajority(replicas)) {
                    due.add(id);
                }
            }
        }
        return due;
    }

    /** Whether a queued move gives way, because it repairs nothing or because its receiver cannot take it. */
    private static boolean isReplaced(Reassignment step, PlanInputs inputs) {
        return step.yieldsToRepair() && (!step.reason().isRepair() || !inputs.mayReceive(step));
    }

    /** Whether a rebuild needs the vote of a lost node. A leaving node that responds still votes. */
    private static boolean isBlocked(Reassignment step, ClusterMembership membership, PlanInputs inputs) {
        return membership.waitsForLostNode(step)
                && step.target().stream().filter(step::needsVoteOf).anyMatch(inputs.silent()::contains);
    }

    private static Optional<PlannedMove> replenish(Partition partition, Layout layout, MetadataImage image) {
        if (partition.current.size() >= image.replicationFactor(partition.id)) {
            return Optional.empty();
        }
        return layout.receiver(partition, null, node -> true).map(incoming -> {
            layout.add(partition, incoming);
            return partition.toMove(Reassignment.Reason.REPLENISH);
        });
    }

    private static Optional<PlannedMove> evacuate(
            Partition partition, Layout layout, ClusterMembership membership, PlanInputs inputs, Set<Integer> leaving) {
        Optional<Node> silentFirst = partition.nodes.stream()
                .filter(node -> leaving.contains(node.id))
                .min(Comparator.comparing(node -> !inputs.silent().contains(node.id)));
        return silentFirst.flatMap(outgoing -> layout.receiver(partition, outgoing, node -> true)
                .map(incoming -> {
                    layout.move(partition, outgoing, incoming);
                    return partition.toMove(reason(membership.state(outgoing.id)));
                }));
    }

    private static Reassignment.Reason reason(NodeState state) {
        return state == NodeState.DRAINING || state == NodeState.LEAVING
                ? Reassignment.Reason.DRAIN
                : Reassignment.Reason.NODE_DOWN;
    }
}
