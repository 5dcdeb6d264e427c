package io.raftlog.raft.workaround;

import java.util.Optional;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.FollowerState;
import org.apache.ratis.server.impl.RaftServerImpl;

/**
 * Reads and resets Ratis' election timers, whose threads {@code RatisChanges} removes.
 *
 * <p>Defects: each timer starts its election by itself, so nothing limits how many run. Thousands take so long that they
 * time out and are retried forever. No public method resets a timer. Ratis 3.3.1 · Upstream: none found · Test: {@code QuietThreadsTest}
 *
 * <p>Thread-safe.
 */
public final class ElectionTimers {
    private ElectionTimers() {}

    /** Resets the replica's election timer. Returns false if the replica is not a follower. */
    public static boolean postpone(RaftServer.Division replica) {
        Optional<FollowerState> running = timerOf(replica);
        // The other types of update start or end an operation that delays elections.
        running.ifPresent(timer -> timer.updateLastRpcTime(FollowerState.UpdateType.REQUEST_VOTE));
        return running.isPresent();
    }

    /**
     * Returns the time since the replica's election timer has expired. It is negative if the timer has not expired, or
     * the replica is not a follower, or is writing an append or installing a seed.
     */
    public static long overdueMs(RaftServer.Division replica) {
        // A seed is installed in one step, for which an election would wait.
        boolean follows = replica.getInfo().isFollower()
                && replica.getStateMachine().getLifeCycleState().isRunning();
        return timerOf(replica)
                .filter(running -> follows)
                .filter(running -> running.getOutstandingOp() == 0)
                .map(FollowerState::getLastRpcTime)
                .map(last -> last.elapsedTimeMs() - replica.properties().maxRpcTimeoutMs())
                .orElse(-1L);
    }

    private static Optional<FollowerState> timerOf(RaftServer.Division replica) {
        return ((RaftServerImpl) replica).getRole().getFollowerState();
    }
}
