package io.raftlog.raft;

/**
 * Extends the election timeout when many groups hold elections at once. When a node fails, the elections of all groups
 * that it led compete for the same CPUs. With the normal timeout, new candidates would depose leaders that were just
 * elected.
 */
public final class ElectionTimeoutMargin {
    private static final long PER_GROUP_MS = 15;
    /**
     * The maximum extension of the election timeout. Without this cap, groups that stay leaderless would keep delaying
     * the elections of other groups.
     */
    private static final long MAX_MS = 1_000;

    private ElectionTimeoutMargin() {}

    /** @param leaderless number of groups without a leader, including the one in question */
    public static long extraMs(int leaderless) {
        return Math.min(MAX_MS, Math.max(0, leaderless - 1) * PER_GROUP_MS);
    }
}
