package io.raftlog.raft.machine;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Flushes the data of a group's entries; the group's log thread forces the Raft log itself. On a slow disk the data is
 * flushed on a second thread, in parallel with the Raft log. On a fast disk the log thread does both in turn, because
 * waking a second thread would cost more than it saves.
 *
 * <p>Only one flush may run at a time.
 */
final class DataFlusher {
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);
    /**
     * Flushes run on a second thread if the average flush takes longer than this. The value is several times the cost
     * of waking a thread.
     */
    private static final long ASYNC_THRESHOLD_NANOS = 1_000_000;
    /**
     * The number of flushes in the moving average of their duration. Averaging keeps one delayed flush from making the
     * disk look slow.
     */
    private static final int AVERAGE_WINDOW = 8;

    private final Executor threads;
    private final LongSupplier nanoClock;
    private long averageNanos;

    DataFlusher(Executor threads, LongSupplier nanoClock) {
        this.threads = threads;
        this.nanoClock = nanoClock;
    }

    /**
     * Runs a flush, either inline or on another thread. An inline failure is thrown; an asynchronous failure completes
     * the returned future exceptionally.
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
