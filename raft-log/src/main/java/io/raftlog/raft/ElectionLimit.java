package io.raftlog.raft;

/**
 * The number of elections that a node may run concurrently. Too many would all time out and be retried. Too few leave
 * the CPUs idle while votes cross the network and wait for the disk. So the limit grows with each election that is won
 * quickly, and shrinks with each one that takes long.
 *
 * <p>Not thread-safe.
 */
public final class ElectionLimit {
    /** This many elections finish within the election timeout even if three nodes share two cores. */
    public static final int MIN = 16;

    public static final int MAX = 64;

    /**
     * Groups with fewer attempts get a slot first. A busy group is ranked as if it had made this many attempts fewer.
     */
    public static final int BUSY_BONUS = 2;

    /** An election is slow if it takes longer than this. A second attempt would soon disturb it. */
    static final long TARGET_MS = 1_000;

    private int limit;

    public ElectionLimit(int initial) {
        this.limit = initial;
    }

    public int get() {
        return limit;
    }

    /** Records the end of an election. One that fails quickly lacks a majority, and says nothing about the load. */
    public void ended(long durationMs, boolean hasLeader) {
        if (durationMs > TARGET_MS) {
            limit = Math.max(MIN, limit - 1);
        } else if (hasLeader) {
            limit = Math.min(MAX, limit + 1);
        }
    }
}
