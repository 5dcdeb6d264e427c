package io.raftlog.log;

import io.raftlog.record.RecordBatch;
import io.raftlog.record.TransactionMarker;
import java.util.Optional;

/**
 * An aborted transaction: readers of committed records skip the producer's transactional batches in this range.
 *
 * <p>Immutable.
 *
 * @param firstOffset the offset of the transaction's first record
 * @param lastOffset the offset of the abort marker
 * @param lastStableOffset the last stable offset after the marker; every transaction aborted later begins at or after
 *     it
 */
public record AbortedTransaction(long producerId, long firstOffset, long lastOffset, long lastStableOffset) {
    public AbortedTransaction {
        if (producerId < 0 || firstOffset < 0 || firstOffset > lastOffset) {
            throw new IllegalArgumentException(
                    "producer " + producerId + " cannot abort offsets " + firstOffset + " to " + lastOffset);
        }
    }

    /** Returns the aborted transaction if the batch is an abort marker, and empty otherwise. */
    public static Optional<AbortedTransaction> by(RecordBatch batch) {
        return TransactionMarker.in(batch)
                .filter(marker -> !marker.committed())
                .map(marker -> new AbortedTransaction(
                        batch.producerId(), marker.firstOffset(), batch.baseOffset(), marker.lastStableOffset()));
    }
}
