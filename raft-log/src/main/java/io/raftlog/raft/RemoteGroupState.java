package io.raftlog.raft;

/** The result of probing another node for its replica of a Raft group. */
public enum RemoteGroupState {
    /** The node did not respond. */
    UNREACHABLE,
    /** The node has no replica of the group. */
    ABSENT,
    /** The node has a replica that is not open: it is being opened or closed, or is quarantined. */
    CLOSED,
    /** The node has a replica whose Raft log has never had an entry. */
    EMPTY,
    /** The node's Raft log has entries, so the group was in use before. */
    WRITTEN
}
