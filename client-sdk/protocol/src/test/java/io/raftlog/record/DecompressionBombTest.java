package io.raftlog.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xerial.snappy.Snappy;

/** Tests that decompressing a compression bomb allocates no more than the size limit. */
class DecompressionBombTest {
    private static final int BOUND = 1 << 20;
    private static final int BOMB = 48 << 20;

    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    @ParameterizedTest
    @EnumSource(value = CompressionCodec.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void decompressionStopsAtTheSizeLimit(CompressionCodec codec) {
        ByteBuffer bomb = SampleBatch.of(codec, SampleRecord.ofSize(BOMB)).encode();
        RecordBatch batch = RecordBatch.of(bomb);
        assertThat(batch.compression()).isEqualTo(codec);
        long before = threads.getCurrentThreadAllocatedBytes();

        assertThatThrownBy(() -> batch.records(BOUND).iterator())
                .isInstanceOf(CorruptBatchException.class)
                .hasMessageContaining(String.valueOf(BOUND));

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(8L * BOUND);
    }

    @ParameterizedTest
    @EnumSource(value = CompressionCodec.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void aBatchOfExactlyTheBoundIsRead(CompressionCodec codec) {
        SampleBatch sample = SampleBatch.of(codec, SampleRecord.ofSize(300_000));
        RecordBatch batch = RecordBatch.of(sample.encode());
        int exact = batch.uncompressedRecords(BOUND).limit();

        assertThat(batch.records(exact)).hasSize(1);
        assertThatThrownBy(() -> batch.records(exact - 1).iterator()).isInstanceOf(CorruptBatchException.class);
    }

    @ParameterizedTest
    @EnumSource(value = CompressionCodec.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void theValidatorRefusesABombWithoutBufferingIt(CompressionCodec codec) throws IOException {
        int valueBytes = RecordBatch.MAX_UNCOMPRESSED_BYTES;
        byte[] start = new byte[16];
        int at = Varints.write(start, 0, 4 + Varints.sizeOf(valueBytes) + valueBytes + 1) + 3;
        at = Varints.write(start, Varints.write(start, at, -1), valueBytes);
        BoundedOutput records = new BoundedOutput(0, Integer.MAX_VALUE);
        try (OutputStream out =
                Compression.of(codec).encoder(CodecAndLevel.of(codec).level(), valueBytes, records)) {
            out.write(start, 0, at);
            byte[] zeros = new byte[BOUND];
            for (int i = 0; i <= valueBytes / BOUND; i++) {
                out.write(zeros);
            }
        }
        ByteBuffer bomb = Forgery.batch(codec, 1, Arrays.copyOf(records.array(), records.size()));
        long before = threads.getCurrentThreadAllocatedBytes();

        assertThat(Forgery.refusal(bomb, RecordBatch.MAX_BYTES))
                .hasValueSatisfying(refusal -> assertThat(refusal.code()).isEqualTo(ErrorCode.RECORD_TOO_LARGE));

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(4L * BOUND);
    }

    @ParameterizedTest
    @EnumSource(CompressionCodec.class)
    void aBatchIsRecompressedWithoutBufferingItsRecords(CompressionCodec target) {
        CompressionCodec source = target == CompressionCodec.ZSTD ? CompressionCodec.LZ4 : CompressionCodec.ZSTD;
        ByteBuffer bomb = SampleBatch.of(source, SampleRecord.ofSize(BOMB)).encode();
        var rules = new BatchRules(
                BOUND,
                Integer.MAX_VALUE,
                false,
                false,
                time -> Optional.empty(),
                Optional.of(CodecAndLevel.of(target)));
        long before = threads.getCurrentThreadAllocatedBytes();

        Optional<Refusal> refusal = RecordBatchValidator.validate(bomb, rules).refusal();

        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(8L * BOUND);
        boolean fits = target != CompressionCodec.NONE && target != CompressionCodec.SNAPPY;
        assertThat(refusal.map(Refusal::code))
                .isEqualTo(fits ? Optional.empty() : Optional.of(ErrorCode.RECORD_TOO_LARGE));
    }

    @ParameterizedTest
    @ValueSource(ints = {RecordBatch.MAX_BYTES, RecordBatch.MAX_BYTES + 1, BOMB})
    void aBatchThatIsOneSnappyBlockIsValidatedInBoundedMemoryAndRead(int bytes) throws IOException {
        // The record's other fields take 13 bytes.
        ByteBuffer records = RecordBatch.of(SampleBatch.of(CompressionCodec.LZ4, SampleRecord.ofSize(bytes - 13))
                        .encode())
                .uncompressedRecords(RecordBatch.MAX_UNCOMPRESSED_BYTES);
        assertThat(records.remaining()).isEqualTo(bytes);
        byte[] plain = new byte[records.remaining()];
        records.get(plain);
        byte[] block = Snappy.compress(plain);
        RecordBatch batch = RecordBatch.of(Forgery.batch(CompressionCodec.SNAPPY, 1, block));

        long before = threads.getCurrentThreadAllocatedBytes();
        Optional<Refusal> refusal = RecordBatchValidator.validate(batch.bytes(), BatchRules.upTo(RecordBatch.MAX_BYTES))
                .refusal();

        assertThat(refusal).isEmpty();
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(RecordBatch.MAX_BYTES + 2L * BOUND);
        assertThat(batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)).hasSize(1);
    }

    @Test
    void aSlidingWindowGrowsOnlyToItsLargestBlock() {
        BoundedOutput window = new BoundedOutput(RecordBatch.MAX_BYTES, BOMB);
        window.advance(RecordBatch.MAX_BYTES);
        window.discard(RecordBatch.MAX_BYTES - 1);

        window.reserve(RecordBatch.MAX_BYTES);

        assertThat(window.array().length).isEqualTo(RecordBatch.MAX_BYTES + 1);
    }

    @Test
    void aSnappyBlockBeyondTheBoundIsTooLargeAndNotDecompressed() throws IOException {
        ByteBuffer batch =
                Forgery.batch(CompressionCodec.SNAPPY, 1, Snappy.compress(new byte[RecordBatch.MAX_BYTES + 1]));

        long before = threads.getCurrentThreadAllocatedBytes();
        Optional<Refusal> refusal =
                RecordBatchValidator.validateCopy(batch, BOUND).refusal();

        assertThat(refusal.map(Refusal::code)).contains(ErrorCode.RECORD_TOO_LARGE);
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(4L * BOUND);
    }

    @ParameterizedTest
    @ValueSource(bytes = {0x07, 0x0F})
    void aSnappyBlockThatClaimsGigabytesIsRefused(byte top) {
        byte[] block = {(byte) 0xFF, (byte) 0xFF, (byte) 0xFF, (byte) 0xFF, top, 0, 0};

        assertThatThrownBy(() -> decode(CompressionCodec.SNAPPY, block)).isInstanceOf(CorruptBatchException.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {BOUND + 1, Integer.MAX_VALUE, -1, Integer.MIN_VALUE})
    void noMoreThanTheBoundIsReserved(int bytes) {
        BoundedOutput output = new BoundedOutput(0, BOUND);

        assertThatThrownBy(() -> output.reserve(bytes)).isInstanceOf(CorruptBatchException.class);
        output.reserve(BOUND);
        assertThat(output.array()).hasSize(BOUND);
    }

    @Test
    void aZstdFrameThatClaimsExabytesIsRefused() {
        // The frame has the magic number, then a descriptor for a single segment with an 8-byte content size.
        byte[] frame = ByteBuffer.allocate(16)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(0xFD2FB528)
                .put((byte) 0xE0)
                .putLong(1L << 60)
                .array();

        assertThatThrownBy(() -> decode(CompressionCodec.ZSTD, frame)).isInstanceOf(CorruptBatchException.class);
    }

    @Test
    void manyEmptyBlocksYieldNoRecords() {
        ByteBuffer frame = ByteBuffer.allocate(16 + 5 * 1000)
                .put(new byte[] {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0, 0, 0, 0, 1, 0, 0, 0, 1});
        while (frame.hasRemaining()) {
            frame.putInt(1).put((byte) 0);
        }

        assertThatThrownBy(() -> decode(CompressionCodec.SNAPPY, frame.array()))
                .isInstanceOf(CorruptBatchException.class);
    }

    private static void decode(CompressionCodec codec, byte[] records) {
        RecordBatch.of(Forgery.batch(codec, 1, records)).records(BOUND).forEach(Record::headers);
    }
}
