package io.raftlog.tools.mirror;

import io.raftlog.client.error.RefusedException;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchValidator;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * A mirrored partition, in memory. As a node does, it takes a batch only at its end offset, and refuses with a {@link
 * RefusedException}.
 *
 * <p>Not thread-safe.
 */
final class TargetLog {
    /** By the last offset of each batch. */
    private final NavigableMap<Long, RecordBatch> batches = new TreeMap<>();

    /** The timestamp of each record by its offset, also after it is deleted. */
    private final NavigableMap<Long, Long> appended = new TreeMap<>();

    /** The code with which an invalid batch is refused. */
    ErrorCode codeOfInvalid = ErrorCode.CORRUPT_BATCH;

    private long start;

    long start() {
        return start;
    }

    long end() {
        return batches.isEmpty() ? 0 : batches.lastKey() + 1;
    }

    NavigableMap<Long, Long> appended() {
        return appended;
    }

    /** The timestamps of the records that the log has now, by offset. */
    NavigableMap<Long, Long> records() {
        return new TreeMap<>(appended.tailMap(start, true));
    }

    ByteBuffer read(long offset) {
        require(offset >= start && offset < end(), ErrorCode.OFFSET_OUT_OF_RANGE);
        return Objects.requireNonNull(batches.ceilingEntry(offset)).getValue().buffer();
    }

    void append(List<?> buffers, long logStartOffset) {
        for (Object each : buffers) {
            require(
                    RecordBatchValidator.validateCopy((ByteBuffer) each)
                            .refusal()
                            .isEmpty(),
                    codeOfInvalid);
            RecordBatch batch = RecordBatch.of((ByteBuffer) each);
            require(batch.baseOffset() == end(), ErrorCode.COPY_REFUSED);
            batches.put(batch.lastOffset(), batch);
            batch.records(RecordBatch.MAX_BYTES).forEach(record -> appended.put(record.offset(), record.timestamp()));
        }
        require(logStartOffset <= end(), ErrorCode.OFFSET_OUT_OF_RANGE);
        start = Math.max(start, logStartOffset);
    }

    private static void require(boolean condition, ErrorCode code) {
        if (!condition) {
            throw new RefusedException(Refusal.of(code, "the target refuses the request"));
        }
    }
}
