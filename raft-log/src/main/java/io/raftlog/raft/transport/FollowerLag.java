package io.raftlog.raft.transport;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether a follower is in sync, which means that it could take part in the next commit. That holds while it accepts
 * requests, and gets each committed entry within {@link #MAX_LAG_NANOS}, as with Kafka's {@code replica.lag.time.max.ms}. A new
 * leader presumes it until the first reply, so that an election does not shrink the ISR.
 *
 * <p>Not thread-safe. The caller supplies the time.
 */
final class FollowerLag {
    static final long MAX_LAG_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Whether the follower may still be opening a new group, in which case it refuses requests. */
    private boolean opening;

    private boolean accepting = true;
    private boolean timely = true;
    private boolean behind = true;

    /** While the follower is behind: the commit index at {@link #sinceNanos}. */
    private long target;

    private long sinceNanos;

    FollowerLag(boolean newGroup, long nowNanos) {
        this.opening = newGroup;
        this.sinceNanos = nowNanos;
    }

    /** Records whether the follower has accepted the last request. */
    void onReply(boolean accepted) {
        opening &= !accepted;
        accepting = accepted || opening;
        timely &= accepting;
    }

    /** @param matchIndex -1 if unknown */
    boolean isInSync(long matchIndex, long commitIndex, long nowNanos) {
        boolean inTime = nowNanos - sinceNanos < MAX_LAG_NANOS;
        if (matchIndex >= Math.max(0, commitIndex)) {
            behind = false;
            timely = true;
        } else if (behind && matchIndex < target) {
            timely &= inTime;
        } else {
            // The first target only stands for an unknown position, so reaching it shows nothing.
            timely = (behind && target > 0) ? inTime : timely;
            behind = true;
            target = commitIndex;
            sinceNanos = nowNanos;
        }
        return accepting && timely;
    }
}
