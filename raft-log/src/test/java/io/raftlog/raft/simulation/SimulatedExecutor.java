package io.raftlog.raft.simulation;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/**
 * A thread, a pool or an event loop of a simulated process. A task that throws fails the run.
 *
 * <p>Confined to the thread that has the {@link Scheduler}'s turn.
 */
final class SimulatedExecutor extends AbstractExecutorService implements ScheduledExecutorService {
    /** Can only be cancelled. */
    private static final class Timer extends CompletableFuture<Void> implements ScheduledFuture<Void> {
        private boolean cancelled;

        @Override
        public boolean cancel(boolean interrupt) {
            cancelled = true;
            return true;
        }

        @Override
        public long getDelay(TimeUnit unit) {
            throw new UnsupportedOperationException();
        }

        @Override
        public int compareTo(Delayed other) {
            throw new UnsupportedOperationException();
        }
    }

    private final SimulatedProcess process;
    private final String name;
    private final boolean serial;

    /** The first task is running, or about to. */
    private final ArrayDeque<Runnable> queue = new ArrayDeque<>();

    private boolean shutdown;

    /** @param serial whether tasks run one at a time, in their order */
    SimulatedExecutor(SimulatedProcess process, String name, boolean serial) {
        this.process = process;
        this.name = name;
        this.serial = serial;
    }

    @Override
    public void execute(Runnable task) {
        if (!serial) {
            process.start(name, task);
        } else if (enqueue(task)) {
            process.start(name, this::runFirst);
        }
    }

    private boolean enqueue(Runnable task) {
        queue.add(task);
        return queue.size() == 1;
    }

    private void runFirst() {
        queue.element().run();
        queue.remove();
        if (!queue.isEmpty()) {
            process.start(name, this::runFirst);
        }
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return schedule(new Timer(), task, unit.toNanos(delay));
    }

    private Timer schedule(Timer timer, Runnable task, long delayNanos) {
        Runnable unlessCancelled = () -> {
            if (!timer.cancelled && !shutdown) {
                task.run();
            }
        };
        process.after(delayNanos + process.scheduler.chance.taskNanos(), name, () -> {
            if (enqueue(unlessCancelled)) {
                runFirst();
            }
        });
        return timer;
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long initialDelay, long delay, TimeUnit unit) {
        return repeat(new Timer(), task, unit.toNanos(initialDelay), unit.toNanos(delay));
    }

    private Timer repeat(Timer timer, Runnable task, long firstNanos, long laterNanos) {
        return schedule(
                timer,
                () -> {
                    task.run();
                    repeat(timer, task, laterNanos, laterNanos);
                },
                firstNanos);
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long initialDelay, long period, TimeUnit unit) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void shutdown() {
        shutdown = true;
    }

    @Override
    public List<Runnable> shutdownNow() {
        shutdown();
        return List.of();
    }

    @Override
    public boolean isShutdown() {
        return shutdown;
    }

    @Override
    public boolean isTerminated() {
        return shutdown;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return true;
    }
}
