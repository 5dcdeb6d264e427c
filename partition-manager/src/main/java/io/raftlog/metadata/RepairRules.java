package io.raftlog.metadata;

import io.raftlog.metadata.v1.Maintenance;
import io.raftlog.metadata.v1.NodeThrottles;

/**
 * Applies the commands that mark nodes as down or up, and those with which operators suspend repairs. The metadata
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
        return moves.deactivate(nodeId, NodeState.DOWN);
    }

    Decision nodeUp(int nodeId) {
        return membership.state(nodeId) == NodeState.DOWN ? moves.activate(nodeId) : draft.done();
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
        draft.change(it -> it.setRepair(new RepairState(
                membership.repair().maintenance(), paused, membership.repair().throttles())));
        return moves.settled();
    }

    Decision throttle(NodeThrottles command) {
        RepairState changed = membership.repair().withThrottles(command.getNodeId(), command.getRatesMap());
        if (draft.nodes().containsKey(command.getNodeId()) && !changed.equals(membership.repair())) {
            draft.change(it -> it.setRepair(changed));
        }
        return draft.done();
    }
}
