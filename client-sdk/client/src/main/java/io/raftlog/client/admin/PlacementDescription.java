package io.raftlog.client.admin;

import io.raftlog.model.NodeAddress;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The nodes of a cluster, and the replica moves in progress.
 *
 * <p>Immutable.
 *
 * @param nodes the nodes, ordered by id
 * @param moves the moves, in the order in which they were requested
 * @param movesPaused see {@link Placement#setMovesPaused}
 */
public record PlacementDescription(List<Member> nodes, List<ReplicaMove> moves, boolean movesPaused) {
    /** The membership state of a node. */
    public enum State {
        ACTIVE,
        /** The node's replicas are being moved away, or all have been moved. The node stays in the cluster. */
        DRAINING,
        /** The node's replicas are being moved away; then the node is removed. */
        LEAVING,
        /** The node has been silent for {@code node.down.after.ms}; its replicas are created on other nodes. */
        DOWN
    }

    /**
     * A node and its share of the replicas.
     *
     * @param replicas the number of replicas that are assigned to the node
     * @param leads the number of partitions that the node leads, as far as the responding node knows
     * @param maintenanceUntil the end of the node's maintenance; empty if it is not in maintenance
     */
    public record Member(
            int nodeId,
            NodeAddress address,
            State state,
            int replicas,
            int leads,
            Optional<Instant> maintenanceUntil) {}

    public PlacementDescription {
        nodes = List.copyOf(nodes);
        moves = List.copyOf(moves);
    }
}
