package io.raftlog.raft.election;

import java.util.UUID;

/**
 * Whether a group has a leader, as far as this node knows.
 *
 * <p>Immutable.
 *
 * @param inRoleMs if there is no leader: how long ago this replica last changed its role, or received a vote request in
 *     a new term
 */
record GroupLeadership(UUID group, State state, long inRoleMs) {
    enum State {
        LED,
        /** No leader is known, and this replica is a follower with a vote. */
        LEADERLESS,
        /** No leader is known, and this replica is a candidate, or has no vote. */
        ELECTING
    }
}
