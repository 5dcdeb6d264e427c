package io.raftlog.raft;

/** What another node knows about a Raft group. */
public enum RemoteGroupState {
    /** The node did not respond. */
    UNREACHABLE,
    /** The node does not know the group. */
    ABSENT,
    /** The node has a replica whose Raft log has never had an entry. */
    EMPTY,
    /** The node's Raft log has entries, so the group was in use before. */
    WRITTEN
}
