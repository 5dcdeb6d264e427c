package io.raftlog.raft;

/**
 * Extra time for an election when many groups elect at once. If a node dies, all groups that it led elect on the same
 * cores. With the timeout of a single election, candidates would compete with leaders that were just elected.
 */
public final class ElectionTimeoutMargin {
    private static final long PER_GROUP_MS = 15;
    /** The margin is limited, so that groups that cannot elect a leader do not delay the others. */
    private static final long MAX_MS = 1_000;

    private ElectionTimeoutMargin() {}

    /** @param leaderless number of groups without a leader, including the one in question */
    public static long extraMs(int leaderless) {
        return Math.min(MAX_MS, Math.max(0, leaderless - 1) * PER_GROUP_MS);
    }
}
