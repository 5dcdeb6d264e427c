package io.raftlog.log.compaction;

import io.raftlog.log.BatchCursor;
import io.raftlog.log.BatchReader;
import io.raftlog.log.SealedSegment;
import io.raftlog.log.Segment;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordScanner;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The first pass of a compaction: reads the keys of the committed records.
 *
 * <p>Used by one thread at a time.
 */
record KeyReader(Sink keys, AbortedWindow aborted, BatchReader batches) {
    private static final long ALL = -1;

    interface Sink {
        /** Returns false, without storing anything, if there is no room. */
        boolean put(ByteBuffer key, long offset) throws IOException;
    }

    /**
     * Reads keys from {@code fromOffset} until the sink is full or the segments end. Returns the first offset
     * whose key was not stored.
     */
    long read(List<SealedSegment> segments, long fromOffset) throws IOException {
        long end = fromOffset;
        for (SealedSegment segment : segments) {
            if (segment.nextOffset() > fromOffset) {
                long full = segment.open(open -> read(open, fromOffset));
                if (full != ALL) {
                    return full;
                }
                end = segment.nextOffset();
            }
        }
        return end;
    }

    private long read(Segment segment, long fromOffset) throws IOException {
        BatchCursor cursor = segment.scanFrom(fromOffset, segment.sizeBytes());
        while (cursor.nextTo(fromOffset)) {
            long full = batches.read(cursor, batch -> read(batch, fromOffset));
            if (full != ALL) {
                return full;
            }
        }
        return ALL;
    }

    private long read(RecordBatch batch, long fromOffset) throws IOException {
        if (aborted.seemsToContain(batch) || batch.isControl()) {
            return ALL;
        }
        try (RecordScanner record = RecordScanner.withKeys(batch)) {
            while (record.next()) {
                ByteBuffer key = record.key();
                if (key != null && record.offset() >= fromOffset && !keys.put(key, record.offset())) {
                    return record.offset();
                }
            }
            return ALL;
        } catch (CorruptBatchException undecodable) {
            // The CRC is valid, so this is not disk damage: the producer sent an undecodable batch. The batch is kept,
            // and its undecodable records do not supersede earlier ones.
            return ALL;
        }
    }
}
