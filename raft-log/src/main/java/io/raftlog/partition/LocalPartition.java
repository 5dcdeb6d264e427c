package io.raftlog.partition;

import io.raftlog.model.PartitionId;
import io.raftlog.protocol.Refusal;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A partition of which this node holds a replica; see {@link PartitionReplica} for what each method promises.
 *
 * <p>Thread-safe.
 */
public interface LocalPartition {
    PartitionId id();

    List<CompletableFuture<AppendResult>> append(List<ByteBuffer> batches);

    CompletableFuture<AppendResult> append(ByteBuffer batch, long number);

    CompletableFuture<AppendResult> end(TransactionEnd end);

    void allowResumption(long producerId);

    CompletableFuture<AppendResult> refuse(ByteBuffer batch, Refusal refusal);

    FetchResult fetch(long offset, int maxBytes, Isolation isolation);

    default FetchResult fetch(long offset, int maxBytes) {
        return fetch(offset, maxBytes, Isolation.READ_UNCOMMITTED);
    }

    CompletableFuture<Void> readable(long offset, Isolation isolation);

    default CompletableFuture<Void> readable(long offset) {
        return readable(offset, Isolation.READ_UNCOMMITTED);
    }

    CompletableFuture<Void> leadershipChange();

    CompletableFuture<Long> endOffset();

    /** Advances the log start offset on all replicas; completes with the resulting log start offset. */
    CompletableFuture<AppendResult> advanceLogStart(long offset);

    /** Replicates an entry that changes nothing. Has no effect on a follower. */
    default void appendNoOp() {
        // The log start offset never moves back, so this changes nothing.
        advanceLogStart(0);
    }

    Optional<PartitionReplica.TimedOffset> offsetForTime(long timestampMs);

    /** The first of the committed records with the largest timestamp; empty if none has a timestamp. */
    Optional<PartitionReplica.TimedOffset> largestTimestamp();

    /** See {@link PartitionState#lastStableOffset}. */
    long lastStableOffset();

    /** See {@link PartitionState#endOf}. */
    Optional<EpochEnd> endOf(int epoch, int leaderEpoch);

    /** See {@link PartitionState#epochAt}. */
    int epochAt(long offset, int leaderEpoch);

    /** The producers of which this partition has state, in the order of their latest append, oldest first. */
    List<PartitionCheckpoint.Producer> producers();

    /** The Raft term in which this replica leads; 0 if it does not. */
    int leadingEpoch();

    /** The replica's status. Empty once it is closed, which the deletion of its topic can cause at any time. */
    Optional<PartitionReplica.Status> status();
}
