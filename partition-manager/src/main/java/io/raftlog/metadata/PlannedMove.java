package io.raftlog.metadata;

import io.raftlog.model.PartitionId;
import java.util.List;

/**
 * A change of a partition's replicas that was planned from an image, which may be stale when the change is applied.
 *
 * <p>Immutable.
 *
 * @param from the replicas in that image. The move is skipped if the partition has others by then
 * @param target the new replicas, the preferred leader first
 */
public record PlannedMove(PartitionId partition, List<Integer> from, List<Integer> target, Reassignment.Reason reason) {
    public PlannedMove {
        from = List.copyOf(from);
        target = List.copyOf(target);
    }

    /** Whether the move takes the replica off this node. */
    public boolean leaves(int nodeId) {
        return from.contains(nodeId) && !target.contains(nodeId);
    }
}
