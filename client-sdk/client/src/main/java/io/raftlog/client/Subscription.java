package io.raftlog.client;

import io.raftlog.client.error.HandlerFailedException;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.TopicPartition;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A running record handler. See {@link ConsumerBuilder#handle}. It keeps the JVM alive until it is closed or fails, and logs a failure
 * as an error.
 *
 * <p>Thread-safe.
 */
public interface Subscription extends AutoCloseable {
    /** Returns the partitions that are currently assigned to this subscription. */
    Set<TopicPartition> assignment();

    /**
     * Completes when processing has stopped, normally after {@link #close}. Fails with {@link HandlerFailedException}
     * if a record could not be processed, or with {@link RaftlogException} if the cluster refused a request.
     */
    CompletableFuture<Void> whenStopped();

    /**
     * Stops dispatching records, waits for the running handler calls, commits, and leaves the group. Records that are
     * waiting for a retry are read again by the next owner of their partition. A worker of a queue finishes the records that it has acquired.
     * Its handler may call this method too, which then does not wait.
     */
    @Override
    void close();
}
