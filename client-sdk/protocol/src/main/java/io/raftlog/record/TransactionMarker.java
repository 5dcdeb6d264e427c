package io.raftlog.record;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The end of a producer's transaction in a partition: a control batch with one record, as Kafka writes it (KIP-98). Its
 * key is a version and a type, 2 bytes each. Its value is a version of 2 bytes and a coordinator epoch of 4.
 *
 * <p>Kafka's clients ignore the headers of this record. raftlog adds one header, {@value #HEADER}, which says where the
 * transaction began. With this header, the index of aborted transactions can be rebuilt from the log alone.
 *
 * <p>Immutable.
 *
 * @param committed false if the transaction was aborted
 * @param firstOffset the offset of the transaction's first record; the marker's own offset if there is no record
 * @param lastStableOffset last stable offset after this marker: first offset of the oldest transaction that is still
 *     open, or the offset after the marker
 */
public record TransactionMarker(boolean committed, long firstOffset, long lastStableOffset) {
    static final String HEADER = "raftlog.transaction";

    private static final short VERSION = 0;
    private static final short ABORT = 0;
    private static final short COMMIT = 1;
    /**
     * Kafka uses this epoch to fence old coordinators. It is constant here, because the metadata group decides
     * transactions and cannot have two leaders.
     */
    private static final int COORDINATOR_EPOCH = 0;

    private static final int MAX_BYTES = 1 << 10;

    public TransactionMarker {
        if (firstOffset < 0 || lastStableOffset < 0) {
            throw new IllegalArgumentException(
                    "a transaction from offset " + firstOffset + ", last stable offset " + lastStableOffset);
        }
    }

    /** A batch with this marker, base offset 0 and leader epoch −1. */
    public ByteBuffer toBatch(long producerId, short producerEpoch, long timestampMs) {
        ByteBuffer key = ByteBuffer.allocate(2 * Short.BYTES)
                .putShort(VERSION)
                .putShort(committed ? COMMIT : ABORT)
                .flip();
        ByteBuffer value = ByteBuffer.allocate(Short.BYTES + Integer.BYTES)
                .putShort(VERSION)
                .putInt(COORDINATOR_EPOCH)
                .flip();
        ByteBuffer offsets = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(firstOffset)
                .putLong(lastStableOffset)
                .flip();
        RecordBatchBuilder builder = new RecordBatchBuilder(CompressionCodec.NONE, MAX_BYTES);
        builder.tryAppend(timestampMs, key, value, List.of(new RecordHeader(HEADER, offsets)));
        ByteBuffer batch =
                builder.build(RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, RecordBatch.NO_SEQUENCE);
        batch.putShort(BatchLayout.ATTRIBUTES, (short) (BatchLayout.TRANSACTIONAL_BIT | BatchLayout.CONTROL_BIT))
                .putLong(BatchLayout.PRODUCER_ID, producerId)
                .putShort(BatchLayout.PRODUCER_EPOCH, producerEpoch);
        return batch.putInt(BatchLayout.CRC, BatchLayout.crcOf(batch, batch.limit()));
    }

    /**
     * The marker in a batch; empty if the batch is not a control batch, or if compaction has removed its record.
     *
     * @throws CorruptBatchException if it is a control batch of another kind
     */
    public static Optional<TransactionMarker> in(RecordBatch batch) {
        if (!batch.isControl() || batch.count() == 0) {
            return Optional.empty();
        }
        Record record = batch.records(MAX_BYTES).iterator().next();
        ByteBuffer key = record.key();
        for (RecordHeader header : record.headers()) {
            ByteBuffer offsets = header.value();
            if (header.key().equals(HEADER)
                    && offsets != null
                    && offsets.remaining() == 2 * Long.BYTES
                    && key != null
                    && key.remaining() == 2 * Short.BYTES) {
                return Optional.of(new TransactionMarker(
                        key.getShort(Short.BYTES) == COMMIT, offsets.getLong(), offsets.getLong()));
            }
        }
        throw new CorruptBatchException(
                "the control batch at offset " + batch.baseOffset() + " is not a transaction marker");
    }
}
