package io.raftlog.client.internal.routing;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs short tasks after a delay, on its own thread. If the timer is closed before a task is due, the task's
 * {@code whenClosed} action runs instead, so that no future stays incomplete.
 *
 * <p>Thread-safe.
 */
public final class ClientTimer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClientTimer.class);

    private final ClientClock clock;
    private final EventLoop loop;
    private final Set<Waiting> waiting = ConcurrentHashMap.newKeySet();

    private volatile boolean closed;

    ClientTimer(String name, ClientClock clock) {
        this.clock = clock;
        this.loop = new EventLoop(name, clock);
    }

    public ClientClock clock() {
        return clock;
    }

    /** Runs the task once after the delay, unless the timer is closed first. */
    public void later(Duration delay, Runnable task) {
        later(delay, task, () -> {});
    }

    /**
     * Runs the task once after the delay.
     *
     * @param whenClosed runs instead of the task if the timer is closed first. It runs on the closing thread, or
     *     immediately if the timer is already closed
     */
    public void later(Duration delay, Runnable task, Runnable whenClosed) {
        Waiting added = new Waiting(task, whenClosed);
        waiting.add(added);
        if (closed) {
            added.close();
        } else {
            long deadline = clock.nanoTime() + delay.toNanos();
            loop.execute(() -> loop.scheduleAt(deadline, added));
        }
    }

    @Override
    public void close() {
        closed = true;
        loop.stop();
        waiting.forEach(Waiting::close);
    }

    /**
     * A scheduled task. Either the task or its {@code whenClosed} action runs, never both, because only the thread that
     * removes the task from {@code waiting} may run one of them.
     */
    private final class Waiting implements Runnable {
        private final Runnable task;
        private final Runnable whenClosed;

        Waiting(Runnable task, Runnable whenClosed) {
            this.task = task;
            this.whenClosed = whenClosed;
        }

        @Override
        public void run() {
            if (waiting.remove(this)) {
                guarded(task);
            }
        }

        void close() {
            if (waiting.remove(this)) {
                guarded(whenClosed);
            }
        }

        private void guarded(Runnable action) {
            try {
                action.run();
            } catch (Throwable e) {
                // A bug in one task must not stop the timer.
                LOG.error("a task of the client's timer failed", e);
            }
        }
    }
}
