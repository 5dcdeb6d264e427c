package io.raftlog.raft;

/**
 * Whether a replica has held entries before, according to the cluster's metadata rather than the replica's own files.
 */
public enum ReplicaHistory {
    /**
     * The replica has never been opened on this node. It cannot have lost entries, so it may vote even with an empty
     * log.
     */
    NEW,
    /**
     * The history is unknown. An empty directory may belong to a new replica, or to a replica that has lost its
     * entries.
     */
    UNKNOWN,
    /** The replica has held entries and has voted before, so an empty directory means data loss. */
    HELD_ENTRIES
}
