package io.raftlog.tools.mirror;

import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A partition of a source, in memory. Each record has a timestamp of its own, which identifies it.
 *
 * <p>Not thread-safe.
 */
final class SourceLog {
    /** By the last offset of each span. */
    private final NavigableMap<Long, Span> spans = new TreeMap<>();

    /** The timestamp of each valid record by its offset, also after it is deleted or compacted. */
    private final NavigableMap<Long, Long> written = new TreeMap<>();

    private long start;
    private long end;
    private long openSince = Long.MAX_VALUE;
    private long timestamps;

    long start() {
        return start;
    }

    long end() {
        return end;
    }

    Source.Range range() {
        return new Source.Range(start, Math.min(openSince, end), end);
    }

    NavigableMap<Long, Long> written() {
        return written;
    }

    /** The timestamps of the valid records that the log has now, by offset. */
    NavigableMap<Long, Long> records() {
        NavigableMap<Long, Long> records = new TreeMap<>();
        for (Span span : spans.tailMap(start).values()) {
            if (span instanceof Span.Records) {
                records.putAll(written.subMap(Math.max(start, span.baseOffset()), span.nextOffset()));
            }
        }
        return records;
    }

    /** The first span may begin before the offset. */
    List<Span> fetch(long offset, int maxSpans) {
        return spans.tailMap(offset).values().stream()
                .filter(span -> span.baseOffset() < openSince)
                .limit(maxSpans)
                .toList();
    }

    void write(int records) {
        write(records, 1);
    }

    void write(int records, int valueBytes) {
        var batch = new BatchRewriter(CompressionCodec.NONE, RecordBatch.NO_TIMESTAMP);
        for (int i = 0; i < records; i++) {
            written.put(end + i, ++timestamps);
            batch.add(end + i, timestamps, null, ByteBuffer.allocate(valueBytes), List.of());
        }
        batch.finish().forEach(this::add);
    }

    void writeGap(long offsets) {
        add(new Span.Gap(end, end + offsets));
    }

    /** Writes a batch that the fetcher recognizes as invalid. */
    void writeInvalid() {
        add(new Span.Invalid(end, end + 2, "it is too large"));
    }

    /** Writes a batch that passes the fetcher, and that the target refuses. */
    void writeDamaged() {
        write(1);
        written.pollLastEntry();
        RecordBatch batch = ((Span.Records) spans.lastEntry().getValue()).batch();
        ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes()).put(batch.buffer());
        add(new Span.Records(
                RecordBatch.of(bytes.put(bytes.limit() - 2, (byte) 1).flip())));
    }

    void add(Span span) {
        spans.put(span.nextOffset() - 1, span);
        end = span.nextOffset();
    }

    /** Writes the first record of a transaction. */
    void beginTransaction() {
        openSince = end;
        write(1);
    }

    void commitTransaction() {
        openSince = Long.MAX_VALUE;
        writeGap(1);
    }

    void deleteBefore(long offset) {
        start = Math.max(start, offset);
    }

    /** Removes the span with this offset, unless it is the last one. */
    void compact(long offset) {
        Long last = spans.ceilingKey(offset);
        if (last != null && last < end - 1) {
            spans.remove(last);
        }
    }

    /** Loses the span with this offset and all later ones, as in an unclean election. */
    void truncate(long offset) {
        spans.tailMap(offset).clear();
        end = spans.isEmpty() ? 0 : spans.lastKey() + 1;
        written.tailMap(end).clear();
    }
}
