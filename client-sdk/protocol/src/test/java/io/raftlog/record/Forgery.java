package io.raftlog.record;

import io.raftlog.protocol.Refusal;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Builds invalid batches with a correct length and CRC, so that they reach the later checks. */
final class Forgery {
    /** Returns a writable copy of the batch. */
    static ByteBuffer copy(ByteBuffer batch) {
        return ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
    }

    /** Recomputes the batch's length and CRC fields in place. */
    static ByteBuffer sealed(ByteBuffer batch) {
        batch.putInt(BatchLayout.LENGTH, batch.limit() - BatchLayout.LOG_OVERHEAD);
        return batch.putInt(BatchLayout.CRC, BatchLayout.crcOf(batch, batch.limit()));
    }

    /** Builds a batch whose header claims {@code count} records, and whose body is the given bytes. */
    static ByteBuffer batch(CompressionCodec codec, int count, byte[] records) {
        ByteBuffer header =
                SampleBatch.of(CompressionCodec.NONE, SampleRecord.of("k", "v")).encode();
        ByteBuffer batch = ByteBuffer.allocate(RecordBatch.HEADER_BYTES + records.length)
                .put(header.slice(0, RecordBatch.HEADER_BYTES))
                .put(records)
                .flip();
        batch.putShort(BatchLayout.ATTRIBUTES, (short) codec.id())
                .putInt(BatchLayout.COUNT, count)
                .putInt(BatchLayout.LAST_OFFSET_DELTA, count - 1);
        return sealed(batch);
    }

    /** Validates the batch with only a size limit. Returns the refusal, or empty if the batch is accepted. */
    static Optional<Refusal> refusal(ByteBuffer batch, int maxBytes) {
        return RecordBatchValidator.validate(batch, BatchRules.upTo(maxBytes)).refusal();
    }

    private Forgery() {}
}
