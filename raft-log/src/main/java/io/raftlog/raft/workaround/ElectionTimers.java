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
 * may wait for the same lock. No public method resets a timer. Ratis 3.3.0 · Upstream: the deadlock is caused by
 * RATIS-2378, no fix found · Test: {@code QuietThreadsTest}, {@code PromotedListenerTest}
 *
 * <p>Thread-safe.
 */
public final class ElectionTimers {
    /** Close to the longest sleep that Ratis supports. Its first-election timeout must be configured to this too. */
    public static final TimeDuration SLEEP = TimeDuration.valueOf(20, TimeUnit.DAYS);

    /** Its creation fails if this version of Ratis is not supported. */
    public static final ElectionTimers INSTANCE = create();

    private static final String PACKAGE = "org.apache.ratis.server.impl.";

    private final Class<?> timer;
    private final Method role;
    private final Method timerOfRole;
    private final Method lastRpcTime;
    private final Method outstandingOp;
    private final Method updateLastRpcTime;
    /** The only {@code UpdateType} without side effects. The others start or end an operation that delays elections. */
    private final Object updateType;

    private ElectionTimers() throws ReflectiveOperationException {
        Class<?> server = Class.forName(PACKAGE + "RaftServerImpl");
        Class<?> type = Class.forName(PACKAGE + "FollowerState$UpdateType");
        this.timer = Class.forName(PACKAGE + "FollowerState");
        this.role = RatisInternals.method(server, "getRole");
        this.timerOfRole = RatisInternals.method(role.getReturnType(), "getFollowerState");
        this.lastRpcTime = RatisInternals.method(timer, "getLastRpcTime");
        this.outstandingOp = RatisInternals.method(timer, "getOutstandingOp");
        this.updateLastRpcTime = RatisInternals.method(timer, "updateLastRpcTime", type);
        this.updateType =
                RatisInternals.query(RatisInternals.method(type, "valueOf", String.class), type, "REQUEST_VOTE");
    }

    private static ElectionTimers create() {
        try {
            return new ElectionTimers();
        } catch (ReflectiveOperationException e) {
            throw unsupported(e);
        }
    }

    /** Keeps the timers of a replica asleep. Call this before its first timer starts. */
    public void keepAsleep(RaftServer.Division replica) {
        DivisionProperties usual = replica.properties();
        try {
            RatisInternals.set(
                    replica,
                    "divisionProperties",
                    new Timeouts(
                            timer,
                            usual.minRpcTimeout(),
                            usual.maxRpcTimeout(),
                            usual.rpcSleepTime(),
                            usual.rpcSlownessTimeout()));
        } catch (ReflectiveOperationException e) {
            throw unsupported(e);
        }
    }

    /** A timer shares its timeouts with the leader's checks and with pre-votes, so only its thread gets other values. */
    private record Timeouts(
            Class<?> timer,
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

        private int forThisThread(TimeDuration usual) {
            return (timer.isInstance(Thread.currentThread()) ? SLEEP : usual).toIntExact(TimeUnit.MILLISECONDS);
        }
    }

    /** Resets the replica's election timer. Returns false if the replica is not a follower. */
    public boolean postpone(RaftServer.Division replica) {
        Optional<?> running = timerOf(replica);
        running.ifPresent(each -> RatisInternals.invoke(updateLastRpcTime, each, updateType));
        return running.isPresent();
    }

    /**
     * Returns the time since the replica's election timer has expired. It is negative if the timer has not expired, or
     * the replica is not a follower, or is writing an append or installing a seed.
     */
    public long overdueMs(RaftServer.Division replica) {
        // A seed is installed under the replica's lock, for which an election would wait.
        boolean follows = replica.getInfo().isFollower()
                && replica.getStateMachine().getLifeCycleState().isRunning();
        return timerOf(replica)
                .filter(running -> follows)
                .filter(running -> (int) RatisInternals.query(outstandingOp, running) == 0)
                .map(running -> (Timestamp) RatisInternals.query(lastRpcTime, running))
                .map(last -> last.elapsedTimeMs() - replica.properties().maxRpcTimeoutMs())
                .orElse(-1L);
    }

    private Optional<?> timerOf(RaftServer.Division replica) {
        return (Optional<?>) RatisInternals.query(timerOfRole, RatisInternals.query(role, replica));
    }

    private static IllegalStateException unsupported(ReflectiveOperationException e) {
        return new IllegalStateException("this version of Ratis is not supported: its election timer has changed", e);
    }
}
