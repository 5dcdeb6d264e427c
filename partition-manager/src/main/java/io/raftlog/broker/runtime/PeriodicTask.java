package io.raftlog.broker.runtime;

import io.raftlog.common.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A task on a thread of its own. It runs again after a delay that each run returns, or as soon as {@link #wake} is
 * called.
 *
 * <p>Thread-safe.
 */
public final class PeriodicTask implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);
    private static final Duration AFTER_FAILURE = Duration.ofSeconds(5);
    private static final Duration LAST_PASS = Duration.ofSeconds(5);

    /** One run of the task. */
    @FunctionalInterface
    public interface Chore {
        /** @return the delay until the next run, unless it is woken earlier */
        Duration pass() throws InterruptedException;
    }

    private final String name;
    private final Chore chore;
    private final ScheduledThreadPoolExecutor thread;
    private @Nullable ScheduledFuture<?> next;

    public PeriodicTask(String name, Chore chore) {
        this.name = name;
        this.chore = chore;
        this.thread = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raftlog-" + name));
        thread.setRemoveOnCancelPolicy(true);
        // Otherwise closing would wait for the next run.
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** Starts a run after this call: at once, or when the current one has ended. */
    public void wake() {
        schedule(Duration.ZERO);
    }

    /** Interrupts the current run. Not for tasks that use file channels: an interrupt closes them. */
    public void breakOff() {
        thread.shutdownNow();
        close();
    }

    /** Waits for the current run to end, up to a limit. */
    @Override
    public void close() {
        thread.shutdown();
        try {
            if (!thread.awaitTermination(LAST_PASS.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.warn("{} is still busy", name);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void schedule(Duration pause) {
        if (next != null) {
            next.cancel(false);
        }
        try {
            next = thread.schedule(this::run, pause.toMillis(), TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            next = null; // Closed.
        }
    }

    private void run() {
        synchronized (this) {
            next = null;
        }
        Duration pause;
        try {
            pause = chore.pass();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return;
        } catch (RuntimeException e) {
            LOG.error("{} failed; it runs again in {} s", name, AFTER_FAILURE.toSeconds(), e);
            pause = AFTER_FAILURE;
        }
        synchronized (this) {
            if (next == null) {
                schedule(pause);
            }
        }
    }
}
