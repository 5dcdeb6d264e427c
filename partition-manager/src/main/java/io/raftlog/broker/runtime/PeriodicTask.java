package io.raftlog.broker.runtime;

import io.raftlog.common.DaemonThreads;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs a task repeatedly on a dedicated thread. Each run returns the delay until the next run; {@link #wake} triggers a
 * run earlier.
 *
 * <p>Thread-safe.
 */
public final class PeriodicTask implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);
    private static final Duration FAILURE_BACKOFF = Duration.ofSeconds(5);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** One run of the task. */
    @FunctionalInterface
    public interface Task {
        /** @return the delay until the next run, unless it is woken earlier */
        Duration run() throws InterruptedException;
    }

    private final String name;
    private final Task task;
    private final ScheduledThreadPoolExecutor thread;
    private @Nullable ScheduledFuture<?> next;

    /** Confined to the task's thread. */
    private boolean lastRunFailed;

    private volatile @Nullable Throwable recurringFailure;

    PeriodicTask(String name, Task task) {
        this.name = name;
        this.task = task;
        this.thread = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raftlog-" + name));
        thread.setRemoveOnCancelPolicy(true);
        // Drop the scheduled run on shutdown, so that close() does not wait for it.
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    String name() {
        return name;
    }

    /** Returns the failure of the last run if the last two runs both failed. */
    Optional<Throwable> recurringFailure() {
        return Optional.ofNullable(recurringFailure);
    }

    /** Schedules a run: immediately, or when the current one has ended. */
    public void wake() {
        schedule(Duration.ZERO);
    }

    /**
     * Interrupts the current run and closes the task. Must not be used for tasks that use file channels, because an
     * interrupt closes the channel.
     */
    public void interrupt() {
        thread.shutdownNow();
        close();
    }

    /** Stops the task, and waits a limited time for the current run to finish. */
    @Override
    public void close() {
        thread.shutdown();
        try {
            if (!thread.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.warn("{} is still busy", name);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void schedule(Duration delay) {
        if (next != null) {
            next.cancel(false);
        }
        try {
            next = thread.schedule(this::run, delay.toMillis(), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            next = null; // The task is closed.
        }
    }

    private void run() {
        synchronized (this) {
            next = null;
        }
        Duration delay;
        try {
            delay = task.run();
            lastRunFailed = false;
            recurringFailure = null;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return;
        } catch (RuntimeException | Error e) {
            // Catch Error too. Otherwise the executor would swallow it, and the task would never run again.
            recurringFailure = lastRunFailed ? e : null;
            lastRunFailed = true;
            // A failure of the disk may pass, and gets a notice if it recurs. Any other failure is a bug.
            LOG.atLevel(e instanceof UncheckedIOException ? Level.WARN : Level.ERROR)
                    .setCause(e)
                    .log("{} failed; it runs again in {} s", name, FAILURE_BACKOFF.toSeconds());
            delay = FAILURE_BACKOFF;
        }
        synchronized (this) {
            if (next == null) {
                schedule(delay);
            }
        }
    }
}
