package io.raftlog.record;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.ZstdOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Random;
import java.util.function.Consumer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RecordBatchTest {
    private static final int BOUND = 10_000;

    @Test
    void aDeleteHorizonNeverPushesABatchOverTheSizeLimit() {
        var tombstone = new SampleRecord(0, ByteBuffer.allocate(RecordBatch.MAX_BYTES - 74), null, List.of());
        RecordBatch batch =
                RecordBatch.of(SampleBatch.of(CompressionCodec.NONE, tombstone).encode());
        assertThat(batch.sizeInBytes()).isEqualTo(RecordBatch.MAX_BYTES);

        var filtered = RecordBatchFilter.filter(batch, (offset, key, hasValue) -> true, 1L << 41, 0);

        assertThat(filtered).isEqualTo(RecordBatchFilter.Filtered.unchanged(batch));
    }

    @Test
    void aBatchThatWasCompressedWellStaysWithinTheLimitWhenItLosesARecord() throws IOException {
        RecordBatch batch = withDistantRepetitions(3 << 20, 6);

        RecordBatch left = withoutFirstRecord(batch);

        assertThat(left.sizeInBytes()).isLessThanOrEqualTo(RecordBatch.MAX_BYTES);
        assertThat(SampleBatch.decode(left).equals(SampleBatch.decode(batch).subList(1, 2)))
                .as("the second record is left")
                .isTrue();
    }

    @Test
    void aBatchThatFitsInNoCodecIsNeitherWrittenNorKeptWithItsObsoleteRecords() {
        // In practice a batch outgrows the limit only if its producer compressed better than raftlog can. Simulate that
        // with a batch that is too large from the start.
        RecordBatch batch = RecordBatch.of(smallRecordAnd(new byte[RecordBatch.MAX_BYTES]));

        assertThatThrownBy(() -> withoutFirstRecord(batch))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("cannot be compacted");
    }

    private static RecordBatch withoutFirstRecord(RecordBatch batch) {
        return RecordBatchFilter.filter(
                        batch, (offset, key, hasValue) -> offset > 0, 0, RecordBatch.MAX_UNCOMPRESSED_BYTES)
                .rewritten()
                .orElseThrow();
    }

    private static ByteBuffer smallRecordAnd(byte[] value) {
        MemoryRecordsBuilder plain = MemoryRecords.builder(
                ByteBuffer.allocate(value.length + 1000), Compression.NONE, TimestampType.CREATE_TIME, 0);
        plain.append(0, new byte[1], new byte[1]);
        plain.append(0, new byte[2], value);
        return plain.build().buffer();
    }

    /** A batch of a small and a large record, compressed with a larger window than zstd's default level uses. */
    private static RecordBatch withDistantRepetitions(int distance, int times) throws IOException {
        byte[] noise = new byte[distance];
        new Random(1).nextBytes(noise);
        ByteBuffer value = ByteBuffer.allocate(distance * times);
        while (value.hasRemaining()) {
            value.put(noise);
        }
        ByteBuffer bytes = smallRecordAnd(value.array());
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (ZstdOutputStream out = new ZstdOutputStream(compressed).setLong(25)) {
            out.write(bytes.array(), bytes.arrayOffset() + BatchLayout.RECORDS, bytes.limit() - BatchLayout.RECORDS);
        }
        RecordBatch batch = RecordBatch.of(Forgery.batch(CompressionCodec.ZSTD, 2, compressed.toByteArray()));
        assertThat(batch.sizeInBytes()).isLessThan(RecordBatch.MAX_BYTES);
        return batch;
    }

    @Test
    void recordsThatCompactionLeftKeepTheirOffsets() {
        MemoryRecordsBuilder builder =
                MemoryRecords.builder(ByteBuffer.allocate(1000), Compression.NONE, TimestampType.CREATE_TIME, 100);
        builder.appendWithOffset(103, 5, new byte[1], new byte[1]);
        builder.appendWithOffset(107, 6, new byte[1], new byte[1]);
        builder.overrideLastOffset(120);

        RecordBatch batch = RecordBatch.of(builder.build().buffer());

        assertThat(batch.records(BOUND)).extracting(Record::offset).containsExactly(103L, 107L);
        assertThat(batch.nextOffset()).isEqualTo(121);
    }

    @Test
    void aBatchThatCompactionEmptiedHasNoRecords() {
        ByteBuffer bytes = Forgery.copy(Forgery.batch(CompressionCodec.NONE, 0, new byte[0]));
        bytes.putInt(BatchLayout.LAST_OFFSET_DELTA, 9);

        RecordBatch batch = RecordBatch.of(bytes);

        assertThat(batch.records(BOUND)).isEmpty();
        assertThat(batch.nextOffset()).isEqualTo(10);
    }

    @Test
    void recordsBeyondTheHeadersCountAreCorrupt() {
        RecordBatch none = RecordBatch.of(Forgery.batch(CompressionCodec.NONE, 0, new byte[] {12, 0, 0, 0, 1, 1, 0}));
        RecordBatch negative = RecordBatch.of(Forgery.batch(CompressionCodec.NONE, -3, new byte[0]));

        assertThatThrownBy(() -> none.records(BOUND).iterator()).isInstanceOf(CorruptBatchException.class);
        assertThatThrownBy(() -> negative.records(BOUND).iterator()).isInstanceOf(CorruptBatchException.class);
    }

    @Test
    void logAppendTimeIsReadFromTheHeader() {
        MemoryRecordsBuilder builder = new MemoryRecordsBuilder(
                ByteBuffer.allocate(1000),
                (byte) 2,
                Compression.NONE,
                TimestampType.LOG_APPEND_TIME,
                0,
                777,
                -1,
                (short) -1,
                -1,
                false,
                false,
                -1,
                1000);
        builder.append(5, new byte[1], new byte[1]);
        builder.append(6, new byte[1], new byte[1]);

        RecordBatch batch = RecordBatch.of(builder.build().buffer());

        assertThat(batch.hasLogAppendTime()).isTrue();
        assertThat(batch.records(BOUND)).extracting(Record::timestamp).containsExactly(777L, 777L);
    }

    @ParameterizedTest
    @EnumSource(CompressionCodec.class)
    void logAppendTimeIsSetByteForByteAsInKafka(CompressionCodec codec) {
        ByteBuffer sent = SampleBatch.compressible(codec).encode();
        ByteBuffer kafkas = Forgery.copy(sent);
        MemoryRecords.readableRecords(kafkas)
                .batches()
                .iterator()
                .next()
                .setMaxTimestamp(TimestampType.LOG_APPEND_TIME, 777);

        RecordBatch ours = RecordBatch.of(RecordBatch.of(sent).withLogAppendTime(777));

        assertThat(ours.buffer()).isEqualTo(kafkas.rewind());
        assertThat(ours.crcMatches()).isTrue();
        assertThat(ours.logAppendTime()).isEqualTo(777);
        assertThat(RecordBatch.of(sent).crcMatches()).isTrue();
    }

    @Test
    void aCorruptRecordEndsTheIterationAndIsNamed() {
        ByteBuffer bytes =
                Forgery.copy(SampleBatch.compressible(CompressionCodec.NONE).encode());
        bytes.put(bytes.limit() - 1, (byte) 9);
        RecordBatch batch = RecordBatch.of(bytes);
        Iterator<Record> records = batch.records(BOUND).iterator();
        for (int i = 0; i < 19; i++) {
            records.next();
        }

        assertThatThrownBy(records::next)
                .isInstanceOf(CorruptBatchException.class)
                .hasMessageContaining("batch at offset 0, record 19 of 20");
        assertThat(records.hasNext()).isFalse();
        assertThat(batch.crcMatches()).isFalse();
    }

    @Test
    void afterTheLastRecordThereIsNoNext() {
        Iterator<Record> records = RecordBatch.of(SampleBatch.of(CompressionCodec.NONE, SampleRecord.of("k", "v"))
                        .encode())
                .records(BOUND)
                .iterator();
        records.next();

        assertThat(records.hasNext()).isFalse();
        assertThatThrownBy(records::next).isInstanceOf(NoSuchElementException.class);
    }

    @Test
    void aHeaderValueIsReadOnly() {
        RecordHeader header = new RecordHeader("h", ByteBuffer.wrap(new byte[3]));

        assertThat(requireNonNull(header.value()).isReadOnly()).isTrue();
    }

    @Test
    void allViewsOfABatchAreReadOnly() {
        SampleRecord sample = new SampleRecord(
                1,
                SampleRecord.bytes("k"),
                SampleRecord.bytes("v"),
                List.of(new RecordHeader("h", SampleRecord.bytes("hv"))));
        for (CompressionCodec codec : CompressionCodec.values()) {
            RecordBatch batch = RecordBatch.of(SampleBatch.of(codec, sample).encode());
            Record record = batch.records(BOUND).iterator().next();

            assertThat(batch.buffer().isReadOnly()).isTrue();
            assertThat(requireNonNull(record.key()).isReadOnly()).isTrue();
            assertThat(requireNonNull(record.value()).isReadOnly()).isTrue();
            assertThat(requireNonNull(record.headers().get(0).value()).isReadOnly())
                    .isTrue();
        }
    }

    @Test
    void readingAViewDoesNotMoveTheNextOne() {
        SampleRecord sample = new SampleRecord(
                1, SampleRecord.bytes("k"), null, List.of(new RecordHeader("h", SampleRecord.bytes("hv"))));
        RecordBatch batch =
                RecordBatch.of(SampleBatch.of(CompressionCodec.NONE, sample).encode());
        Record record = batch.records(BOUND).iterator().next();
        RecordHeader header = record.headers().get(0);

        batch.buffer().getLong();
        requireNonNull(record.key()).get();
        requireNonNull(header.value()).get();

        assertThat(batch.buffer().position()).isZero();
        assertThat(record.key()).isEqualTo(SampleRecord.bytes("k"));
        assertThat(header.value()).isEqualTo(SampleRecord.bytes("hv"));
    }

    @Test
    void recordsAreEqualByContent() {
        Record one = first(SampleRecord.of("k", "v"), CompressionCodec.NONE);

        assertThat(one)
                .isEqualTo(first(SampleRecord.of("k", "v"), CompressionCodec.GZIP))
                .hasSameHashCodeAs(first(SampleRecord.of("k", "v"), CompressionCodec.GZIP));
        assertThat(one).isNotEqualTo(first(SampleRecord.of("x", "v"), CompressionCodec.NONE));
        assertThat(one).isNotEqualTo(first(SampleRecord.of("k", "x"), CompressionCodec.NONE));
    }

    @Test
    void anInvalidHeaderIsRejectedWithTheReason() {
        assertRefused(b -> b.put(BatchLayout.MAGIC, (byte) 1), "magic 1");
        assertRefused(b -> b.putInt(BatchLayout.LENGTH, 7), "length field 7");
        assertRefused(b -> b.putShort(BatchLayout.ATTRIBUTES, (short) 6), "codec 6");
        assertRefused(b -> b.limit(60), "at least 61 bytes");
    }

    private static void assertRefused(Consumer<ByteBuffer> change, String message) {
        ByteBuffer bytes =
                Forgery.copy(SampleBatch.compressible(CompressionCodec.NONE).encode());
        change.accept(bytes);

        assertThatThrownBy(() -> RecordBatch.of(bytes))
                .isInstanceOf(CorruptBatchException.class)
                .hasMessageContaining(message);
    }

    private static Record first(SampleRecord sample, CompressionCodec codec) {
        return RecordBatch.of(SampleBatch.of(codec, sample).encode())
                .records(BOUND)
                .iterator()
                .next();
    }
}
