package io.raftlog.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.fault.hostile.Bytes;
import io.raftlog.record.BatchRules;
import io.raftlog.record.CodecAndLevel;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.RecordBatchFilter;
import io.raftlog.record.RecordBatchValidator;
import io.raftlog.record.RecordHeader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;

/**
 * Validates record batches as a leader does. Invariant: a batch is refused, or raftlog's and Kafka's readers find the
 * same records in it, also after compaction.
 *
 * <p>An input is three option bytes and a batch, whose length and CRC are repaired. The first option is a codec with
 * which the harness compresses the records, so that mutations also reach the code behind a decoder. The second is the
 * topic's compression. The third holds the topic's flags.
 */
final class BatchTarget implements FuzzTarget {
    private static final int OPTION_BYTES = 3;
    private static final int CODEC_AT = 22;
    private static final int CODEC_BITS = 7;
    private static final int KEY_REQUIRED = 1;
    private static final int LOG_APPEND_TIME = 2;
    private static final int COPY = 4;
    /**
     * Above this size a batch is validated but its records are not compared, because the harness's copies of them would
     * exceed the allocation limit.
     */
    private static final int MAX_COMPARED_BYTES = 1 << 20;

    private static final List<CompressionCodec> CODECS = List.of(CompressionCodec.values());

    /** Returns a valid batch with a header, a tombstone and a record without a key. */
    static byte[] batch(CompressionCodec codec) {
        ByteBuffer text = ByteBuffer.wrap(Inputs.bytes("text text text text text"));
        var builder = new RecordBatchBuilder(codec, RecordBatch.DEFAULT_MAX_BYTES);
        builder.tryAppend(2, text.duplicate(), text.duplicate(), List.of(new RecordHeader("name", text.duplicate())));
        builder.tryAppend(1, text.duplicate(), null, List.of());
        builder.tryAppend(3, null, text.duplicate(), List.of());
        return Utils.toArray(
                builder.build(RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, RecordBatch.NO_SEQUENCE));
    }

    @Override
    public List<byte[]> seeds() {
        List<byte[]> seeds = new ArrayList<>();
        for (CompressionCodec codec : CODECS) {
            byte id = (byte) codec.id();
            seeds.add(Bytes.concat(new byte[] {0, 0, 0}, batch(codec)));
            seeds.add(Bytes.concat(new byte[] {0, 0, COPY}, batch(codec)));
            seeds.add(Bytes.concat(new byte[] {id, 0, 0}, batch(CompressionCodec.NONE)));
            seeds.add(Bytes.concat(new byte[] {0, (byte) (id + 1), 0}, batch(CompressionCodec.GZIP)));
        }
        return seeds;
    }

    @Override
    public void run(byte[] input) throws IOException {
        if (input.length < OPTION_BYTES + RecordBatch.HEADER_BYTES) {
            return;
        }
        byte[] bytes = compressed(Arrays.copyOfRange(input, OPTION_BYTES, input.length), input[0]);
        ByteBuffer.wrap(bytes).putInt(Checksums.BATCH_LENGTH_AT, bytes.length - Checksums.BATCH_PREFIX_BYTES);
        ByteBuffer batch = ByteBuffer.wrap(Checksums.ofBatches(bytes));
        var rules = new BatchRules(
                RecordBatch.DEFAULT_MAX_BYTES,
                Integer.MAX_VALUE,
                (input[2] & KEY_REQUIRED) != 0,
                (input[2] & LOG_APPEND_TIME) != 0,
                timestamp -> Optional.empty(),
                CompressionCodec.ofId(input[1] - 1).map(CodecAndLevel::of));
        RecordBatchValidator.Result result = (input[2] & COPY) != 0
                ? RecordBatchValidator.validateCopy(batch)
                : RecordBatchValidator.validate(batch, rules);
        if (result instanceof RecordBatchValidator.Valid valid) {
            checkAccepted(RecordBatch.of(valid.batch()));
        }
    }

    private static byte[] compressed(byte[] batch, int codecId) throws IOException {
        Optional<CompressionCodec> codec = CompressionCodec.ofId(codecId).filter(any -> any != CompressionCodec.NONE);
        if (codec.isEmpty()) {
            return batch;
        }
        batch[CODEC_AT] = (byte) ((batch[CODEC_AT] & ~CODEC_BITS) | codecId);
        var out = new ByteBufferOutputStream(batch.length);
        out.write(batch, 0, RecordBatch.HEADER_BYTES);
        try (OutputStream encoder =
                Compression.of(codec.get().toString()).build().wrapForOutput(out, (byte) 2)) {
            encoder.write(batch, RecordBatch.HEADER_BYTES, batch.length - RecordBatch.HEADER_BYTES);
        }
        return Utils.toArray(out.buffer().flip());
    }

    private static void checkAccepted(RecordBatch batch) {
        try {
            batch.records(MAX_COMPARED_BYTES).forEach(record -> {});
        } catch (CorruptBatchException maybeOnlyLarge) {
            batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES).forEach(record -> {});
            return;
        }
        assertReadersAgree(batch);
        RecordBatchFilter.filter(
                        batch, (offset, key, hasValue) -> offset % 2 == 0, 1, RecordBatch.MAX_UNCOMPRESSED_BYTES)
                .rewritten()
                .ifPresent(BatchTarget::assertReadersAgree);
    }

    private static void assertReadersAgree(RecordBatch batch) {
        List<List<?>> ours = new ArrayList<>();
        for (Record record : batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
            ours.add(Arrays.asList(
                    record.offset(),
                    record.timestamp(),
                    record.key(),
                    record.value(),
                    record.headers().size()));
        }
        List<List<?>> kafkas = new ArrayList<>();
        for (var same : MemoryRecords.readableRecords(ByteBuffer.wrap(Utils.toArray(batch.buffer())))
                .batches()) {
            same.ensureValid();
            same.forEach(record -> kafkas.add(Arrays.asList(
                    record.offset(), record.timestamp(), record.key(), record.value(), record.headers().length)));
        }
        assertThat(ours).isEqualTo(kafkas);
    }
}
