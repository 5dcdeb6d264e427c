package io.raftlog.broker.config;

/** The value of {@code cluster.state}: what the operator knows of the cluster. It matters only to a founder with an empty directory. */
public enum ClusterState {
    /** The node founds the cluster unless a node of an existing one calls it. */
    AUTO,
    /** The node founds the cluster without waiting for such a call. */
    NEW,
    /** The node never founds the cluster. */
    EXISTING
}
