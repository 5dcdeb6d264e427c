package io.raftlog.broker.runtime;

import io.raftlog.common.DaemonThreads;
import io.raftlog.record.RecordBatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads that the requests of a node share.
 *
 * @param requests runs request handlers and file reads
 * @param commits runs commit callbacks; a separate pool, so that requests do not delay acknowledgements
 * @param codecs validates compressed batches; a separate pool, so that decompression does not delay other requests
 * @param bulk runs work that may cost far more than the size of its request suggests: batches that expand much, searches
 *     by time, and requests with long lists
 * @param alarms runs timeout actions, which must not block
 */
public record NodeThreads(
        ExecutorService requests,
        ExecutorService commits,
        ExecutorService codecs,
        ExecutorService bulk,
        ScheduledThreadPoolExecutor alarms)
        implements AutoCloseable {
    private static final int MIN_REQUEST_THREADS = 4;
    private static final int MIN_COMMIT_THREADS = 2;
    /**
     * A bulk thread may hold a whole uncompressed batch. The factor limits all bulk threads to a quarter of the heap.
     * There are as many codec threads, each of which holds a small fraction of that.
     */
    private static final long HEAP_PER_CODEC_THREAD = 4L * RecordBatch.MAX_UNCOMPRESSED_BYTES;

    public static NodeThreads start() {
        int processors = Runtime.getRuntime().availableProcessors();
        long codecThreads = Math.min(processors, Runtime.getRuntime().maxMemory() / HEAP_PER_CODEC_THREAD);
        ScheduledThreadPoolExecutor alarms =
                new ScheduledThreadPoolExecutor(1, DaemonThreads.numbered("raftlog-alarms"));
        // Most timeouts are cancelled, and must not stay in the queue until they are due.
        alarms.setRemoveOnCancelPolicy(true);
        return new NodeThreads(
                Executors.newFixedThreadPool(
                        Math.max(MIN_REQUEST_THREADS, 2 * processors), DaemonThreads.numbered("raftlog-requests")),
                Executors.newFixedThreadPool(
                        Math.max(MIN_COMMIT_THREADS, processors), DaemonThreads.numbered("raftlog-commits")),
                Executors.newFixedThreadPool((int) Math.max(1, codecThreads), DaemonThreads.numbered("raftlog-codecs")),
                Executors.newFixedThreadPool((int) Math.max(1, codecThreads), DaemonThreads.numbered("raftlog-bulk")),
                alarms);
    }

    public RequestTimer timer() {
        return (delay, action) -> {
            Future<?> due = alarms.schedule(action, delay.toMillis(), TimeUnit.MILLISECONDS);
            return () -> due.cancel(false);
        };
    }

    @Override
    public void close() {
        alarms.shutdownNow();
        requests.shutdown();
        commits.shutdown();
        codecs.shutdown();
        bulk.shutdown();
    }
}
