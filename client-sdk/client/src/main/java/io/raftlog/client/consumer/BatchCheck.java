package io.raftlog.client.consumer;

import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Checks fetched bytes: valid batches with correct CRCs, from the requested offset on, without gaps or repeats.
 *
 * <p>Immutable.
 *
 * @param violation why the bytes after the valid batches were rejected; empty if all batches are valid
 */
record BatchCheck(List<RecordBatch> batches, long nextOffset, String violation) {
    /** @param gapsAllowed whether compaction may have removed records */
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
            return batch + " leaves out the offsets from " + next + " on";
        }
        return "";
    }
}
