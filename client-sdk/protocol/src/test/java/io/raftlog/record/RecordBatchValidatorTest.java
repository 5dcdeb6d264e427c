package io.raftlog.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.RecordError;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.RecordBatchValidator.Result;
import io.raftlog.record.RecordBatchValidator.Valid;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class RecordBatchValidatorTest {
    private static final int LIMIT = 10_000;
    private static final BatchRules RULES = BatchRules.upTo(LIMIT);

    @ParameterizedTest
    @EnumSource(CompressionCodec.class)
    void aBuiltBatchIsAccepted(CompressionCodec codec) {
        ByteBuffer batch = SampleBatch.compressible(codec).encode();

        assertThat(stored(batch, RULES).buffer()).isEqualTo(batch);
    }

    @Test
    void theLimitIsInclusive() {
        ByteBuffer batch = SampleBatch.compressible(CompressionCodec.NONE).encode();

        assertThat(Forgery.refusal(batch, batch.remaining())).isEmpty();
        assertRefused(
                Forgery.refusal(batch, batch.remaining() - 1),
                ErrorCode.RECORD_TOO_LARGE,
                String.valueOf(batch.remaining()));
    }

    @ParameterizedTest
    @CsvSource({"0, UNSUPPORTED_BATCH", "1, UNSUPPORTED_BATCH", "3, CORRUPT_BATCH", "-1, CORRUPT_BATCH"})
    void otherMagicsAreRefused(byte magic, ErrorCode code) {
        assertRefused(changed(b -> b.put(BatchLayout.MAGIC, magic)), code, "magic " + magic);
    }

    @ParameterizedTest
    @CsvSource({"0, CORRUPT_BATCH", "-1, CORRUPT_BATCH", "-2147483648, CORRUPT_BATCH", "2147483647, INVALID_RECORD"})
    void aLengthFieldThatDiffersFromTheBufferIsRefused(int length, ErrorCode code) {
        ByteBuffer batch = sample(CompressionCodec.NONE).putInt(BatchLayout.LENGTH, length);

        assertRefused(check(batch), code, "length field " + length);
    }

    @Test
    void twoBatchesOrNoneAreRefused() {
        ByteBuffer batch = sample(CompressionCodec.NONE);
        ByteBuffer twice = ByteBuffer.allocate(2 * batch.remaining());
        twice.put(batch.duplicate()).put(batch.duplicate()).flip();

        assertRefused(check(twice), ErrorCode.INVALID_RECORD, "exactly one whole batch");
        assertRefused(check(ByteBuffer.allocate(0)), ErrorCode.INVALID_RECORD, "0 bytes");
    }

    @ParameterizedTest
    @CsvSource({
        "0x05, UNSUPPORTED_BATCH, codec 5",
        "0x07, UNSUPPORTED_BATCH, codec 7",
        "0x01, INVALID_RECORD, not a valid gzip",
        "0x02, INVALID_RECORD, snappy",
        "0x03, INVALID_RECORD, not a valid LZ4",
        "0x04, INVALID_RECORD, not a valid zstd",
        "0x20, INVALID_RECORD, control",
        "0x30, INVALID_RECORD, control",
    })
    void invalidAttributesAreRefused(String bits, ErrorCode code, String message) {
        short attributes = (short) (int) Integer.decode(bits);

        assertRefused(changed(b -> b.putShort(BatchLayout.ATTRIBUTES, attributes)), code, message);
    }

    @ParameterizedTest
    @ValueSource(ints = {0x08, 0x40, 0x80, 0x8000})
    void attributesThatAProducerMayNotSetAreCleared(int bits) {
        ByteBuffer batch = sample(CompressionCodec.NONE).putShort(BatchLayout.ATTRIBUTES, (short) bits);

        assertThat(stored(Forgery.sealed(batch), RULES).buffer()).isEqualTo(sample(CompressionCodec.NONE));
    }

    @ParameterizedTest
    @CsvSource({"0, -1", "-1, -2", "20, 20", "20, 18", "21, 19", "-2147483648, 2147483647", "2147483647, 19"})
    void aCountThatDoesNotFitIsRefused(int count, int lastOffsetDelta) {
        assertRefused(
                changed(b -> b.putInt(BatchLayout.COUNT, count).putInt(BatchLayout.LAST_OFFSET_DELTA, lastOffsetDelta)),
                ErrorCode.INVALID_RECORD,
                "count " + count);
    }

    /** Sarama before 1.45.1 writes -1 as the largest timestamp. */
    @ParameterizedTest
    @EnumSource(CompressionCodec.class)
    void theLargestTimestampIsTakenFromTheRecords(CompressionCodec codec) {
        for (long claimed : new long[] {-1, 0, Long.MIN_VALUE, Long.MAX_VALUE}) {
            ByteBuffer batch = Forgery.sealed(sample(codec).putLong(BatchLayout.MAX_TIMESTAMP, claimed));

            assertThat(stored(batch, RULES).buffer()).isEqualTo(sample(codec));
            assertThat(batch.getLong(BatchLayout.MAX_TIMESTAMP)).isEqualTo(claimed);
        }
    }

    @ParameterizedTest
    @EnumSource(CompressionCodec.class)
    void eachInvalidRecordIsReported(CompressionCodec codec) {
        Refusal late = Refusal.of(ErrorCode.INVALID_TIMESTAMP, "late");
        var rules = new BatchRules(
                LIMIT, LIMIT, true, false, time -> Optional.of(late).filter(it -> time > 5), Optional.empty());
        ByteBuffer value = ByteBuffer.allocate(200);
        var good = new SampleRecord(5, value, value, List.of());
        var keyless = new SampleRecord(5, null, value, List.of());
        ByteBuffer hidden = SampleBatch.of(codec, good, keyless, good, new SampleRecord(6, value, value, List.of()))
                .encode();

        Refusal keys = RecordBatchValidator.validate(
                        SampleBatch.of(codec, good, keyless, keyless).encode(), rules)
                .refusal()
                .orElseThrow();
        Refusal both = RecordBatchValidator.validate(
                        Forgery.sealed(Forgery.copy(hidden).putLong(BatchLayout.MAX_TIMESTAMP, 5)), rules)
                .refusal()
                .orElseThrow();

        assertThat(keys.code()).isEqualTo(ErrorCode.INVALID_RECORD);
        assertThat(keys.recordErrors()).extracting(RecordError::index).containsExactly(1, 2);
        assertThat(both.code()).isEqualTo(ErrorCode.INVALID_TIMESTAMP);
        assertThat(both.recordErrors()).extracting(RecordError::index).containsExactly(1, 3);
    }

    @ParameterizedTest
    @CsvSource({"0, -1, 0", "0, 0, -1", "5, -1, -1", "5, 0, -7"})
    void aProducerIdWithoutEpochOrSequenceIsRefused(long id, short epoch, int sequence) {
        assertRefused(
                changed(b -> b.putLong(BatchLayout.PRODUCER_ID, id)
                        .putShort(BatchLayout.PRODUCER_EPOCH, epoch)
                        .putInt(BatchLayout.BASE_SEQUENCE, sequence)),
                ErrorCode.INVALID_RECORD,
                "producer id " + id);
    }

    /** kafkajs sends zeros for epoch and sequence when it has no producer id. */
    @Test
    void withoutAProducerIdEpochAndSequenceAreIgnored() {
        assertThat(changed(b -> b.putLong(BatchLayout.PRODUCER_ID, -1)
                        .putShort(BatchLayout.PRODUCER_EPOCH, (short) 0)
                        .putInt(BatchLayout.BASE_SEQUENCE, 0)))
                .isEmpty();
    }

    @Test
    void theBaseOffsetIsZeroAndTheLeaderEpochIsIgnored() {
        assertThat(changed(b -> b.putInt(BatchLayout.LEADER_EPOCH, 3))).isEmpty();
        assertRefused(changed(b -> b.putLong(BatchLayout.BASE_OFFSET, 99)), ErrorCode.INVALID_RECORD, "offset 99");
    }

    @ParameterizedTest
    @EnumSource(CompressionCodec.class)
    void theHeaderCountsTheRecords(CompressionCodec codec) {
        ByteBuffer more = sample(codec).putInt(BatchLayout.COUNT, 21).putInt(BatchLayout.LAST_OFFSET_DELTA, 20);
        ByteBuffer fewer = sample(codec).putInt(BatchLayout.COUNT, 19).putInt(BatchLayout.LAST_OFFSET_DELTA, 18);

        assertRefused(check(Forgery.sealed(more)), ErrorCode.INVALID_RECORD, "record 20 of 21");
        assertRefused(check(Forgery.sealed(fewer)), ErrorCode.INVALID_RECORD, "remain after the last record");
    }

    @ParameterizedTest
    @CsvSource({
        // The bytes are: length, attributes, timestamp delta, offset delta, key length, value length, header count.
        // Varints are zig-zag encoded, so 12 means 6.
        "'14, 0, 0, 0, 1, 1, 0',        its length is 7",
        "'1, 0, 0, 0, 1, 1, 0',         length -1 is negative",
        "'-128, -128, -128, -128, 16, 0, 0', more than 32 bits",
        "'12, 0, 0, 0, 3, 1, 0',        length -2",
        "'12, 0, 0, 0, 1, 8, 0',        length 4",
        "'12, 0, 0, 0, 1, 1, 1',        -1 headers",
        "'12, 0, 0, 0, 1, 1, 2',        1 headers",
        "'16, 0, 0, 0, 1, 1, 2, 1, 1',  header 0 has no key",
        "'16, 0, 0, 0, 1, 1, 2, 2, 1',  a field begins at byte 9",
        "'14, 0, 0, 0, 1, 1, 0, 9',     its fields have 6 bytes",
        "'10, 0, 0, 0, 1, 1, 0',        its length is 5",
        "'12, 0, 0, 0, 1, 1, 0, 12',    bytes remain after the last record",
    })
    void aRecordWhoseFieldsDoNotAddUpIsRefused(String fields, String message) {
        assertRefused(check(batchOfOne(fields)), ErrorCode.INVALID_RECORD, message);
    }

    @Test
    void duplicateOffsetsAreRenumberedUnlessTheBatchStaysCompressed() {
        byte[] records = {12, 0, 0, 0, 1, 1, 0, 12, 0, 0, 0, 1, 1, 0};
        BoundedOutput gzip = new BoundedOutput(0, LIMIT);
        Compression.of(CompressionCodec.GZIP).compress(records, 0, records.length, gzip);
        ByteBuffer compressed = Forgery.batch(CompressionCodec.GZIP, 2, Arrays.copyOf(gzip.array(), gzip.size()));

        assertThat(stored(Forgery.batch(CompressionCodec.NONE, 2, records), RULES)
                        .records(LIMIT))
                .extracting(Record::offset)
                .containsExactly(0L, 1L);
        assertRefused(check(compressed), ErrorCode.INVALID_RECORD, "offset delta 0");
    }

    @Test
    void anEmptyRecordIsAccepted() {
        assertThat(check(batchOfOne("12, 0, 0, 0, 1, 1, 0"))).isEmpty();
    }

    @Test
    void aCopyMayHaveGapsAndTimestampsOfABroker() {
        RecordBatch batch =
                RecordBatch.of(SampleBatch.compressible(CompressionCodec.NONE).encode());
        RecordBatch odd = RecordBatchFilter.filter(batch, (offset, key, hasValue) -> offset % 2 == 1, 0, LIMIT)
                .rewritten()
                .orElseThrow();
        assertThat(odd.count()).isLessThan(odd.offsets());

        for (ByteBuffer copy : List.of(batch.withLogAppendTime(7), odd.buffer(), EmptyBatch.spanning(5, 9, 1))) {
            assertThat(checkCopy(copy)).isEmpty();
            ByteBuffer ofProducer = RecordBatch.of(copy).writtenBy(3, (short) 0, 7);
            assertRefused(
                    RecordBatchValidator.validateCopy(ofProducer).refusal(), ErrorCode.INVALID_RECORD, "producer id 3");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "-1, 19, -1 records do not fit",
        "0, 19, remain after the last record",
        "19, 19, remain after the last record",
        "21, 19, 21 records do not fit into 20 offsets",
        "1, 2147483647, offsets",
        "0, -1, 0 offsets",
    })
    void aCopyWhoseCountIsNotThatOfItsRecordsIsRefused(int count, int lastOffsetDelta, String message) {
        for (CompressionCodec codec : CompressionCodec.values()) {
            ByteBuffer batch = sample(codec).putInt(BatchLayout.COUNT, count);
            batch.putInt(BatchLayout.LAST_OFFSET_DELTA, lastOffsetDelta);

            assertRefused(checkCopy(Forgery.sealed(batch)), ErrorCode.INVALID_RECORD, message);
        }
    }

    private static ByteBuffer batchOfOne(String recordBytes) {
        String[] numbers = recordBytes.split(",");
        ByteBuffer record = ByteBuffer.allocate(numbers.length);
        for (String number : numbers) {
            record.put(Byte.parseByte(number.trim()));
        }
        return Forgery.batch(CompressionCodec.NONE, 1, record.array());
    }

    private static Optional<Refusal> changed(Consumer<ByteBuffer> change) {
        ByteBuffer batch =
                Forgery.copy(SampleBatch.compressible(CompressionCodec.NONE).encode());
        change.accept(batch);
        return check(Forgery.sealed(batch));
    }

    private static Optional<Refusal> check(ByteBuffer batch) {
        return Forgery.refusal(batch, LIMIT);
    }

    private static Optional<Refusal> checkCopy(ByteBuffer batch) {
        return RecordBatchValidator.validateCopy(RecordBatch.of(batch).asCopy().buffer())
                .refusal();
    }

    private static ByteBuffer sample(CompressionCodec codec) {
        return Forgery.copy(SampleBatch.compressible(codec).encode());
    }

    private static RecordBatch stored(ByteBuffer batch, BatchRules rules) {
        Result result = RecordBatchValidator.validate(batch, rules);
        assertThat(result.refusal()).isEmpty();
        return RecordBatch.of(((Valid) result).batch());
    }

    private static void assertRefused(Optional<Refusal> outcome, ErrorCode code, String message) {
        assertThat(outcome).hasValueSatisfying(refusal -> {
            assertThat(refusal.code()).isEqualTo(code);
            assertThat(refusal.message()).contains(message);
        });
    }
}
