package io.raftlog.metadata;

/** The state of a registered node. */
public enum NodeState {
    /** The node may hold replicas. */
    ACTIVE,
    /** The node's replicas are being moved to other nodes, and it gets no new ones. It stays in the cluster. */
    DRAINING,
    /** Like {@link #DRAINING}, but the node is removed from the cluster once it holds no replicas. */
    LEAVING,
    /** Like {@link #DRAINING}, because the node has been silent for too long. It becomes active when it returns. */
    DOWN
}
