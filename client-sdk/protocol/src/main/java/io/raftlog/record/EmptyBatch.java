package io.raftlog.record;

import java.nio.ByteBuffer;

/** A batch without records. It covers the offsets of records that were removed or must be hidden from consumers. */
public final class EmptyBatch {
    private EmptyBatch() {}

    /**
     * A batch without records that covers a range of offsets.
     *
     * @param nextOffset the end of the range, exclusive; at most 2³¹ − 1 above {@code baseOffset}
     * @param leaderEpoch the leader epoch of the last batch that is replaced
     */
    public static ByteBuffer spanning(long baseOffset, long nextOffset, int leaderEpoch) {
        return spanning(baseOffset, nextOffset, leaderEpoch, RecordBatch.NO_TIMESTAMP);
    }

    /**
     * Like {@link #spanning(long, long, int)}, but also stores {@code maxTimestamp}, the largest timestamp of the
     * replaced batches.
     */
    public static ByteBuffer spanning(long baseOffset, long nextOffset, int leaderEpoch, long maxTimestamp) {
        if (baseOffset < 0 || nextOffset <= baseOffset || nextOffset - baseOffset - 1 > Integer.MAX_VALUE) {
            throw new IllegalArgumentException("invalid batch: offsets " + baseOffset + " to " + nextOffset);
        }
        int size = BatchLayout.RECORDS;
        ByteBuffer batch = ByteBuffer.allocate(size)
                .putLong(BatchLayout.BASE_OFFSET, baseOffset)
                .putInt(BatchLayout.LENGTH, size - BatchLayout.LOG_OVERHEAD)
                .putInt(BatchLayout.LEADER_EPOCH, leaderEpoch)
                .put(BatchLayout.MAGIC, BatchLayout.MAGIC_V2)
                .putInt(BatchLayout.LAST_OFFSET_DELTA, (int) (nextOffset - baseOffset - 1))
                .putLong(BatchLayout.BASE_TIMESTAMP, RecordBatch.NO_TIMESTAMP)
                .putLong(BatchLayout.MAX_TIMESTAMP, maxTimestamp)
                .putLong(BatchLayout.PRODUCER_ID, RecordBatch.NO_PRODUCER_ID)
                .putShort(BatchLayout.PRODUCER_EPOCH, RecordBatch.NO_PRODUCER_EPOCH)
                .putInt(BatchLayout.BASE_SEQUENCE, RecordBatch.NO_SEQUENCE);
        return batch.putInt(BatchLayout.CRC, BatchLayout.crcOf(batch, size));
    }
}
