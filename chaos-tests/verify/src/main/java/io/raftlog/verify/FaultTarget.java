package io.raftlog.verify;

/** The node to hit with a fault. Which one that is, is decided when the fault is injected. */
public enum FaultTarget {
    /** The leader of the first partition. */
    LEADER,
    /** A follower of the first partition. */
    FOLLOWER,
    /** The leader of the metadata group. */
    METADATA_LEADER,
    ANY
}
