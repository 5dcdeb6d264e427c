package io.raftlog.client.internal.consumer;

import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The result of validating fetched batches. Valid batches have a correct CRC and continue from the fetch offset without
 * gaps or duplicates.
 *
 * <p>Immutable.
 *
 * @param violation why the bytes after the valid batches were rejected; empty if all batches are valid
 */
record BatchCheck(List<RecordBatch> batches, long nextOffset, String violation) {
    /**
     * Validates the batches that were fetched from {@code offset}.
     *
     * @param gapsAllowed whether compaction may have removed records
     */
    static BatchCheck of(ByteBuffer bytes, long offset, boolean gapsAllowed) {
        List<RecordBatch> good = new ArrayList<>();
        long next = offset;
        try {
            for (RecordBatch batch : RecordBatches.in(bytes)) {
                if (batch.lastOffset() < next && good.isEmpty()) {
                    continue;
                }
                String violation = violation(batch, next, good.isEmpty(), gapsAllowed);
                if (!violation.isEmpty()) {
                    return new BatchCheck(good, next, violation);
                }
                good.add(batch);
                next = batch.nextOffset();
            }
            return new BatchCheck(good, next, "");
        } catch (CorruptBatchException e) {
            return new BatchCheck(good, next, "at offset " + next + ": " + e.getMessage());
        }
    }

    private static String violation(RecordBatch batch, long next, boolean first, boolean gapsAllowed) {
        if (!batch.crcMatches()) {
            return batch + " does not match its CRC";
        }
        if (batch.baseOffset() < next && !first) {
            return batch + " repeats offsets before " + next;
        }
        if (batch.baseOffset() > next && !gapsAllowed) {
            return batch + " skips offsets starting at " + next;
        }
        return "";
    }
}
