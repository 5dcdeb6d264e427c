package io.raftlog.raft.workaround;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.RaftServerImpl;
import org.apache.ratis.server.impl.ServerState;
import org.apache.ratis.util.AwaitForSignal;

/**
 * Wakes a group's apply thread when new entries are committed. Replaces Ratis' own signal.
 *
 * <p>Defect: a signal between the thread's check and its wait is lost. The thread therefore polls ten times a second,
 * and entries are applied up to 100 ms late.
 * Ratis 3.3.1 · Upstream: none found · Test: {@code QuietThreadsTest}
 */
public final class ApplySignal extends AwaitForSignal {
    /** The maximum wait. If Ratis ever fails to signal a commit, the watchdog calls {@link #wake} sooner. */
    private static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Keeps a signal until the next wait. */
    private final BlockingQueue<Boolean> pending = new ArrayBlockingQueue<>(1);

    ApplySignal(Object name) {
        super(name);
    }

    /**
     * Installs this signal while the division's state machine is initialized, after {@link LogOwner#replaceLog}. Ratis
     * creates the log and the apply thread lazily, so this call creates both.
     */
    public static void replaceIn(RaftServer.Division division) {
        ServerState state = ((RaftServerImpl) division).getState();
        var _ = state.log.get();
        state.stateMachineUpdater.get().awaitForSignal = new ApplySignal(division.getMemberId());
    }

    /** Makes the division's apply thread look for committed entries. */
    public static void wake(RaftServer.Division division) {
        ((RaftServerImpl) division).getState().stateMachineUpdater.get().notifyUpdater();
    }

    @Override
    public void signal() {
        pending.offer(true);
    }

    @Override
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
        return pending.poll(Math.max(unit.toNanos(time), MAX_WAIT_NANOS), TimeUnit.NANOSECONDS) != null;
    }
}
