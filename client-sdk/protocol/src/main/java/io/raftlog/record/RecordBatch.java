package io.raftlog.record;

import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.OptionalLong;

/**
 * A view of the bytes of exactly one batch. The bytes are not copied and must not be modified.
 *
 * <p>Creating a view checks only length, magic and codec. Use {@link #crcMatches} to verify the checksum, and
 * {@link RecordBatchValidator} to check that a leader may append the batch. Immutable.
 */
public final class RecordBatch {
    public static final int HEADER_BYTES = BatchLayout.RECORDS;

    /**
     * The largest batch that can be sent, in any topic. Raft entries, messages and memory are sized for it, so a topic
     * can only set a lower limit.
     */
    public static final int MAX_BYTES = 16 << 20;

    /** The default of {@code max.message.bytes}, as in Kafka. */
    public static final int DEFAULT_MAX_BYTES = (1 << 20) + BatchLayout.LOG_OVERHEAD;

    /**
     * The largest size of a batch before compression. No {@link RecordBatchBuilder} exceeds it, so it is a safe bound
     * for {@link #records}.
     */
    public static final int MAX_UNCOMPRESSED_BYTES = 64 << 20;

    public static final long NO_TIMESTAMP = -1;
    public static final long NO_PRODUCER_ID = -1;
    public static final short NO_PRODUCER_EPOCH = -1;
    public static final int NO_SEQUENCE = -1;
    public static final int NO_LEADER_EPOCH = -1;

    /** The number of leading bytes that {@link #stampedPrefix} replaces. */
    public static final int PREFIX_BYTES = BatchLayout.MAGIC;

    // This buffer is not a read-only view, because the JDK computes a CRC-32C much faster on an accessible array.
    private static final int SEQUENCE_BITS = Integer.SIZE - 1;

    private final ByteBuffer bytes;

    private RecordBatch(ByteBuffer bytes) {
        this.bytes = bytes;
    }

    /**
     * Wraps the bytes between the buffer's position and its limit, which must be exactly one batch. Checks neither the
     * CRC nor the records, and does not change the buffer's position.
     */
    public static RecordBatch of(ByteBuffer bytes) throws CorruptBatchException {
        ByteBuffer batch = bytes.slice();
        if (batch.limit() < HEADER_BYTES) {
            throw new CorruptBatchException(
                    "a batch has at least " + HEADER_BYTES + " bytes, but this one has " + batch.limit());
        }
        byte magic = batch.get(BatchLayout.MAGIC);
        if (magic != BatchLayout.MAGIC_V2) {
            throw new CorruptBatchException("magic " + magic + ", only 2 is known");
        }
        int length = batch.getInt(BatchLayout.LENGTH);
        if (length != batch.limit() - BatchLayout.LOG_OVERHEAD) {
            throw new CorruptBatchException("length field " + length + ", but "
                    + (batch.limit() - BatchLayout.LOG_OVERHEAD) + " bytes follow it");
        }
        int codec = batch.getShort(BatchLayout.ATTRIBUTES) & BatchLayout.CODEC_BITS;
        if (!CompressionCodec.isKnown(codec)) {
            throw new CorruptBatchException("codec " + codec + " is not defined");
        }
        return new RecordBatch(batch);
    }

    public long baseOffset() {
        return bytes.getLong(BatchLayout.BASE_OFFSET);
    }

    /** The offset of the last record when the batch was written; compaction may have removed that record. */
    public long lastOffset() {
        return baseOffset() + lastOffsetDelta();
    }

    /** Returns the base offset of the next batch: the last offset plus one. */
    public long nextOffset() {
        return lastOffset() + 1;
    }

    public int leaderEpoch() {
        return bytes.getInt(BatchLayout.LEADER_EPOCH);
    }

    /** The CRC-32C as stored. */
    public int crc() {
        return bytes.getInt(BatchLayout.CRC);
    }

    /** Whether the stored CRC matches the content. Each call computes the CRC of the whole batch. */
    public boolean crcMatches() {
        return crc() == BatchLayout.crcOf(bytes, sizeInBytes());
    }

    /** The attribute bits; see {@code package-info}. */
    public short attributes() {
        return bytes.getShort(BatchLayout.ATTRIBUTES);
    }

    public CompressionCodec compression() {
        return CompressionCodec.ofKnownId(attributes() & BatchLayout.CODEC_BITS);
    }

    /** Whether the timestamp type is LogAppendTime, in which case {@link #maxTimestamp} applies to all records. */
    public boolean hasLogAppendTime() {
        return (attributes() & BatchLayout.LOG_APPEND_TIME_BIT) != 0;
    }

    /** Returns the append time set by the broker, or {@link #NO_TIMESTAMP} if the timestamp type is CreateTime. */
    public long logAppendTime() {
        return hasLogAppendTime() ? maxTimestamp() : NO_TIMESTAMP;
    }

    public boolean isTransactional() {
        return (attributes() & BatchLayout.TRANSACTIONAL_BIT) != 0;
    }

    public boolean isControl() {
        return (attributes() & BatchLayout.CONTROL_BIT) != 0;
    }

    /** The delete horizon: compaction keeps the batch's tombstones at least until this time. Empty if none is set. */
    public OptionalLong deleteHorizonMs() {
        return (attributes() & BatchLayout.DELETE_HORIZON_BIT) != 0
                ? OptionalLong.of(baseTimestamp())
                : OptionalLong.empty();
    }

    /**
     * The base of the records' timestamp deltas. If the batch has a delete horizon, this field holds the horizon
     * instead of a record's timestamp.
     */
    public long baseTimestamp() {
        return bytes.getLong(BatchLayout.BASE_TIMESTAMP);
    }

    public long maxTimestamp() {
        return bytes.getLong(BatchLayout.MAX_TIMESTAMP);
    }

    public long producerId() {
        return bytes.getLong(BatchLayout.PRODUCER_ID);
    }

    public short producerEpoch() {
        return bytes.getShort(BatchLayout.PRODUCER_EPOCH);
    }

    public int baseSequence() {
        return bytes.getInt(BatchLayout.BASE_SEQUENCE);
    }

    /**
     * The sequence of the last record, wrapping from {@link Integer#MAX_VALUE} to 0; −1 if the batch has no sequence
     * numbers.
     */
    public int lastSequence() {
        int base = baseSequence();
        return base == NO_SEQUENCE ? NO_SEQUENCE : Sequences.plus(base, lastOffsetDelta());
    }

    /** The number of records according to the header. */
    public int count() {
        return bytes.getInt(BatchLayout.COUNT);
    }

    /** The number of offsets that the batch spans. It exceeds {@link #count} if compaction has removed records. */
    public int offsets() {
        return lastOffsetDelta() + 1;
    }

    public int sizeInBytes() {
        return bytes.limit();
    }

    int lastOffsetDelta() {
        return bytes.getInt(BatchLayout.LAST_OFFSET_DELTA);
    }

    /** The whole batch from 0 to {@link #sizeInBytes}, as a new read-only view. */
    public ByteBuffer buffer() {
        return bytes.asReadOnlyBuffer();
    }

    /**
     * The first {@link #PREFIX_BYTES} bytes of this batch with the given offset and epoch, in a new buffer. The CRC
     * does not cover this prefix, so the remaining bytes can be stored unchanged.
     */
    public ByteBuffer stampedPrefix(long baseOffset, int leaderEpoch) {
        return ByteBuffer.allocate(PREFIX_BYTES)
                .putLong(baseOffset)
                .putInt(bytes.getInt(BatchLayout.LENGTH))
                .putInt(leaderEpoch)
                .flip();
    }

    /**
     * Returns a copy of this batch with timestamp type LogAppendTime and the given timestamp. The timestamps in the
     * records are left in place and ignored, so nothing has to be recompressed.
     */
    public ByteBuffer withLogAppendTime(long timestampMs) {
        ByteBuffer copy =
                ByteBuffer.allocate(sizeInBytes()).put(bytes.duplicate()).flip();
        copy.putShort(BatchLayout.ATTRIBUTES, (short) (attributes() | BatchLayout.LOG_APPEND_TIME_BIT))
                .putLong(BatchLayout.MAX_TIMESTAMP, timestampMs);
        return copy.putInt(BatchLayout.CRC, BatchLayout.crcOf(copy, sizeInBytes()));
    }

    /**
     * A copy of this batch for another log, with the same offsets and records. It has no producer id, which could collide with
     * one of that cluster, and no transactional flag. Its delete horizon is cleared, because each log is compacted by itself.
     * The copy of a transactional batch has a {@link #transactionTag}.
     */
    public RecordBatch asCopy() {
        int cleared = BatchLayout.TRANSACTIONAL_BIT | BatchLayout.DELETE_HORIZON_BIT;
        return isTransactional()
                ? tagged(transactionTagOf(producerId()), cleared)
                : new RecordBatch(writtenBy(NO_PRODUCER_ID, NO_PRODUCER_EPOCH, NO_SEQUENCE, cleared));
    }

    /** The {@link #transactionTag} of the copies of a producer's transactional batches: the lower 46 bits of its id. */
    public static long transactionTagOf(long producerId) {
        return producerId & ((1L << (SEQUENCE_BITS + Short.SIZE - 1)) - 1);
    }

    /**
     * Which producer has written the original of this {@linkplain #asCopy copy} in a transaction; {@link #NO_PRODUCER_ID} if none has. The tag
     * takes the place of the producer epoch and the sequence, which mean nothing without a producer id.
     */
    public long transactionTag() {
        return producerId() != NO_PRODUCER_ID || producerEpoch() < 0 || baseSequence() < 0
                ? NO_PRODUCER_ID
                : ((long) producerEpoch() << SEQUENCE_BITS) | baseSequence();
    }

    /** A copy of this batch without a producer id, and with this {@link #transactionTag}, which must not be negative. */
    public RecordBatch withTransactionTag(long tag) {
        return tagged(tag, BatchLayout.TRANSACTIONAL_BIT);
    }

    private RecordBatch tagged(long tag, int clearedAttributes) {
        return new RecordBatch(writtenBy(
                NO_PRODUCER_ID, (short) (tag >>> SEQUENCE_BITS), (int) tag & Integer.MAX_VALUE, clearedAttributes));
    }

    /** A copy of this batch with this producer id, epoch and sequence, and without the transactional flag. */
    public ByteBuffer writtenBy(long producerId, short producerEpoch, int baseSequence) {
        return writtenBy(producerId, producerEpoch, baseSequence, BatchLayout.TRANSACTIONAL_BIT);
    }

    private ByteBuffer writtenBy(long producerId, short producerEpoch, int baseSequence, int clearedAttributes) {
        ByteBuffer copy =
                ByteBuffer.allocate(sizeInBytes()).put(bytes.duplicate()).flip();
        copy.putShort(BatchLayout.ATTRIBUTES, (short) (attributes() & ~clearedAttributes))
                .putLong(BatchLayout.PRODUCER_ID, producerId)
                .putShort(BatchLayout.PRODUCER_EPOCH, producerEpoch)
                .putInt(BatchLayout.BASE_SEQUENCE, baseSequence);
        return copy.putInt(BatchLayout.CRC, BatchLayout.crcOf(copy, sizeInBytes()));
    }

    /**
     * The records, decoded one by one during the iteration. A compressed batch is decompressed when an iteration
     * begins. On invalid bytes, the iterator throws {@link CorruptBatchException}.
     *
     * @param maxDecompressedBytes the maximum decompressed size, which guards against compression bombs; exceeding it
     *     also throws {@link CorruptBatchException}
     */
    public Iterable<Record> records(int maxDecompressedBytes) {
        return () -> new Iterator<>() {
            private final ByteBuffer records =
                    uncompressedRecords(maxDecompressedBytes).asReadOnlyBuffer();
            private final RecordCursor cursor = new RecordCursor(RecordBatch.this, records);
            private final boolean logAppendTime = hasLogAppendTime();
            private final long firstOffset = baseOffset();
            private final long time = logAppendTime ? maxTimestamp() : baseTimestamp();

            @Override
            public boolean hasNext() {
                return cursor.hasNext();
            }

            @Override
            public Record next() {
                if (!cursor.hasNext()) {
                    throw new NoSuchElementException();
                }
                cursor.advance();
                long timestamp = logAppendTime ? time : time + cursor.timestampDelta();
                return new Record(records, cursor, firstOffset + cursor.offsetDelta(), timestamp);
            }
        };
    }

    /** Like {@link #buffer}, but not read-only, so that the caller can access the backing array, if there is one. */
    ByteBuffer bytes() {
        return bytes.duplicate();
    }

    /** Returns the bytes after the header as stored, possibly compressed, in a buffer whose position is 0. */
    ByteBuffer storedRecords() {
        return bytes.slice(HEADER_BYTES, sizeInBytes() - HEADER_BYTES);
    }

    /** Returns the uncompressed bytes of the records, in a buffer whose position is 0. */
    ByteBuffer uncompressedRecords(int maxDecompressedBytes) {
        ByteBuffer records = storedRecords();
        CompressionCodec codec = compression();
        return codec == CompressionCodec.NONE
                ? records
                : Compression.of(codec).decompress(records, maxDecompressedBytes);
    }

    @Override
    public String toString() {
        return "batch " + baseOffset() + ".." + lastOffset() + " (" + count() + " records, " + sizeInBytes()
                + " bytes, " + compression() + ")";
    }
}
