package io.raftlog.fuzz;

import io.raftlog.record.CompressionCodec;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/**
 * Generates record batches with any header. Their records are fixed, because {@link BatchTarget} already fuzzes
 * records.
 */
final class Batches {
    private static final int ATTRIBUTES_AT = 21;
    private static final int LAST_OFFSET_DELTA_AT = 23;
    private static final int BASE_TIMESTAMP_AT = 27;
    static final int MAX_TIMESTAMP_AT = 35;
    private static final int PRODUCER_ID_AT = 43;
    private static final int PRODUCER_EPOCH_AT = 51;
    private static final int SEQUENCE_AT = 53;
    static final int COUNT_AT = 57;
    private static final int TRANSACTIONAL = 0x10;
    /** The attribute bits to flip: none, timestamp type, transactional, control, delete horizon, and an unused bit. */
    private static final List<Integer> FLAGS = List.of(0, 0x08, TRANSACTIONAL, 0x20, 0x40, 0x80);

    private static final List<byte[]> BATCHES = Stream.concat(
                    Stream.of(
                                    MemoryRecords.withRecords(
                                            Compression.NONE,
                                            new SimpleRecord(1, Inputs.bytes("key"), Inputs.bytes("value"))),
                                    marker(ControlRecordType.COMMIT),
                                    marker(ControlRecordType.ABORT))
                            .map(records -> Utils.toArray(records.buffer())),
                    Arrays.stream(CompressionCodec.values()).map(BatchTarget::batch))
            .toList();

    private Batches() {}

    private static MemoryRecords marker(ControlRecordType type) {
        return MemoryRecords.withEndTransactionMarker(1L, 1, (short) 0, new EndTransactionMarker(type, 0));
    }

    /** @param usualProducer the id of a transactional producer, or -1 */
    static byte[] generate(Choices choices, long usualProducer) {
        ByteBuffer batch = ByteBuffer.wrap(choices.pick(BATCHES).clone());
        int attributes = batch.getShort(ATTRIBUTES_AT) | (usualProducer < 0 ? 0 : TRANSACTIONAL);
        long producer = choices.number(usualProducer, Long.SIZE);
        long first = producer < 0 ? -1 : 0;
        long shift = choices.number(0, Long.SIZE);
        batch.putLong(0, choices.number(0, Long.SIZE))
                .putShort(ATTRIBUTES_AT, (short) (attributes ^ choices.pick(FLAGS)))
                .putInt(LAST_OFFSET_DELTA_AT, (int) choices.number(batch.getInt(LAST_OFFSET_DELTA_AT), Integer.SIZE))
                .putLong(BASE_TIMESTAMP_AT, batch.getLong(BASE_TIMESTAMP_AT) + shift)
                .putLong(MAX_TIMESTAMP_AT, choices.number(batch.getLong(MAX_TIMESTAMP_AT) + shift, Long.SIZE))
                .putLong(PRODUCER_ID_AT, producer)
                .putShort(PRODUCER_EPOCH_AT, (short) choices.number(first, Short.SIZE))
                .putInt(SEQUENCE_AT, (int) choices.number(first, Integer.SIZE))
                .putInt(COUNT_AT, (int) choices.number(batch.getInt(COUNT_AT), Integer.SIZE));
        return Checksums.ofBatches(batch.array());
    }
}
