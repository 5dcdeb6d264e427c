package io.raftlog.raft.election;

import java.util.UUID;

/**
 * Whether a group has a leader, as far as this node knows.
 *
 * <p>Immutable.
 *
 * @param inRoleMs the time since this replica last changed its role or received a vote request in a new term. If a
 *     leader is known, the time since the election timer has expired, or 0
 */
record GroupLeadership(UUID group, State state, long inRoleMs) {
    enum State {
        LED,
        /** This replica is a voting follower and knows no leader, or its election timer has expired. */
        LEADERLESS,
        /** No leader is known, and this replica is a candidate or a non-voter. */
        ELECTING
    }

    boolean isLed() {
        return state == State.LED;
    }
}
