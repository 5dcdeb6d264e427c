package io.raftlog.raft.workaround;

import java.util.Objects;
import java.util.concurrent.TimeUnit;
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
    /** The maximum wait, as a safety net in case Ratis ever fails to signal an event. */
    private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final LatchedSignal latch = new LatchedSignal();

    private ApplySignal(RaftServer.Division division) {
        super(division.getMemberId());
    }

    /**
     * Installs this signal in the division, unless it is already installed. The apply thread may still be waiting on
     * the old signal, but that wait times out within 100 ms.
     */
    public static void replaceIn(RaftServer.Division division) {
        try {
            Object updater = Objects.requireNonNull(RatisInternals.call(
                    Objects.requireNonNull(RatisInternals.call(division, "getState")), "getStateMachineUpdater"));
            RatisInternals.replace(updater, "awaitForSignal", ApplySignal.class, before -> new ApplySignal(division));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis is not supported: its apply thread has changed", e);
        }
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
