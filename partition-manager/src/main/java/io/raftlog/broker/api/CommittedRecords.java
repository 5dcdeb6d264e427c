package io.raftlog.broker.api;

import io.raftlog.log.AbortedTransaction;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Leaves out what our own consumers need not know of: markers of transactions, and records of aborted ones. Empty batches
 * take their place, so that no offset is missing.
 */
final class CommittedRecords {
    private CommittedRecords() {}

    /**
     * @param batches below the last stable offset
     * @param aborted the aborted transactions with records among them
     * @return the same buffer if all batches stay
     */
    static ByteBuffer of(ByteBuffer batches, List<AbortedTransaction> aborted) {
        ByteBuffer left = null;
        int position = 0;
        for (RecordBatch batch : RecordBatches.in(batches)) {
            boolean stays = !batch.isControl() && !isAborted(batch, aborted);
            if (!stays && left == null) {
                left = ByteBuffer.allocate(batches.remaining()).put(batches.slice(batches.position(), position));
            }
            if (left != null) {
                left.put(
                        stays
                                ? batch.buffer()
                                : EmptyBatch.spanning(
                                        batch.baseOffset(),
                                        batch.nextOffset(),
                                        batch.leaderEpoch(),
                                        batch.maxTimestamp()));
            }
            position += batch.sizeInBytes();
        }
        return left == null ? batches : left.flip();
    }

    private static boolean isAborted(RecordBatch batch, List<AbortedTransaction> aborted) {
        return batch.isTransactional()
                && aborted.stream()
                        .anyMatch(transaction -> transaction.producerId() == batch.producerId()
                                && transaction.firstOffset() <= batch.baseOffset()
                                && batch.baseOffset() < transaction.lastOffset());
    }
}
