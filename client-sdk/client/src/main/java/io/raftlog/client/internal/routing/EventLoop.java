package io.raftlog.client.internal.routing;

import io.raftlog.common.DaemonThreads;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A single-threaded event loop that runs tasks in order, immediately or after a delay. State that only these tasks
 * access needs no locking.
 *
 * <p>Thread-safe; {@link #schedule} may be called only on the loop.
 */
public final class EventLoop {
    private static final Logger LOG = LoggerFactory.getLogger(EventLoop.class);
    private static final int TASKS_BETWEEN_TIMERS = 256;

    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final PriorityQueue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::dueNanos));
    private final Thread thread;
    private final ClientClock clock;
    private final long origin;
    private volatile boolean idle;
    private volatile boolean stopped;

    public EventLoop(String name, ClientClock clock) {
        this.clock = clock;
        origin = clock.nanoTime();
        thread = DaemonThreads.create(name, this::run);
        thread.start();
    }

    /** Queues the task. It does not run if the loop is stopped first. */
    public void execute(Runnable task) {
        tasks.add(task);
        if (idle) {
            LockSupport.unpark(thread);
        }
    }

    /** Runs the task once after the delay. */
    public void schedule(long delayNanos, Runnable task) {
        scheduleAt(clock.nanoTime() + Math.max(0, delayNanos), task);
    }

    void scheduleAt(long deadlineNanos, Runnable task) {
        timers.add(new Timer(deadlineNanos - origin, task));
    }

    public boolean inLoop() {
        return Thread.currentThread() == thread;
    }

    /** Stops the thread after the current task. */
    public void stop() {
        stopped = true;
        LockSupport.unpark(thread);
    }

    private void run() {
        while (!stopped) {
            boolean worked = runTasks();
            runTimers();
            if (!worked && !stopped) {
                idle = true;
                if (tasks.isEmpty() && !stopped) {
                    park();
                }
                idle = false;
            }
        }
    }

    private boolean runTasks() {
        for (int i = 0; i < TASKS_BETWEEN_TIMERS; i++) {
            Runnable task = tasks.poll();
            if (task == null) {
                return i > 0;
            }
            runGuarded(task);
        }
        return true;
    }

    private void runTimers() {
        while (!timers.isEmpty() && timers.element().dueNanos <= clock.nanoTime() - origin) {
            runGuarded(timers.remove().task);
        }
    }

    private void park() {
        Timer next = timers.peek();
        if (next == null) {
            LockSupport.park(this);
        } else {
            clock.parkUntil(origin + next.dueNanos);
        }
    }

    private void runGuarded(Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            // Keep the loop running after a bug or a linkage error in one task. Otherwise pending futures would never
            // complete.
            LOG.error("a task of {} failed", thread.getName(), e);
        }
    }

    /**
     * A scheduled task.
     *
     * @param dueNanos the due time. It is relative to {@link #origin}, because raw clock values can overflow and so
     *     cannot be sorted
     */
    private record Timer(long dueNanos, Runnable task) {}
}
