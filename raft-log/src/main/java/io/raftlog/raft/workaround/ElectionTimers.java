package io.raftlog.raft.workaround;

import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.Timestamp;

/**
 * Keeps the threads of Ratis' election timers asleep, and reads and resets the timers instead.
 *
 * <p>Defects: each timer starts its election by itself, so nothing limits how many run. Thousands take so long that they
 * time out and are retried forever. A listener that becomes a voter holds its lock and waits for its timer's thread, which
 * may wait for the same lock. No public method resets a timer. Ratis 3.3.1 · Upstream: the deadlock is caused by
 * RATIS-2378, no fix found · Test: {@code QuietThreadsTest}, {@code PromotedListenerTest}
 *
 * <p>Thread-safe.
 */
public final class ElectionTimers {
    /** Close to the longest sleep that Ratis supports. Its first-election timeout must be configured to this too. */
    public static final TimeDuration SLEEP = TimeDuration.valueOf(20, TimeUnit.DAYS);

    private static final Class<?> TIMER = RatisInternals.type("FollowerState");
    private static final Class<?> UPDATE_TYPE = RatisInternals.type("FollowerState$UpdateType");
    private static final Method ROLE = RatisInternals.method(RatisInternals.type("RaftServerImpl"), "getRole");
    private static final Method TIMER_OF_ROLE = RatisInternals.method(ROLE.getReturnType(), "getFollowerState");
    private static final Method LAST_RPC_TIME = RatisInternals.method(TIMER, "getLastRpcTime");
    private static final Method OUTSTANDING_OP = RatisInternals.method(TIMER, "getOutstandingOp");
    private static final Method UPDATE = RatisInternals.method(TIMER, "updateLastRpcTime", UPDATE_TYPE);

    /** The only {@code UpdateType} without side effects. The others start or end an operation that delays elections. */
    private static final Object REQUEST_VOTE = RatisInternals.get(UPDATE_TYPE, UPDATE_TYPE, "REQUEST_VOTE");

    private ElectionTimers() {}

    /** Keeps the timers of a replica asleep. Call this before its first timer starts. */
    public static void keepAsleep(RaftServer.Division replica) {
        DivisionProperties usual = replica.properties();
        RatisInternals.set(
                replica,
                "divisionProperties",
                new Timeouts(
                        usual.minRpcTimeout(),
                        usual.maxRpcTimeout(),
                        usual.rpcSleepTime(),
                        usual.rpcSlownessTimeout()));
    }

    /** A timer shares its timeouts with the leader's checks and with pre-votes, so only its thread gets other values. */
    private record Timeouts(
            TimeDuration minRpcTimeout,
            TimeDuration maxRpcTimeout,
            TimeDuration rpcSleepTime,
            TimeDuration rpcSlownessTimeout)
            implements DivisionProperties {
        @Override
        public int minRpcTimeoutMs() {
            return forThisThread(minRpcTimeout);
        }

        @Override
        public int maxRpcTimeoutMs() {
            return forThisThread(maxRpcTimeout);
        }

        private static int forThisThread(TimeDuration usual) {
            return (TIMER.isInstance(Thread.currentThread()) ? SLEEP : usual).toIntExact(TimeUnit.MILLISECONDS);
        }
    }

    /** Resets the replica's election timer. Returns false if the replica is not a follower. */
    public static boolean postpone(RaftServer.Division replica) {
        Optional<?> running = timerOf(replica);
        running.ifPresent(each -> RatisInternals.invoke(UPDATE, each, REQUEST_VOTE));
        return running.isPresent();
    }

    /**
     * Returns the time since the replica's election timer has expired. It is negative if the timer has not expired, or
     * the replica is not a follower, or is writing an append or installing a seed.
     */
    public static long overdueMs(RaftServer.Division replica) {
        // A seed is installed under the replica's lock, for which an election would wait.
        boolean follows = replica.getInfo().isFollower()
                && replica.getStateMachine().getLifeCycleState().isRunning();
        return timerOf(replica)
                .filter(running -> follows)
                .filter(running -> (int) RatisInternals.query(OUTSTANDING_OP, running) == 0)
                .map(running -> (Timestamp) RatisInternals.query(LAST_RPC_TIME, running))
                .map(last -> last.elapsedTimeMs() - replica.properties().maxRpcTimeoutMs())
                .orElse(-1L);
    }

    private static Optional<?> timerOf(RaftServer.Division replica) {
        return (Optional<?>) RatisInternals.query(TIMER_OF_ROLE, RatisInternals.query(ROLE, replica));
    }
}
