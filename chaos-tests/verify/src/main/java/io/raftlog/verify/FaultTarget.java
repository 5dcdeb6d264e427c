package io.raftlog.verify;

/** The role of the node that a fault affects. The actual node is chosen when the fault starts. */
public enum FaultTarget {
    /** The leader of the first partition. */
    LEADER,
    /** A node that is a follower of the first partition. */
    FOLLOWER,
    /** The leader of the metadata group. */
    METADATA_LEADER,
    ANY
}
