package io.raftlog.protocol;

/** How a node's notice affects the health of the cluster. */
public enum Severity {
    /** The operator must act. The cluster is not healthy. */
    PROBLEM,
    /** The finding may be intended, or the node cannot judge it. The cluster stays healthy. */
    WARNING,
    /** A past event that needs no action. */
    RESOLVED
}
