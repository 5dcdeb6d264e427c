package io.raftlog.raft.machine;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Flushes the data of a group's entries, while the group's log thread forces the entries themselves. On a slow disk
 * both run at the same time. On a fast one the log thread does them one after the other, because waking a second thread
 * would cost more.
 *
 * <p>One flush at a time.
 */
final class DataFlusher {
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);
    /** The average flush duration above which a second thread is worthwhile: several times the cost of waking one. */
    private static final long ASYNC_THRESHOLD_NANOS = 1_000_000;
    /** The window of the moving average. A single flush may have waited for a core. */
    private static final int AVERAGE_WINDOW = 8;

    private final Executor threads;
    private final LongSupplier nanoClock;
    private long averageNanos;

    DataFlusher(Executor threads, LongSupplier nanoClock) {
        this.threads = threads;
        this.nanoClock = nanoClock;
    }

    /**
     * @return complete once the flush is done; failed if it failed on another thread. If it fails on this thread, its
     *     exception is thrown
     */
    CompletableFuture<Void> run(Runnable flush) {
        if (averageNanos < ASYNC_THRESHOLD_NANOS) {
            timed(flush);
            return DONE;
        }
        return CompletableFuture.runAsync(() -> timed(flush), threads);
    }

    private void timed(Runnable flush) {
        long start = nanoClock.getAsLong();
        flush.run();
        averageNanos += (nanoClock.getAsLong() - start - averageNanos) / AVERAGE_WINDOW;
    }
}
