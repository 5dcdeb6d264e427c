package io.raftlog.broker.api;

import io.raftlog.broker.runtime.Answer;
import io.raftlog.log.AbortedTransaction;
import io.raftlog.model.PartitionId;
import java.util.List;

/**
 * Records for a consumer. Close it once they are sent: until then their files are kept, or their memory counts against the
 * node's limit.
 *
 * <p>Thread-safe.
 *
 * @param <B> whole batches, the first with the requested offset; empty if there are no records yet
 */
public final class FetchReply<B> implements AutoCloseable {
    /**
     * @param highWatermark 0 if this node has no replica of the partition
     * @param aborted transactions whose records a reader of committed records skips; empty for others
     */
    public record Fetched<B>(
            PartitionId partition,
            Answer<B> batches,
            long highWatermark,
            long logStartOffset,
            long lastStableOffset,
            List<AbortedTransaction> aborted) {
        /** Without records. */
        Fetched(PartitionId partition, Answer<B> batches, long highWatermark, long logStartOffset) {
            this(partition, batches, highWatermark, logStartOffset, highWatermark, List.of());
        }

        <C> Fetched<C> with(Answer<C> others) {
            return new Fetched<>(partition, others, highWatermark, logStartOffset, lastStableOffset, aborted);
        }
    }

    private final List<Fetched<B>> partitions;
    private final Runnable release;
    private boolean closed;

    FetchReply(List<Fetched<B>> partitions, Runnable release) {
        this.partitions = List.copyOf(partitions);
        this.release = release;
    }

    /** In the order of the request. */
    public List<Fetched<B>> partitions() {
        return partitions;
    }

    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            release.run();
        }
    }
}
