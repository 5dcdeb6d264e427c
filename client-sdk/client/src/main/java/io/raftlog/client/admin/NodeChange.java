package io.raftlog.client.admin;

/** A change of a node's membership in the cluster. */
public enum NodeChange {
    /** Moves all replicas to other nodes. The node stays in the cluster and gets no new replicas. */
    DRAIN,
    /** Ends {@link #DRAIN}: the node gets replicas again. */
    UNDRAIN,
    /** Removes the node from the cluster. Refused while it holds replicas. */
    REMOVE,
    /**
     * Rebuilds the node's replicas on other nodes, then removes the node. Use this for a node that is permanently lost.
     */
    REMOVE_WITH_REPLICAS
}
