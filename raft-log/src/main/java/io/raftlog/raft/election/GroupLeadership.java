package io.raftlog.raft.election;

import java.util.UUID;

/**
 * Whether a group has a leader, as far as this node knows.
 *
 * <p>Immutable.
 *
 * @param inRoleMs the time since this replica last changed its role or received a vote request in a new term; 0 if a
 *     leader is known
 */
record GroupLeadership(UUID group, State state, long inRoleMs) {
    enum State {
        LED,
        /** No leader is known, and this replica is a voting follower. */
        LEADERLESS,
        /** No leader is known, and this replica is a candidate or a non-voter. */
        ELECTING
    }

    boolean isLed() {
        return state == State.LED;
    }
}
