package io.raftlog.tools.search;

/** A law that a history can break. */
enum Finding {
    /** An acknowledged record has no durable, intact copy, although no fault has destroyed the last one. */
    LAST_COPY_REMOVED,
    /** The faults have ended and the operator has followed the hints, but a record with an intact copy cannot be read. */
    UNREADABLE,
    /** As {@link #UNREADABLE}, for a partition that accepts no records. */
    UNWRITABLE,
    WRONG_BYTES,
    ABORTED_VALUE_READ,
    /** A reader has passed the offset of a committed record without getting it, or has got it at another offset. */
    LOGS_DIFFER,
    TWO_LEADERS_IN_A_TERM,
    /** Two Raft logs have different entries with the same index and term, or before such entries. */
    RAFT_LOGS_DIFFER,
    /** A node has quarantined a replica, although no step has harmed its files. */
    INTACT_REPLICA_QUARANTINED,
    /** A node has halted or was refused, although no step has harmed its files or its disk. */
    INTACT_NODE_STOPPED
}
