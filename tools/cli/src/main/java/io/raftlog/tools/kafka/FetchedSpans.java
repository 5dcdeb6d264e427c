package io.raftlog.tools.kafka;

import io.raftlog.record.CompressionCodec;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.tools.mirror.BatchRewriter;
import io.raftlog.tools.mirror.Span;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;

/** Turns the records of a {@code read_committed} fetch into spans, as Kafka's consumer would filter them (KIP-98). */
final class FetchedSpans {
    private FetchedSpans() {}

    /**
     * @param offset the offset that was fetched
     * @param aborted the aborted transactions that have records here, in any order
     */
    static List<Span> of(long offset, MemoryRecords records, List<AbortedTransaction> aborted) {
        Queue<AbortedTransaction> later =
                new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
        later.addAll(aborted);
        Set<Long> abortedProducers = new HashSet<>();
        List<Span> spans = new ArrayList<>();
        int position = 0;
        try {
            for (MutableRecordBatch batch : records.batches()) {
                ByteBuffer bytes = records.buffer().slice(position, batch.sizeInBytes());
                position += batch.sizeInBytes();
                if (!batch.isValid()) {
                    // The checksum covers the number of offsets, so only the next batch tells where this one ends.
                    long base = spans.isEmpty() ? offset : spans.getLast().nextOffset();
                    ByteBuffer rest = records.buffer().position(position);
                    long next = rest.remaining() >= Long.BYTES && batch.magic() >= 2 ? rest.getLong() : 0;
                    spans.add(new Span.Invalid(base, Math.max(base + 1, next), "its checksum is wrong"));
                    continue;
                }
                while (!later.isEmpty() && later.element().firstOffset() <= batch.lastOffset()) {
                    abortedProducers.add(later.remove().producerId());
                }
                if (batch.isControlBatch() && isAbortMarker(batch)) {
                    abortedProducers.remove(batch.producerId());
                }
                if (batch.isControlBatch() || isAborted(batch, abortedProducers)) {
                    spans.add(new Span.Gap(batch.baseOffset(), batch.nextOffset()));
                } else if (batch.magic() >= 2) {
                    spans.add(Span.of(RecordBatch.of(bytes)));
                } else {
                    spans.addAll(converted(batch));
                }
            }
        } catch (KafkaException | CorruptBatchException | IllegalArgumentException e) {
            long base = spans.isEmpty() ? offset : spans.getLast().nextOffset();
            spans.add(new Span.Invalid(base, base + 1, String.valueOf(e.getMessage())));
        }
        return spans;
    }

    private static boolean isAborted(MutableRecordBatch batch, Set<Long> abortedProducers) {
        return batch.isTransactional() && abortedProducers.contains(batch.producerId());
    }

    private static boolean isAbortMarker(MutableRecordBatch batch) {
        Iterator<Record> marker = batch.iterator();
        return marker.hasNext() && ControlRecordType.parse(marker.next().key()) == ControlRecordType.ABORT;
    }

    /** Converts the message formats 0 and 1. */
    private static List<Span> converted(MutableRecordBatch batch) {
        var rewriter = new BatchRewriter(
                CompressionCodec.parse(batch.compressionType().name),
                batch.timestampType() == TimestampType.LOG_APPEND_TIME
                        ? batch.maxTimestamp()
                        : RecordBatch.NO_TIMESTAMP);
        for (Record record : batch) {
            rewriter.add(record.offset(), record.timestamp(), record.key(), record.value(), List.of());
        }
        return rewriter.finish();
    }
}
