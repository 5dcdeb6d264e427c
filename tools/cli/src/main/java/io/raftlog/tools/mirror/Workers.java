package io.raftlog.tools.mirror;

import io.raftlog.common.DaemonThreads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Runs the tasks of several partitions in parallel. */
public final class Workers {
    /**
     * The number of partitions that are copied in parallel. More would compete with the cluster's clients for little
     * gain.
     */
    private static final int THREADS = 4;

    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(10);

    private Workers() {}

    /**
     * Runs the tasks and returns when all are done. If one fails, interrupts the others, waits for them, and throws the
     * failure.
     */
    public static void run(List<Callable<Void>> tasks) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(THREADS, DaemonThreads.numbered("raftlog-worker"));
        try {
            CompletionService<Void> done = new ExecutorCompletionService<>(threads);
            tasks.forEach(done::submit);
            for (int i = 0; i < tasks.size(); i++) {
                await(done.take());
            }
        } finally {
            threads.shutdownNow();
            threads.awaitTermination(SHUTDOWN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /** Waits for the result. If the task failed, rethrows its exception unwrapped. */
    public static <T> T await(Future<T> future) throws Exception {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof Exception cause ? cause : e;
        }
    }
}
