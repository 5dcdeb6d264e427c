package io.raftlog.record;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.tier.Slow;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the memory that a node needs for a batch is proportional to the batch's compressed size. */
@Slow("expands large batches")
class CompressionBombTest {
    private static final int FIELD_BYTES = 12 << 20;

    @ParameterizedTest
    @EnumSource(names = {"GZIP", "SNAPPY", "LZ4", "ZSTD"})
    void validatingScanningAndCompactingAllocateLessThanOneRecord(CompressionCodec codec) {
        ByteBuffer zeros = ByteBuffer.allocate(FIELD_BYTES);
        RecordBatch batch = batch(codec, record(ByteBuffer.allocate(1), null), record(zeros, zeros));
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();

        long before = threads.getCurrentThreadAllocatedBytes();
        var refusal = RecordBatchValidator.validateCopy(batch.bytes()).refusal();
        int keys = keys(batch).size();
        RecordBatch left = RecordBatchFilter.filter(
                        batch, (offset, key, hasValue) -> hasValue, 0, RecordBatch.MAX_UNCOMPRESSED_BYTES)
                .rewritten()
                .orElseThrow();
        long allocated = threads.getCurrentThreadAllocatedBytes() - before;

        assertThat(allocated).isLessThan(FIELD_BYTES);
        assertThat(refusal).isEmpty();
        assertThat(keys).isEqualTo(2);
        assertThat(SampleBatch.decode(left).equals(SampleBatch.decode(batch).subList(1, 2)))
                .as("the second record is left")
                .isTrue();
    }

    @Test
    void scannedKeysAreEqualExactlyIfTheKeysAre() {
        int max = RecordScanner.MAX_KEY_BYTES;
        List<ByteBuffer> sent = new ArrayList<>();
        for (int length : List.of(3 * max, 0, max, max + 1, 1, max + 2, 3 * max, max, 0)) {
            sent.add(ByteBuffer.allocate(length));
            sent.add(ByteBuffer.allocate(length + 1).put(length, (byte) 1));
        }

        List<ByteBuffer> scanned = keys(batch(
                CompressionCodec.LZ4,
                sent.stream().map(key -> record(key, null)).toArray(SampleRecord[]::new)));

        assertThat(scanned.stream().map(scanned::indexOf))
                .containsExactlyElementsOf(sent.stream().map(sent::indexOf).toList());
    }

    @Test
    void aLongRunOfEmptyGzipMembersIsRefused() throws IOException {
        var member = new ByteArrayOutputStream();
        new GZIPOutputStream(member).close();
        var members = new ByteArrayOutputStream();
        for (int i = 0; i < 50_000; i++) {
            member.writeTo(members);
        }

        assertThat(Forgery.refusal(Forgery.batch(CompressionCodec.GZIP, 1, members.toByteArray()), 1 << 20))
                .map(Refusal::code)
                .contains(ErrorCode.INVALID_RECORD);
    }

    @Test
    void theRecordErrorsOfARefusalAreInProportionToItsBatch() {
        RecordBatch batch = batch(
                CompressionCodec.ZSTD,
                Collections.nCopies(10_000, record(null, null)).toArray(SampleRecord[]::new));
        var keyed = new BatchRules(1 << 20, 1 << 20, true, false, timestamp -> Optional.empty(), Optional.empty());

        Refusal refusal =
                RecordBatchValidator.validate(batch.bytes(), keyed).refusal().orElseThrow();

        assertThat(refusal.recordErrors()).hasSizeBetween(16, 16 + batch.sizeInBytes() / 64);
    }

    @Test
    void onlyTheFirstInvalidTimestampOfABatchHasALongMessage() {
        RecordBatch batch = batch(
                CompressionCodec.NONE,
                Collections.nCopies(10, record(null, null)).toArray(SampleRecord[]::new));
        var reason = Refusal.of(ErrorCode.INVALID_TIMESTAMP, "long");
        var rules = new BatchRules(1 << 20, 1 << 20, false, false, timestamp -> Optional.of(reason), Optional.empty());

        Refusal refusal =
                RecordBatchValidator.validate(batch.bytes(), rules).refusal().orElseThrow();

        assertThat(refusal.recordErrors())
                .hasSize(10)
                .filteredOn(error -> error.message().equals("long"))
                .hasSize(1);
    }

    private static List<ByteBuffer> keys(RecordBatch batch) {
        List<ByteBuffer> keys = new ArrayList<>();
        try (RecordScanner records = RecordScanner.withKeys(batch)) {
            while (records.next()) {
                ByteBuffer key = Objects.requireNonNull(records.key());
                keys.add(ByteBuffer.allocate(key.remaining()).put(key).flip());
            }
        }
        return keys;
    }

    private static SampleRecord record(@Nullable ByteBuffer key, @Nullable ByteBuffer value) {
        return new SampleRecord(0, key, value, List.of());
    }

    private static RecordBatch batch(CompressionCodec codec, SampleRecord... records) {
        return RecordBatch.of(SampleBatch.of(codec, records).encode());
    }
}
