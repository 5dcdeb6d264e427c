package io.raftlog.broker.api;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.StoredBatches;
import io.raftlog.model.PartitionId;
import java.util.List;
import java.util.Optional;

/**
 * The result of a fetch. It must be closed after sending, because it keeps files open or holds fetch memory.
 *
 * <p>Thread-safe.
 *
 * @param <B> the type that holds a partition's batches; the first batch contains the requested offset
 */
public final class FetchReply<B> implements AutoCloseable {
    /**
     * The result for one partition.
     *
     * @param failure why the partition cannot be read; then there are no batches
     * @param highWatermark 0 if this node has no replica of the partition
     * @param leaderEpoch the epoch of the leader, which is this node or has leased the partition to it; 0 if unknown
     * @param aborted the transactions whose records a {@code READ_COMMITTED} consumer must skip; empty for other
     *     consumers
     * @param preferredReadReplica the node that the client should fetch from instead, in which case there are no
     *     batches; 0 if there is none
     */
    public record Fetched<B>(
            PartitionId partition,
            B batches,
            Optional<RequestException> failure,
            long highWatermark,
            long logStartOffset,
            long lastStableOffset,
            int leaderEpoch,
            List<AbortedTransaction> aborted,
            int preferredReadReplica) {
        static Fetched<StoredBatches> withoutRecords(
                PartitionId partition, Optional<RequestException> failure, long highWatermark, long logStartOffset) {
            return new Fetched<>(
                    partition,
                    StoredBatches.NONE,
                    failure,
                    highWatermark,
                    logStartOffset,
                    highWatermark,
                    0,
                    List.of(),
                    0);
        }

        <C> Fetched<C> withBatches(C others) {
            return new Fetched<>(
                    partition,
                    others,
                    failure,
                    highWatermark,
                    logStartOffset,
                    lastStableOffset,
                    leaderEpoch,
                    aborted,
                    preferredReadReplica);
        }
    }

    private final List<Fetched<B>> partitions;
    private final Runnable release;
    private boolean closed;

    FetchReply(List<Fetched<B>> partitions, Runnable release) {
        this.partitions = List.copyOf(partitions);
        this.release = release;
    }

    /** The result for each partition, in the order of the request. */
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
