package io.raftlog.tools.mirror;

import io.raftlog.record.CompressionCodec;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.RecordBatchValidator;
import io.raftlog.record.RecordHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes records anew, at their offsets. That is needed only for the old message formats, for a batch that the target
 * needs in part, and for tiny batches.
 *
 * <p>Not thread-safe.
 */
public final class BatchRewriter {
    private static final int MAX_TINY_BYTES = 1 << 10;

    /** At most this many tiny batches become one, which is then as large as the default batch of Kafka's producer. */
    private static final int MAX_MERGED = 16;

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
        return rewrite(List.of(batch), offset);
    }

    /** Merges runs of tiny batches, because a node's cost is by the batch. A marker ends a run, so it is of one transaction at most. Other spans are returned as they are. */
    static List<Span> merged(List<Span> spans) {
        List<Span> merged = new ArrayList<>();
        for (int from = 0; from < spans.size(); ) {
            List<RecordBatch> run = new ArrayList<>();
            for (Span span : spans.subList(from, Math.min(spans.size(), from + MAX_MERGED))) {
                if (!(span instanceof Span.Records records && continues(run, records))) {
                    break;
                }
                run.add(records.batch());
            }
            List<Span> same = spans.subList(from, from + Math.max(1, run.size()));
            try {
                merged.addAll(run.size() > 1 ? rewrite(run, 0) : same);
            } catch (IllegalArgumentException unencodable) {
                // A copy may have a timestamp below -1, which the builder refuses.
                merged.addAll(same);
            }
            from += same.size();
        }
        return merged;
    }

    private static boolean continues(List<RecordBatch> run, Span.Records next) {
        RecordBatch batch = next.batch();
        RecordBatch last = run.isEmpty() ? null : run.getLast();
        return batch.sizeInBytes() <= MAX_TINY_BYTES
                && batch.count() == batch.offsets()
                && (last == null
                        || (last.nextOffset() == batch.baseOffset()
                                && last.compression() == batch.compression()
                                && last.transactionTag() == batch.transactionTag()
                                && last.logAppendTime() == batch.logAppendTime()))
                && RecordBatchValidator.validateCopy(batch.buffer()).refusal().isEmpty();
    }

    private static List<Span> rewrite(List<RecordBatch> batches, long fromOffset) {
        var rewriter =
                new BatchRewriter(batches.get(0).compression(), batches.get(0).logAppendTime());
        for (RecordBatch batch : batches) {
            for (Record record : batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
                if (record.offset() >= fromOffset) {
                    rewriter.add(record.offset(), record.timestamp(), record.key(), record.value(), record.headers());
                }
            }
        }
        long tag = batches.get(0).transactionTag();
        return rewriter.finish().stream()
                .map(span -> tag >= 0 && span instanceof Span.Records records
                        ? new Span.Records(records.batch().withTransactionTag(tag))
                        : span)
                .toList();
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
