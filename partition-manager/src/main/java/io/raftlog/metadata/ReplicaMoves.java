package io.raftlog.metadata;

import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Moves and rebuilds replicas, in a draft of the metadata.
 *
 * <p>An instance handles a single command.
 */
final class ReplicaMoves {
    /** The maximum number of reassignments that copy records from or to one node concurrently. */
    static final int MAX_COPIES_PER_NODE = 2;
    /** The maximum number of reassignments that copy records concurrently in the whole cluster. */
    static final int MAX_COPIES = 4;

    private final MetadataDraft draft;

    ReplicaMoves(MetadataDraft draft) {
        this.draft = draft;
    }

    /**
     * Returns a plan that starts from the placement that the replicas will have once all reassignments in progress have
     * completed.
     */
    RebalancePlan plan() {
        Map<PartitionId, List<Integer>> placed = new LinkedHashMap<>(draft.replicas());
        draft.membership().reassignments().values().forEach(it -> placed.put(it.partition(), it.target()));
        return new RebalancePlan(
                draft.activeNodes(),
                nodeId -> Objects.requireNonNull(draft.nodes().get(nodeId)).capacity(),
                placed);
    }

    /**
     * Queues the next replica move that brings the partition closer to the target. If only the order of the replicas
     * differs, they are reordered immediately. Target nodes that are no longer active are skipped, so the replicas
     * meant for them stay where they are.
     */
    void towards(PartitionId partition, List<Integer> target) {
        List<Integer> current = draft.replicas().getOrDefault(partition, List.of());
        Set<Integer> active = draft.activeNodes();
        Optional<Integer> outgoing =
                current.stream().filter(nodeId -> !target.contains(nodeId)).findFirst();
        Optional<Integer> incoming = target.stream()
                .filter(nodeId -> !current.contains(nodeId) && active.contains(nodeId))
                .findFirst();
        if (incoming.isPresent() && outgoing.isPresent()) {
            reassign(new Reassignment(partition, target, incoming.get(), outgoing.get(), Reassignment.Phase.QUEUED));
            return;
        }
        if (outgoing.isEmpty() && !current.equals(target)) {
            draft.setReplicas(partition, target);
        }
        if (draft.membership().reassignment(partition).isPresent()) {
            end(partition);
        }
    }

    /** Cancels a move. If it has started it is reverted step by step; otherwise it is dropped. */
    void cancel(Reassignment move) {
        if (move.phase() == Reassignment.Phase.QUEUED) {
            end(move.partition());
        } else {
            reassign(move.in(Reassignment.Phase.REVERTING));
        }
    }

    /** Starts to rebuild a replica in place, as a reassignment from its node to the same node. */
    void rebuild(PartitionId partition, int nodeId) {
        List<Integer> target = draft.replicas().getOrDefault(partition, List.of());
        reassign(new Reassignment(partition, target, nodeId, nodeId, Reassignment.Phase.REMOVING));
    }

    /** Stores the partition's reassignment: a new one, or the current one with a changed phase. */
    void reassign(Reassignment changed) {
        draft.change(it -> it.reassign(changed));
    }

    void end(PartitionId partition) {
        draft.change(it -> it.endReassignment(partition));
    }

    /** Moves every replica off a node where possible. Returns the partitions for which there is no other node. */
    List<PartitionId> evacuate(int nodeId) {
        List<PartitionId> unplaceable = new ArrayList<>();
        RebalancePlan plan = plan();
        for (PartitionId partition : List.copyOf(draft.replicas().keySet())) {
            if (draft.holds(partition, nodeId)
                    && draft.membership().reassignment(partition).isEmpty()) {
                plan.without(partition, nodeId)
                        .ifPresentOrElse(target -> towards(partition, target), () -> unplaceable.add(partition));
            }
        }
        return unplaceable;
    }

    /**
     * Finishes the command: starts queued moves, removes leaving nodes that hold no replicas, and returns the decision.
     */
    Decision settled() {
        settle();
        return draft.done();
    }

    void settle() {
        Collection<RegisteredNode> nodes = draft.before().nodes().values();
        for (RegisteredNode node : nodes) {
            if (draft.membership().state(node.nodeId()) != NodeState.ACTIVE) {
                evacuate(node.nodeId());
            }
        }
        replenish();
        startQueued();
        for (RegisteredNode node : nodes) {
            if (draft.membership().state(node.nodeId()) == NodeState.LEAVING && isEmpty(node.nodeId())) {
                draft.remove(node.nodeId(), node.directoryId());
            }
        }
    }

    /** Queues one more replica for each partition that is below its replication factor after a recovery. */
    private void replenish() {
        RebalancePlan plan = null;
        for (RegisteredTopic topic : draft.topics()) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                PartitionId partition = topic.partitionId(number);
                if (topic.partitions().get(number).replicas().size() < topic.replicationFactor()
                        && draft.membership().reassignment(partition).isEmpty()) {
                    plan = plan == null ? plan() : plan;
                    // Skip nodes that have not yet deleted their obsolete replica, because that replica's log may
                    // conflict with the recovered log.
                    plan.withOneMore(partition, nodeId -> !draft.membership().hasLeft(partition, nodeId))
                            .ifPresent(target -> reassign(new Reassignment(
                                    partition,
                                    target,
                                    target.get(target.size() - 1),
                                    Reassignment.NO_NODE,
                                    Reassignment.Phase.QUEUED)));
                }
            }
        }
    }

    boolean isEmpty(int nodeId) {
        return draft.replicas().values().stream().noneMatch(nodeIds -> nodeIds.contains(nodeId))
                && draft.membership().reassignments().values().stream().noneMatch(it -> it.involves(nodeId));
    }

    private void startQueued() {
        for (Reassignment queued :
                List.copyOf(draft.membership().reassignments().values())) {
            if (queued.phase() == Reassignment.Phase.QUEUED && canStart(queued)) {
                reassign(queued.in(Reassignment.Phase.ADDING));
            }
        }
    }

    private boolean canStart(Reassignment queued) {
        return copying(null) < MAX_COPIES
                && copying(queued.incoming()) < MAX_COPIES_PER_NODE
                && copying(queued.outgoing()) < MAX_COPIES_PER_NODE;
    }

    private long copying(@Nullable Integer nodeId) {
        return draft.membership().reassignments().values().stream()
                .filter(Reassignment::isCopying)
                .filter(it -> nodeId == null || it.involves(nodeId))
                .count();
    }
}
