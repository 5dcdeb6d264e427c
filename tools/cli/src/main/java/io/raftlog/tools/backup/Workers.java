package io.raftlog.tools.backup;

import io.raftlog.common.DaemonThreads;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Does the work on several partitions at a time. */
final class Workers {
    /** More would compete with the cluster's clients, and bring little. */
    private static final int THREADS = 4;

    private static final Duration ENDING = Duration.ofSeconds(10);

    private Workers() {}

    /** Returns when all are done. Throws the first failure, once the others were interrupted and have ended. */
    static void run(List<Callable<Void>> tasks) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(THREADS, DaemonThreads.numbered("raftlog-backup"));
        try {
            CompletionService<Void> done = new ExecutorCompletionService<>(threads);
            tasks.forEach(done::submit);
            for (int i = 0; i < tasks.size(); i++) {
                await(done.take());
            }
        } finally {
            threads.shutdownNow();
            threads.awaitTermination(ENDING.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    private static void await(java.util.concurrent.Future<Void> done) throws Exception {
        try {
            done.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof Exception cause ? cause : e;
        }
    }

    /** The answer; throws what it failed with. */
    static <T> T answer(CompletableFuture<T> future) throws Exception {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof Exception cause ? cause : e;
        }
    }
}
