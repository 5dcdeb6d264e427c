package io.raftlog.raft;

/** What the cluster's metadata and this node know about a replica, apart from its own files. */
public enum ReplicaHistory {
    /** The replica was never open on this node. Its log is empty because it has had no entry, so its vote counts. */
    NEW,
    /** Nothing is known. An empty directory may belong to a new replica, or to a replica that has lost its entries. */
    UNKNOWN,
    /** The replica has had entries and has voted. If its directory is empty, they were lost. */
    HELD_ENTRIES
}
