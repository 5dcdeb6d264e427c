package io.raftlog.raft.workaround;

import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.AwaitForSignal;

/**
 * Wakes a group's apply thread when new entries are committed. Replaces Ratis' own signal.
 *
 * <p>Defect: a signal between the thread's check and its wait is lost. The thread therefore polls ten times a second,
 * and entries are applied up to 100 ms late.
 * Ratis 3.3.0 · Upstream: none found · Test: {@code QuietThreadsTest}
 */
public final class ApplySignal extends AwaitForSignal {
    /** The maximum wait. If Ratis ever fails to signal a commit, the watchdog calls {@link #wake} sooner. */
    private static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final LatchedSignal latch = new LatchedSignal();

    private ApplySignal(RaftServer.Division division) {
        super(division.getMemberId());
    }

    /**
     * Installs this signal while the division's state machine is initialized, after {@link LogOwner#replaceLog}. Ratis
     * creates the log and the apply thread lazily, so this call creates both.
     */
    public static void replaceIn(RaftServer.Division division) {
        try {
            Object state = RatisInternals.get(division, "state");
            create(RatisInternals.get(state, "log"));
            create(RatisInternals.get(state, "stateMachineUpdater"));
            RatisInternals.set(updater(division), "awaitForSignal", new ApplySignal(division));
        } catch (ReflectiveOperationException e) {
            throw unsupported(e);
        }
    }

    private static void create(Object memoized) {
        Objects.requireNonNull(((Supplier<?>) memoized).get());
    }

    /** Makes the division's apply thread look for committed entries. */
    public static void wake(RaftServer.Division division) {
        try {
            RatisInternals.call(updater(division), "notifyUpdater");
        } catch (ReflectiveOperationException e) {
            throw unsupported(e);
        }
    }

    private static Object updater(RaftServer.Division division) throws ReflectiveOperationException {
        return Objects.requireNonNull(RatisInternals.call(
                Objects.requireNonNull(RatisInternals.call(division, "getState")), "getStateMachineUpdater"));
    }

    private static IllegalStateException unsupported(ReflectiveOperationException e) {
        return new IllegalStateException("this version of Ratis is not supported: its apply thread has changed", e);
    }

    @Override
    public void signal() {
        latch.signal();
    }

    @Override
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
        return latch.await(Math.max(unit.toNanos(time), MAX_WAIT_NANOS));
    }
}
