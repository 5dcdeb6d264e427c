package io.raftlog.metadata;

import io.raftlog.metadata.v1.Maintenance;
import io.raftlog.model.PartitionId;
import java.util.List;

/**
 * Applies the commands that mark nodes as down or up, and those with which operators hold repairs back. The metadata
 * leader proposes the first kind from an image that may be outdated, so a command that no longer fits has no effect.
 *
 * <p>An instance handles a single command.
 */
public final class RepairRules {
    /**
     * A node is marked as down only if this many other nodes are active. With fewer, no node could take its replicas,
     * and new topics with three replicas would be refused.
     */
    public static final int MIN_OTHER_NODES = 3;

    private final MetadataDraft draft;
    private final ReplicaMoves moves;
    /** The membership before the command. */
    private final ClusterMembership membership;

    RepairRules(MetadataDraft draft) {
        this.draft = draft;
        this.moves = new ReplicaMoves(draft);
        this.membership = draft.membership();
    }

    Decision nodeDown(int nodeId) {
        if (!draft.nodes().containsKey(nodeId)
                || membership.state(nodeId) != NodeState.ACTIVE
                || membership.inMaintenance(nodeId)
                || draft.activeNodes().stream().filter(other -> other != nodeId).count() < MIN_OTHER_NODES) {
            return draft.done();
        }
        draft.change(it -> it.setState(nodeId, NodeState.DOWN));
        for (Reassignment step : membership.reassignments().values()) {
            if (step.incoming() == nodeId && step.isRebuild()) {
                abandonRebuild(step);
            } else if (step.incoming() == nodeId && step.phase() != Reassignment.Phase.REVERTING) {
                moves.cancel(step);
            }
        }
        return moves.settled();
    }

    /**
     * Gives up a rebuild on a node that is down. The replica must first have left its Raft group. It is then dropped from
     * the partition, which the planner replenishes. If it stayed listed, a node that returns would not rebuild it.
     */
    void abandonRebuild(Reassignment step) {
        PartitionId partition = step.partition();
        List<Integer> others = draft.replicas(partition).stream()
                .filter(nodeId -> nodeId != step.incoming())
                .toList();
        if (step.phase() == Reassignment.Phase.ADDING) {
            moves.reassign(step.in(Reassignment.Phase.REMOVING));
        } else if (step.phase() != Reassignment.Phase.REMOVING && !others.isEmpty()) {
            moves.end(partition);
            draft.setReplicas(partition, others);
            draft.change(it -> it.leave(partition, step.incoming()));
        }
    }

    Decision nodeUp(int nodeId) {
        if (membership.state(nodeId) != NodeState.DOWN) {
            return draft.done();
        }
        // Copies that have begun are completed, because cancelling one costs an election.
        draft.change(it -> it.setState(nodeId, NodeState.ACTIVE));
        membership.reassignments().values().stream()
                .filter(move -> !move.isRebuild() && move.outgoing() == nodeId)
                .filter(move -> move.phase() == Reassignment.Phase.QUEUED)
                .forEach(moves::cancel);
        return moves.settled();
    }

    Decision maintenance(Maintenance command) {
        int nodeId = command.getNodeId();
        RepairState changed = membership.repair().withMaintenance(nodeId, command.getUntilMs());
        if (!draft.nodes().containsKey(nodeId) || changed.equals(membership.repair())) {
            return draft.done();
        }
        draft.change(it -> it.setRepair(changed));
        // An announcement that comes too late still ends the repair.
        return command.getUntilMs() > 0 ? nodeUp(nodeId) : draft.done();
    }

    Decision pauseMoves(boolean paused) {
        if (membership.movesPaused() == paused) {
            return draft.done();
        }
        draft.change(it -> it.setRepair(new RepairState(membership.repair().maintenance(), paused)));
        return moves.settled();
    }
}
