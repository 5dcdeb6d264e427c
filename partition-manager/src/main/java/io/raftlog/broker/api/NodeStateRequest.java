package io.raftlog.broker.api;

/** A requested change of a node's state in the cluster. */
public enum NodeStateRequest {
    DRAIN,
    UNDRAIN,
    /** Refused while it holds replicas. */
    REMOVE,
    /** Its replicas are placed on other nodes first. */
    REMOVE_WITH_REPLICAS
}
