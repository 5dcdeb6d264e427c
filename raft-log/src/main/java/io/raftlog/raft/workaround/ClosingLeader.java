package io.raftlog.raft.workaround;

import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;

/**
 * Ensures that no leader runs once its replica has closed the Raft log.
 *
 * <p>Defect: a replica closes without its lock. So the leader's event thread may still be using the log, and an election
 * that has just been won may start a leader that nothing stops.
 * Ratis 3.3.0 · Upstream: none found · Tests: {@code UnexpectedCloseTest}, {@code OvertakenElectionTest}
 */
public final class ClosingLeader {
    private ClosingLeader() {}

    /**
     * Aborts the start of a leader if the replica is closing. Call it when Ratis announces the new leader. A later close
     * finds that leader and stops it.
     *
     * @throws IllegalStateException if the replica is closing or closed; Ratis' election thread ignores it
     */
    public static void requireOpen(DivisionInfo replica) {
        if (!replica.isAlive()) {
            throw new IllegalStateException("the replica has closed during its election");
        }
    }

    /**
     * Waits for the start of a leader, or for its event in progress. Call it once the leader or the replica is marked as
     * stopped, so that no other event starts.
     */
    public static void awaitCurrentEvent(RaftServer.Division division) {
        synchronized (division) {
            // The event thread holds this lock while it checks that it still leads, and during the event.
        }
    }
}
