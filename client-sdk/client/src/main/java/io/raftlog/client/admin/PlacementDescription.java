package io.raftlog.client.admin;

import io.raftlog.model.NodeAddress;
import java.util.List;

/**
 * The nodes of a cluster, and the replica moves in progress.
 *
 * <p>Immutable.
 *
 * @param nodes the nodes, ordered by id
 * @param moves the moves, in the order in which they were requested
 */
public record PlacementDescription(List<Member> nodes, List<ReplicaMove> moves) {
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
     * @param leads the number of partitions that have the node as their preferred leader
     */
    public record Member(int nodeId, NodeAddress address, State state, int replicas, int leads) {}

    public PlacementDescription {
        nodes = List.copyOf(nodes);
        moves = List.copyOf(moves);
    }
}
