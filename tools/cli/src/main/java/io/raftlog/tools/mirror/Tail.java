package io.raftlog.tools.mirror;

import io.raftlog.client.admin.Copies;
import io.raftlog.model.PartitionId;
import io.raftlog.record.Record;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import io.raftlog.tools.admin.output.CommandFailure;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The last records of a partition on the target, as hashes. A source that has lost records reuses their offsets, so it must
 * still have these before anything is appended.
 *
 * <p>Not thread-safe.
 */
final class Tail {
    private static final int MAX_RECORDS = 16;

    /** The search for a batch with records gives up after this many gaps, and then only the gaps are compared. */
    private static final int MAX_READS = 8;

    private long from;
    private final long end;
    private final boolean isEmptyLog;

    /** The records that the source has not shown yet, by offset. */
    private final NavigableMap<Long, Long> hashes;

    private Tail(long from, long end, NavigableMap<Long, Long> hashes, boolean isEmptyLog) {
        this.from = from;
        this.end = end;
        this.hashes = hashes;
        this.isEmptyLog = isEmptyLog;
    }

    /** Reads the tail of a partition that has the offsets from {@code start} to {@code end}, exclusive. */
    static CompletableFuture<Tail> read(Copies target, PartitionId id, long start, long end) {
        return read(target, id, start, end, end, MAX_READS);
    }

    private static CompletableFuture<Tail> read(
            Copies target, PartitionId id, long start, long before, long end, int reads) {
        if (before <= start || reads == 0) {
            return CompletableFuture.completedFuture(
                    new Tail(Math.max(start, before), end, new TreeMap<>(), before <= start));
        }
        return target.read(id, before - 1, 1).thenCompose(bytes -> {
            Iterator<RecordBatch> batches = RecordBatches.in(bytes).iterator();
            if (!batches.hasNext()) {
                throw CommandFailure.failed("the target has an open transaction");
            }
            RecordBatch batch = batches.next();
            NavigableMap<Long, Long> hashes = new TreeMap<>();
            for (Record record : batch.records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
                if (record.offset() >= start && record.offset() < end) {
                    hashes.put(record.offset(), hash(record));
                }
                if (hashes.size() > MAX_RECORDS) {
                    hashes.pollFirstEntry();
                }
            }
            return hashes.isEmpty()
                    ? read(target, id, start, Math.min(before - 1, batch.baseOffset()), end, reads - 1)
                    : CompletableFuture.completedFuture(new Tail(hashes.firstKey(), end, hashes, false));
        });
    }

    private static long hash(Record record) {
        var crc = new CRC32C();
        update(crc, record.key());
        update(crc, record.value());
        record.headers().forEach(header -> {
            crc.update(header.key().getBytes(StandardCharsets.UTF_8));
            update(crc, header.value());
        });
        return record.timestamp() << Integer.SIZE | crc.getValue();
    }

    private static void update(CRC32C crc, @Nullable ByteBuffer bytes) {
        crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, bytes == null ? -1 : bytes.remaining()));
        if (bytes != null) {
            crc.update(bytes.duplicate());
        }
    }

    /** The first offset to compare. */
    long from() {
        return from;
    }

    /** Whether the partition has no records at all. */
    boolean isEmptyLog() {
        return isEmptyLog;
    }

    /** Leaves out the records that the source has deleted. Its first batch may still contain them. */
    void forgetBelow(long offset) {
        from = Math.max(from, offset);
        hashes.headMap(offset).clear();
    }

    /**
     * Compares the next span of the source, and returns the first offset at which the two sides differ.
     *
     * @param compacted whether either side may lack a record that the other has
     */
    OptionalLong compare(Span span, boolean compacted) {
        if (span instanceof Span.Records records) {
            for (Record record : records.batch().records(RecordBatch.MAX_UNCOMPRESSED_BYTES)) {
                if (record.offset() >= from && record.offset() < end) {
                    Long hash = hashes.remove(record.offset());
                    if (hash == null ? !compacted : hash != hash(record)) {
                        return OptionalLong.of(record.offset());
                    }
                }
            }
        }
        // A marker in place of a record is never the work of compaction.
        long comparedFrom = !compacted ? from : span instanceof Span.Gap ? span.baseOffset() : span.nextOffset();
        Long missing = hashes.ceilingKey(comparedFrom);
        return missing != null && missing < span.nextOffset() ? OptionalLong.of(missing) : OptionalLong.empty();
    }
}
