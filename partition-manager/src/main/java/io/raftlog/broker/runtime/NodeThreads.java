package io.raftlog.broker.runtime;

import io.raftlog.budget.HeapShare;
import io.raftlog.common.DaemonThreads;
import io.raftlog.eventloop.EventLoops;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads that the requests of a node share.
 *
 * @param requests runs request handlers and file reads
 * @param commits runs what follows a change of a queue or of a leader; a separate pool, so that requests do not delay it
 * @param codecs validates compressed batches; a separate pool, so that decompression does not delay other requests
 * @param bulk runs work that may cost far more than the size of its request suggests: batches that expand much or are slow
 *     to compress, searches by time, the compaction of large batches, and requests with long lists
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

    public static NodeThreads start() {
        int processors = Runtime.getRuntime().availableProcessors();

        ScheduledThreadPoolExecutor alarms =
                new ScheduledThreadPoolExecutor(1, DaemonThreads.numbered("raftlog-alarms"));
        // Most timeouts are cancelled, and must not stay in the queue until they are due.
        alarms.setRemoveOnCancelPolicy(true);
        return new NodeThreads(
                Executors.newFixedThreadPool(
                        Math.max(MIN_REQUEST_THREADS, 2 * processors), DaemonThreads.numbered("raftlog-requests")),
                Executors.newFixedThreadPool(
                        Math.max(MIN_COMMIT_THREADS, processors), DaemonThreads.numbered("raftlog-commits")),
                Executors.newFixedThreadPool(
                        threads(HeapShare.CODEC_THREADS, processors), DaemonThreads.numbered("raftlog-codecs")),
                Executors.newFixedThreadPool(
                        threads(HeapShare.BULK_THREADS, processors), DaemonThreads.numbered("raftlog-bulk")),
                alarms);
    }

    /**
     * Returns how many threads the heap share has memory for, at most one per processor. One thread needs as much
     * memory as the share has at the minimum heap size.
     */
    private static int threads(HeapShare share, int processors) {
        return (int) Math.max(1, Math.min(processors, share.bytes() / share.bytes(HeapShare.MIN_HEAP)));
    }

    /** An alarm that a data loop sets runs on that loop, because the thread of the alarms would have to be woken for it. */
    public RequestTimer timer() {
        return (delay, action) -> {
            Future<?> due =
                    EventLoops.current().orElse(alarms).schedule(action, delay.toMillis(), TimeUnit.MILLISECONDS);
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
