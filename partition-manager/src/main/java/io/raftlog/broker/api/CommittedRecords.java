package io.raftlog.broker.api;

import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.compaction.AbortedRecords;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Filters transaction markers and aborted records out of fetch responses for SDK consumers. They are replaced with
 * empty batches, so that offsets stay contiguous.
 */
final class CommittedRecords {
    private CommittedRecords() {}

    /**
     * @param batches record batches below the last stable offset
     * @param aborted the aborted transactions that have records in these batches
     * @return the filtered batches; the same buffer if nothing is removed
     */
    static ByteBuffer of(ByteBuffer batches, List<AbortedTransaction> aborted) {
        var abortedRecords = new AbortedRecords(aborted);
        ByteBuffer filtered = null;
        int position = 0;
        for (RecordBatch batch : RecordBatches.in(batches)) {
            boolean keep = !batch.isControl() && !abortedRecords.contains(batch);
            if (!keep && filtered == null) {
                filtered = ByteBuffer.allocate(batches.remaining()).put(batches.slice(batches.position(), position));
            }
            if (filtered != null) {
                filtered.put(
                        keep
                                ? batch.buffer()
                                : EmptyBatch.spanning(
                                        batch.baseOffset(),
                                        batch.nextOffset(),
                                        batch.leaderEpoch(),
                                        batch.maxTimestamp()));
            }
            position += batch.sizeInBytes();
        }
        return filtered == null ? batches : filtered.flip();
    }
}
