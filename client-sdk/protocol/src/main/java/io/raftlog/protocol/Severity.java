package io.raftlog.protocol;

/** How a node's notice affects the health of the cluster. */
public enum Severity {
    /** The operator must act. The cluster is not healthy. */
    PROBLEM,
    /**
     * The reported condition may be intentional, or the node cannot tell whether it is harmful. The cluster still
     * counts as healthy.
     */
    WARNING,
    /** A past event that needs no action. */
    RESOLVED
}
