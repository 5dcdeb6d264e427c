package io.raftlog.metadata;

import io.raftlog.model.PartitionId;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Moves and rebuilds replicas, in a draft of the metadata. Which replicas move, and when a queued move starts, is
 * decided outside the apply thread, in the package {@code plan}.
 *
 * <p>An instance handles a single command.
 */
final class ReplicaMoves {
    private final MetadataDraft draft;

    ReplicaMoves(MetadataDraft draft) {
        this.draft = draft;
    }

    /**
     * Queues the next replica move that brings the partition closer to the target. If only the order of the replicas
     * differs, they are reordered immediately. Target nodes that are no longer active are skipped, so the replicas
     * meant for them stay where they are. Replicas are added before any moves, and dropped after the last one.
     */
    void towards(PartitionId partition, List<Integer> target, Reassignment.Reason reason) {
        List<Integer> current = draft.replicas(partition);
        List<Integer> outgoing = without(current, target);
        List<Integer> incoming =
                without(target, current).stream().filter(draft::isActive).toList();
        int missing = target.size() - current.size();
        if (missing > 0 && incoming.size() >= missing) {
            resize(partition, target, incoming.subList(0, missing), List.of(), reason);
            return;
        }
        if (missing < 0 && current.containsAll(target)) {
            resize(partition, target, List.of(), outgoing, reason);
            return;
        }
        if (!incoming.isEmpty() && !outgoing.isEmpty()) {
            // A replica stays in its rack if it can, so that the partition keeps its racks between two steps.
            int to = incoming.stream()
                    .filter(nodeId -> inRackOf(nodeId, outgoing).isPresent())
                    .findFirst()
                    .orElse(incoming.get(0));
            int from = inRackOf(to, outgoing).orElse(outgoing.get(0));
            reassign(new Reassignment(partition, target, to, from, Reassignment.Phase.QUEUED).withReason(reason));
            return;
        }
        if (missing == 0 && outgoing.isEmpty() && !current.equals(target)) {
            draft.setReplicas(partition, target);
        }
        if (draft.membership().reassignment(partition).isPresent()) {
            end(partition);
        }
    }

    private void resize(
            PartitionId partition,
            List<Integer> target,
            List<Integer> incoming,
            List<Integer> outgoing,
            Reassignment.Reason reason) {
        reassign(new Reassignment(
                partition, target, incoming, outgoing, Reassignment.Phase.QUEUED, 0, List.of(), reason));
    }

    private Optional<Integer> inRackOf(int nodeId, List<Integer> nodeIds) {
        MetadataImage image = draft.before();
        return nodeIds.stream()
                .filter(other -> image.rackOf(other).equals(image.rackOf(nodeId)))
                .findFirst();
    }

    /** Queues a planned move, unless the metadata has changed in a way that the plan did not foresee. */
    void queue(PlannedMove move) {
        PartitionId partition = move.partition();
        boolean free = draft.membership()
                .reassignment(partition)
                .map(inProgress -> replaces(move, inProgress))
                .orElse(true);
        if (free && isValid(move) && isStillNeeded(move)) {
            towards(partition, move.target(), move.reason());
        }
    }

    private boolean replaces(PlannedMove move, Reassignment inProgress) {
        boolean repeats =
                inProgress.reason() == move.reason() && inProgress.target().equals(move.target());
        return (inProgress.yieldsToRepair() || draft.membership().waitsForLostNode(inProgress))
                && move.reason().isRepair()
                && !repeats;
    }

    private boolean isValid(PlannedMove move) {
        List<Integer> current = draft.replicas(move.partition());
        List<Integer> target = move.target();
        if (current.isEmpty()
                || !current.equals(move.from())
                || (target.size() != current.size() && target.size() != current.size() + 1)
                || Set.copyOf(target).size() != target.size()
                || !without(target, current).stream().allMatch(nodeId -> mayReceive(move.partition(), nodeId))) {
            return false;
        }
        if (target.size() == current.size()) {
            return true;
        }
        return move.reason() == Reassignment.Reason.REPLENISH
                && target.size() <= draft.before().replicationFactor(move.partition())
                && target.subList(0, current.size()).equals(current);
    }

    /** The log of an obsolete replica that is not deleted yet may conflict with a recovered log. */
    private boolean mayReceive(PartitionId partition, int nodeId) {
        return draft.isActive(nodeId) && !draft.membership().hasLeft(partition, nodeId);
    }

    /** Whether the nodes that a repair empties have not become active again. */
    private boolean isStillNeeded(PlannedMove move) {
        return !move.reason().isRepair()
                || without(move.from(), move.target()).stream()
                        .noneMatch(nodeId -> draft.membership().state(nodeId) == NodeState.ACTIVE);
    }

    private static List<Integer> without(List<Integer> nodeIds, List<Integer> others) {
        return nodeIds.stream().filter(nodeId -> !others.contains(nodeId)).toList();
    }

    /** Starts to copy, if the step is still queued. */
    void start(Reassignment step) {
        if (step.phase() == Reassignment.Phase.QUEUED
                && draft.membership().reassignment(step.partition()).equals(Optional.of(step))) {
            reassign(step.in(Reassignment.Phase.ADDING));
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
        reassign(new Reassignment(partition, draft.replicas(partition), nodeId, nodeId, Reassignment.Phase.REMOVING)
                .withReason(Reassignment.Reason.REBUILD));
    }

    /**
     * Starts a rebuild in place of a step that waits. An operator's move continues afterwards, unless it changes the
     * replication factor. The planner or the damaged replica's node requests any other again.
     */
    void rebuildBefore(Reassignment queued, int nodeId) {
        if (queued.reason() == Reassignment.Reason.REQUESTED
                && queued.target().size() == draft.replicas(queued.partition()).size()) {
            reassign(
                    new Reassignment(queued.partition(), queued.target(), nodeId, nodeId, Reassignment.Phase.REMOVING));
        } else {
            rebuild(queued.partition(), nodeId);
        }
    }

    /** Gives a node a state in which it receives no replicas, and ends the steps that rely on it. */
    Decision deactivate(int nodeId, NodeState state) {
        Collection<Reassignment> inProgress = draft.membership().reassignments().values();
        draft.change(it -> it.setState(nodeId, state));
        for (Reassignment step : inProgress) {
            if (!(step.adds(nodeId) || step.shrinksTo(nodeId)) || step.phase() == Reassignment.Phase.REVERTING) {
                continue;
            }
            if (!step.isRebuild()) {
                cancel(step);
            } else if (state == NodeState.DOWN) {
                abandonRebuild(step);
            } else {
                end(step.partition()); // The drain moves the replica to another node instead.
            }
        }
        return settled();
    }

    /**
     * Makes a node active again, and drops the queued moves that would empty it. Copies that have begun are completed,
     * because cancelling one costs an election.
     */
    Decision activate(int nodeId) {
        Collection<Reassignment> inProgress = draft.membership().reassignments().values();
        draft.change(it -> it.setState(nodeId, NodeState.ACTIVE));
        inProgress.stream()
                .filter(move ->
                        !move.isRebuild() && !move.isResize() && move.outgoing().contains(nodeId))
                .filter(move -> move.phase() == Reassignment.Phase.QUEUED)
                .forEach(this::cancel);
        return settled();
    }

    /**
     * Gives up a rebuild on a node that is down. The replica must first have left its Raft group. It is then dropped from
     * the partition, which the planner replenishes. If it stayed listed, a node that returns would not rebuild it.
     */
    void abandonRebuild(Reassignment step) {
        PartitionId partition = step.partition();
        List<Integer> others = without(draft.replicas(partition), step.incoming());
        if (step.phase() == Reassignment.Phase.ADDING) {
            reassign(step.in(Reassignment.Phase.REMOVING));
        } else if (step.phase() != Reassignment.Phase.REMOVING && !others.isEmpty()) {
            end(partition);
            draft.setReplicas(partition, others);
            draft.change(it -> it.leave(partition, step.rebuiltNode()));
        }
    }

    /** Stores the partition's reassignment: a new one, or the current one with a changed phase. */
    void reassign(Reassignment changed) {
        draft.change(it -> it.reassign(changed));
    }

    void end(PartitionId partition) {
        draft.change(it -> it.endReassignment(partition));
    }

    /** Finishes the command: removes leaving nodes that hold no replicas, and returns the decision. */
    Decision settled() {
        settle();
        return draft.done();
    }

    void settle() {
        for (RegisteredNode node : draft.before().nodes().values()) {
            if (draft.membership().state(node.nodeId()) == NodeState.LEAVING
                    && draft.nodes().size() > 1
                    && isEmpty(node.nodeId())) {
                draft.remove(node.nodeId(), node.directoryId());
            }
        }
    }

    boolean isEmpty(int nodeId) {
        return draft.replicasOn(nodeId) == 0
                && draft.membership().reassignments().values().stream().noneMatch(it -> it.involves(nodeId));
    }
}
