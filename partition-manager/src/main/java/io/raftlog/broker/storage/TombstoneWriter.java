package io.raftlog.broker.storage;

import com.google.common.util.concurrent.MoreExecutors;
import io.raftlog.common.DaemonThreads;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the {@link io.raftlog.log.remote.Tombstones} of this node's deleted replicas, and retries while the bucket fails. The replicas' files
 * do not wait for that, because deleting a topic is how an operator frees a disk in an outage.
 *
 * <p>Thread-safe.
 */
final class TombstoneWriter implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TombstoneWriter.class);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final Duration backoff;
    private final ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(
            1, DaemonThreads.numbered("raftlog-bucket-cleaner"), new ThreadPoolExecutor.DiscardPolicy());

    TombstoneWriter(Duration backoff) {
        this.backoff = backoff;
        thread.setKeepAliveTime(1, TimeUnit.MINUTES);
        thread.allowCoreThreadTimeOut(true);
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** Does not block. */
    void add(TieringTask deleted) {
        thread.execute(() -> attempt(deleted));
    }

    private void attempt(TieringTask task) {
        // A turn that is still running may write another manifest.
        if (task.tryAcquire()) {
            try {
                task.replica().tiering().writeTombstone();
                return;
            } catch (IOException | RuntimeException e) {
                LOG.debug(
                        "cannot write the tombstone of {}; will retry",
                        task.replica().id(),
                        e);
                task.release();
            }
        }
        var _ = thread.schedule(() -> attempt(task), backoff.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public void close() {
        MoreExecutors.shutdownAndAwaitTermination(thread, CLOSE_TIMEOUT);
    }
}
