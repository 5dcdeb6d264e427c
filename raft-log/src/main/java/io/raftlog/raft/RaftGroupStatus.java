package io.raftlog.raft;

import java.util.List;

/**
 * The status of a Raft group, as seen by this node.
 *
 * <p>Immutable.
 *
 * @param leaderId the node id of the leader; 0 if unknown
 * @param leaderReady whether this node leads and has applied an entry of its own term
 * @param followers empty if this node does not lead
 */
public record RaftGroupStatus(
        long term,
        int leaderId,
        boolean leader,
        boolean leaderReady,
        long commitIndex,
        long appliedIndex,
        List<Follower> followers) {

    /**
     * The replication progress of a follower, as seen by the leader.
     *
     * @param inSync whether it votes, responds, and gets each committed entry within three seconds. It can then take part in the
     *     next commit if another replica stops
     */
    public record Follower(int nodeId, long entriesBehind, long lastContactMs, boolean inSync) {}

    public RaftGroupStatus {
        followers = List.copyOf(followers);
    }
}
