package io.raftlog.client;

import io.raftlog.client.error.HandlerFailedException;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.TopicPartition;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * A running record handler. See {@link ConsumerBuilder#handle}.
 *
 * <p>Thread-safe.
 */
public interface Subscription extends AutoCloseable {
    /** The partitions that are assigned now. */
    Set<TopicPartition> assignment();

    /**
     * Completes when processing has stopped, normally after {@link #close}. Fails with {@link HandlerFailedException}
     * if a record could not be processed, or with {@link RaftlogException} if the cluster refused a request.
     */
    CompletableFuture<Void> whenStopped();

    /**
     * Starts no further records, waits for those being processed, commits and leaves the group. Records that wait for a
     * retry are read again by the next member that gets their partition.
     */
    @Override
    void close();
}
