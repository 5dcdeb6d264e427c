package io.raftlog.partition;

import io.raftlog.model.PartitionId;
import io.raftlog.protocol.Refusal;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The operations on a partition replica hosted by this node. See {@link PartitionReplica} for the contract of each
 * method.
 *
 * <p>Thread-safe.
 */
public interface LocalPartition {
    PartitionId id();

    List<CompletableFuture<AppendResult>> append(List<ByteBuffer> batches, String owner);

    CompletableFuture<AppendResult> append(ByteBuffer batch, long number, String owner);

    List<CompletableFuture<AppendResult>> appendCopies(List<ByteBuffer> batches);

    CompletableFuture<AppendResult> end(TransactionEnd end);

    void allowResumption(long producerId);

    boolean isBelowSegmentLimit();

    CompletableFuture<AppendResult> refuse(ByteBuffer batch, Refusal refusal);

    FetchResult fetch(long offset, int maxBytes, Isolation isolation);

    default FetchResult fetch(long offset, int maxBytes) {
        return fetch(offset, maxBytes, Isolation.READ_UNCOMMITTED);
    }

    CompletableFuture<Void> readable(long offset, Isolation isolation);

    FetchResult fetchAsFollower(long offset, int maxBytes, Isolation isolation);

    CompletableFuture<Void> readableAsFollower(long offset, Isolation isolation);

    default OptionalLong recentBytesFrom(long offset) {
        return OptionalLong.empty();
    }

    void announceCommits(Duration duration);

    CompletableFuture<Void> leadershipChange();

    CompletableFuture<Long> endOffset();

    /** Advances the log start offset on all replicas; completes with the resulting log start offset. */
    CompletableFuture<AppendResult> advanceLogStart(long offset);

    long truncationPoint(long offset);

    CompletableFuture<AppendResult> truncate(long offset, long endOffset);

    CompletableFuture<AppendResult> limitCompaction(long offset);

    /** Serves the partition's queues; empty unless this replica leads. */
    default Optional<QueueLeader> queues() {
        return Optional.empty();
    }

    /** See {@link io.raftlog.log.RetentionPolicy#percentUsed}. Throws {@link java.io.UncheckedIOException}. */
    default int retentionPercent(long offset, long nowMs) {
        return 0;
    }

    /** {@link RemoteStatus#NONE} unless the partition is or was tiered. */
    default RemoteStatus remoteStatus() {
        return RemoteStatus.NONE;
    }

    /** See {@link ReplicaTiering#hasBacklog}. */
    default boolean hasTieringBacklog() {
        return false;
    }

    /** Throws an {@link java.io.UncheckedIOException} while a recovery has left it open where a tiered log begins. */
    default void requireLogStart() {}

    /** Estimates, without a download, the timestamp of a record that is only in the bucket. Empty for any other offset. */
    default OptionalLong remoteTimestampNear(long offset) {
        return OptionalLong.empty();
    }

    default Set<Integer> inSyncFollowers() {
        return Set.of();
    }

    Optional<PartitionReplica.TimedOffset> offsetForTime(long timestampMs);

    /**
     * Returns the committed record with the largest timestamp, or the first of them in a tie. Empty if no record has a
     * timestamp.
     */
    Optional<PartitionReplica.TimedOffset> largestTimestamp();

    /**
     * The offset up to which read-committed consumers may read, exclusive; see {@link PartitionState#lastStableOffset}.
     */
    long lastStableOffset();

    /** See {@link PartitionState#endOf}. */
    Optional<EpochEnd> endOf(int epoch, int leaderEpoch);

    /** See {@link PartitionState#epochAt}. */
    int epochAt(long offset, int leaderEpoch);

    /**
     * Returns all producers with an open transaction and the most recent of the others, ordered from the least to the
     * most recent append.
     */
    List<ActiveProducer> producers(int maxOthers);

    /** The Raft term in which this replica leads; 0 if it does not. */
    int leadingEpoch();

    /**
     * Returns the replica's status, or empty if the replica is closed. The replica can be closed at any time, because
     * its topic may be deleted.
     */
    Optional<PartitionReplica.Status> status();
}
