package io.raftlog.record;

import java.nio.ByteBuffer;

/**
 * The header fields that are needed to iterate over batches without reading the records. The CRC covers neither the
 * base offset nor the length.
 *
 * <p>Immutable.
 *
 * @param nextOffset the base offset of the next batch
 * @param sizeInBytes the size of the whole batch, including this header
 * @param count the number of records
 * @param control whether this is a control batch, which holds a transaction marker instead of a producer's records
 */
public record BatchHeader(
        long baseOffset, long nextOffset, int sizeInBytes, int count, long maxTimestamp, boolean control) {
    /**
     * Reads the header that starts at {@code index}. The buffer must have at least {@link RecordBatch#HEADER_BYTES}
     * bytes from that index on.
     *
     * @throws CorruptBatchException if this is not a valid header
     */
    public static BatchHeader at(ByteBuffer bytes, int index) {
        byte magic = bytes.get(index + BatchLayout.MAGIC);
        if (magic != BatchLayout.MAGIC_V2) {
            throw new CorruptBatchException("magic " + magic + ", only 2 is known");
        }
        int length = bytes.getInt(index + BatchLayout.LENGTH);
        if (length < BatchLayout.RECORDS - BatchLayout.LOG_OVERHEAD
                || length > Integer.MAX_VALUE - BatchLayout.LOG_OVERHEAD) {
            throw new CorruptBatchException("length field " + length + " is out of range");
        }
        long baseOffset = bytes.getLong(index + BatchLayout.BASE_OFFSET);
        int lastOffsetDelta = bytes.getInt(index + BatchLayout.LAST_OFFSET_DELTA);
        if (baseOffset < 0 || lastOffsetDelta < 0 || baseOffset > Long.MAX_VALUE - lastOffsetDelta - 1) {
            throw new CorruptBatchException("base offset " + baseOffset + " and last offset delta " + lastOffsetDelta
                    + " are not a valid offset range");
        }
        return new BatchHeader(
                baseOffset,
                baseOffset + lastOffsetDelta + 1,
                length + BatchLayout.LOG_OVERHEAD,
                bytes.getInt(index + BatchLayout.COUNT),
                bytes.getLong(index + BatchLayout.MAX_TIMESTAMP),
                (bytes.getShort(index + BatchLayout.ATTRIBUTES) & BatchLayout.CONTROL_BIT) != 0);
    }
}
