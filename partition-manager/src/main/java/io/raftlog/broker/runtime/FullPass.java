package io.raftlog.broker.runtime;

import io.raftlog.raft.GroupActivity;

/**
 * Tells a task that follows events when to visit all replicas anyway: in its first pass, and then once in each {@link
 * GroupActivity#FULL_PASS_INTERVAL}.
 *
 * <p>Not thread-safe.
 */
public final class FullPass {
    private boolean begun;
    private long lastNanos;

    /**
     * Returns whether a full pass is due. If so, the next interval starts now.
     *
     * @param nowNanos by {@link System#nanoTime}
     */
    public boolean isDue(long nowNanos) {
        if (begun && nowNanos - lastNanos < GroupActivity.FULL_PASS_INTERVAL.toNanos()) {
            return false;
        }
        begun = true;
        lastNanos = nowNanos;
        return true;
    }
}
