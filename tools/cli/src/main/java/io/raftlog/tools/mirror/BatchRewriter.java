package io.raftlog.tools.mirror;

import io.raftlog.record.CompressionCodec;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes records anew, at their offsets. That is needed only for the old message formats, and for a batch that the target
 * needs in part.
 *
 * <p>Not thread-safe.
 */
public final class BatchRewriter {
    private final CompressionCodec codec;
    private final long logAppendTime;
    private final List<Span> spans = new ArrayList<>();
    private @Nullable RecordBatchBuilder builder;
    private long baseOffset;

    /** @param logAppendTime the time that the broker has set for all records; -1 if they have their own */
    public BatchRewriter(CompressionCodec codec, long logAppendTime) {
        this.codec = codec;
        this.logAppendTime = logAppendTime;
    }

    /** Returns the records of a batch from an offset on, inclusive. */
    static List<Span> from(long offset, RecordBatch batch) {
        var rewriter = new BatchRewriter(batch.compression(), batch.logAppendTime());
        for (Record record : batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
            if (record.offset() >= offset) {
                rewriter.add(record.offset(), record.timestamp(), record.key(), record.value(), record.headers());
            }
        }
        return rewriter.finish();
    }

    /**
     * Adds a record. Offsets must increase.
     *
     * @throws IllegalArgumentException if the record fits into no batch, or its timestamp is below -1
     */
    public void add(
            long offset,
            long timestamp,
            @Nullable ByteBuffer key,
            @Nullable ByteBuffer value,
            List<RecordHeader> headers) {
        // The builder numbers its records consecutively, so a missing offset begins a new batch.
        if (builder == null
                || offset != baseOffset + builder.count()
                || !builder.tryAppend(timestamp, key, value, headers)) {
            finishBatch();
            var next = new RecordBatchBuilder(codec, RecordBatch.DEFAULT_MAX_BYTES);
            next.tryAppend(timestamp, key, value, headers);
            builder = next;
            baseOffset = offset;
        }
    }

    public List<Span> finish() {
        finishBatch();
        return spans;
    }

    private void finishBatch() {
        if (builder == null) {
            return;
        }
        ByteBuffer bytes =
                builder.build(RecordBatch.NO_PRODUCER_ID, RecordBatch.NO_PRODUCER_EPOCH, RecordBatch.NO_SEQUENCE);
        bytes.duplicate().put(RecordBatch.of(bytes).stampedPrefix(baseOffset, RecordBatch.NO_LEADER_EPOCH));
        RecordBatch batch = RecordBatch.of(bytes);
        spans.add(Span.of(logAppendTime < 0 ? batch : RecordBatch.of(batch.withLogAppendTime(logAppendTime))));
        builder = null;
    }
}
