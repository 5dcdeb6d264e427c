package io.raftlog.raft.workaround;

import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;

/**
 * Ensures that no leader runs once its replica has closed the Raft log.
 *
 * <p>Defect: Ratis closes a replica without holding the replica's lock. So the leader's event thread may still be using
 * the log, and an election that has just been won may start a leader that nothing stops. Ratis 3.3.1 · Upstream: none
 * found · Tests: {@code UnexpectedCloseTest}, {@code OvertakenElectionTest}
 */
public final class ClosingLeader {
    private ClosingLeader() {}

    /**
     * Aborts the start of a leader if the replica is closing. Call this when Ratis announces the new leader. A close
     * that begins after this check finds the leader and stops it.
     *
     * @throws IllegalStateException if the replica is closing or closed; Ratis' election thread ignores it
     */
    public static void requireOpen(DivisionInfo replica) {
        if (!replica.isAlive()) {
            throw new IllegalStateException("the replica has closed during its election");
        }
    }

    /**
     * Waits until the leader has finished starting or handling its current event. Call this after the leader or the
     * replica is marked as stopped, when no new event can start.
     */
    public static void awaitCurrentEvent(RaftServer.Division division) {
        synchronized (division) {
            // Acquiring the lock is enough. The event thread holds this lock from its leadership check until it has
            // handled the event.
        }
    }
}
