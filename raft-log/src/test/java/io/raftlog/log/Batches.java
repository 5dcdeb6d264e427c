package io.raftlog.log;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.TreeRangeSet;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.TransactionMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Record batches for tests, created by Kafka's own code. */
final class Batches {
    private Batches() {}

    /** A record batch together with its {@link BatchSpan} and record timestamps. */
    record Batch(BatchSpan span, ByteBuffer buffer, List<Long> timestamps) {
        byte[] bytes() {
            return bytesOf(buffer);
        }
    }

    /** A batch with one record per timestamp, each with a value of {@code valueBytes}. */
    static Batch batch(long baseOffset, int valueBytes, long... timestamps) {
        SimpleRecord[] records = new SimpleRecord[timestamps.length];
        List<Long> times = new ArrayList<>();
        for (int i = 0; i < records.length; i++) {
            long offset = baseOffset + i;
            byte[] value = new byte[valueBytes];
            Arrays.fill(value, (byte) ('a' + offset % 26));
            records[i] = new SimpleRecord(timestamps[i], ("key-" + offset).getBytes(StandardCharsets.UTF_8), value);
            times.add(timestamps[i]);
        }
        MemoryRecords memory = MemoryRecords.withRecords(baseOffset, Compression.NONE, 7, records);
        ByteBuffer bytes = memory.buffer().asReadOnlyBuffer();
        long maxTimestamp = times.stream().mapToLong(Long::longValue).max().orElseThrow();
        return new Batch(
                new BatchSpan(baseOffset, baseOffset + records.length, bytes.remaining(), maxTimestamp), bytes, times);
    }

    /** Creates an abort marker for a transaction that began at the preceding offset, or at 0 if {@code offset} is 0. */
    static Batch abort(long offset, long timestamp) {
        long first = Math.max(0, offset - 1);
        ByteBuffer bytes = new TransactionMarker(false, first, offset + 1).toBatch(9, (short) 0, timestamp);
        bytes.put(0, RecordBatch.of(bytes).stampedPrefix(offset, 7), 0, RecordBatch.PREFIX_BYTES);
        return new Batch(
                new BatchSpan(
                        offset,
                        offset + 1,
                        bytes.remaining(),
                        timestamp,
                        new AbortedTransaction(9, first, offset, offset + 1)),
                bytes.asReadOnlyBuffer(),
                List.of(timestamp));
    }

    /** Appends the batches with a single call to the log. */
    static void append(PartitionLog log, List<Batch> batches) throws IOException {
        log.append(
                batches.stream().map(Batch::span).toList(),
                batches.stream().map(Batch::buffer).toList());
    }

    static void append(PartitionLog log, Batch... batches) throws IOException {
        append(log, List.of(batches));
    }

    /** Appends {@code count} batches of one record each, one by one. */
    static List<Batch> appendSingly(PartitionLog log, int count, int valueBytes) throws IOException {
        List<Batch> appended = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            long offset = log.endOffset();
            Batch batch = batch(offset, valueBytes, 1_000 + offset);
            append(log, batch);
            appended.add(batch);
        }
        return appended;
    }

    static byte[] bytesOf(List<Batch> batches) {
        ByteBuffer all = ByteBuffer.allocate(
                batches.stream().mapToInt(batch -> batch.buffer().remaining()).sum());
        batches.forEach(batch -> all.put(batch.bytes()));
        return all.array();
    }

    static ByteBuffer read(PartitionLog log, long offset, long endOffset, int maxBytes) throws IOException {
        try (StoredBatches found = log.find(offset, endOffset, maxBytes)) {
            return found.read();
        }
    }

    static byte[] bytesOf(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }

    /** Reads from each segment, which loads its indexes, and then does what a replica without peers does about damage. */
    static void readAndRepair(PartitionLog log) throws IOException {
        for (SegmentInfo segment : log.segments()) {
            log.find(segment.baseOffset(), log.endOffset(), 1).close();
        }
        log.inspection().inspectSuspects(log.endOffset());
        SegmentRepair.repairAll(
                log,
                new SegmentRepair.Request(
                        List.of(), 0, log.endOffset(), TreeRangeSet.create(), List.of(), Long.MAX_VALUE));
        assertThat(log.inspection().isIntact()).isTrue();
    }
}
