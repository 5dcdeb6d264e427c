package io.raftlog.verify;

/** The node to hit with a fault. It is chosen when the fault starts. */
public enum FaultTarget {
    /** The leader of the first partition. */
    LEADER,
    /** A follower of the first partition. */
    FOLLOWER,
    /** The leader of the metadata group. */
    METADATA_LEADER,
    ANY
}
