package io.raftlog.raft.workaround;

import org.apache.ratis.server.RaftServer;

/**
 * Lets a leader that is being closed finish its current event, such as an update of the commit index.
 *
 * <p>Defect: a replica closes its Raft log without its lock, so the leader's event thread may fail on the closed log.
 * Ratis 3.3.0 · Upstream: not searched · Test: {@code UnexpectedCloseTest}
 */
public final class LeaderEvents {
    private LeaderEvents() {}

    /** Waits for the event in progress. Call it once the leader is marked as stopped, so that no other event starts. */
    public static void awaitCurrent(RaftServer.Division division) {
        synchronized (division) {
            // The event thread holds this lock while it checks that it still leads, and during the event.
        }
    }
}
