package io.raftlog.log.disk;

import com.google.common.util.concurrent.Uninterruptibles;
import io.raftlog.common.DaemonThreads;
import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Forces files. A virtual thread leaves that to a pool, because it would block its carrier, and there are only as many of those as processors.
 *
 * <p>Thread-safe.
 */
final class Forces {
    /** The forces that run together share a commit of the file system's journal. */
    private static final int THREADS = 32;

    private static final ThreadPoolExecutor POOL = new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.MINUTES,
            new LinkedBlockingQueue<>(),
            DaemonThreads.numbered("raftlog-forces"));

    static {
        POOL.allowCoreThreadTimeOut(true);
    }

    private Forces() {}

    static void run(AsynchronousFileChannel file, boolean metadata) throws IOException {
        if (!Thread.currentThread().isVirtual()) {
            file.force(metadata);
            return;
        }
        try {
            Uninterruptibles.getUninterruptibly(POOL.submit(() -> {
                file.force(metadata);
                return null;
            }));
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException failed ? failed : new IOException(e.getCause());
        }
    }
}
