package io.raftlog.log.compaction;

import io.raftlog.log.BatchCursor;
import io.raftlog.log.BatchReader;
import io.raftlog.log.CleaningStoppedException;
import io.raftlog.log.CompactionMark;
import io.raftlog.log.CompactionProgress;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.RemovedTombstones;
import io.raftlog.log.SealedSegment;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.record.CompressionCodec;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;

/**
 * Compacts a log: removes records that are superseded by a later record with the same key, and tombstones whose delete
 * horizon has passed. The remaining records keep their offsets, order and content.
 *
 * <p>A run reads the uncompacted keys into a table. If they do not fit, it uses {@link SpilledKeys}; if the disk has no room
 * for those either, it reads as many as it can. It then rewrites the log up to that offset in ascending
 * order, merging small segments. The ascending order makes it safe to drop a tombstone, because the earlier records
 * with its key have already been durably removed. Records without a key and undecodable batches are retained.
 *
 * <p>Confined to one thread.
 */
public final class LogCleaner {
    /**
     * Snappy batches above this size are processed on a bulk thread, which has a larger heap budget than the cleaner.
     * They may need it, because a whole batch can be one snappy block, which expands up to 22 times, and of which
     * up to 16 MiB are held at once.
     */
    private static final int MAX_ORDINARY_SNAPPY_BYTES = 192 << 10;

    /**
     * The {@link AbortedWindow} holds one abort marker for this many bytes of the key table. The window then takes
     * about a tenth as much heap as the table.
     */
    private static final int TABLE_BYTES_PER_WINDOW_MARKER = 2_048;

    private final KeyOffsets keys;
    private final int windowMarkers;
    private final IoThrottle throttle;
    private final Executor bulk;
    private final LongSupplier spareBytes;

    /** A cleaner that processes all batches on the calling thread, and spills without a limit. */
    public LogCleaner(int memoryBytes, IoThrottle throttle) {
        this(memoryBytes, throttle, Runnable::run, () -> Long.MAX_VALUE);
    }

    /**
     * @param memoryBytes size of the key table, which needs 30 bytes per key
     * @param throttle called for each read and write
     * @param bulk the executor that reads and rewrites large batches, because only its threads have the heap budget for
     *     them. The cleaner waits for each result
     * @param spareBytes the disk space that a run may take for keys that do not fit into the table
     */
    public LogCleaner(int memoryBytes, IoThrottle throttle, Executor bulk, LongSupplier spareBytes) {
        this.keys = new KeyOffsets(memoryBytes);
        this.windowMarkers = Math.max(1, memoryBytes / TABLE_BYTES_PER_WINDOW_MARKER);
        this.throttle = throttle;
        this.bulk = bulk;
        this.spareBytes = spareBytes;
    }

    /** Reads the log's compaction progress from disk. */
    public static CompactionProgress progressOf(PartitionLog log) throws IOException {
        CompactionProgress saved = CompactionMark.read(log.disk(), log.directory());
        return saved.firstDirtyOffset() > log.endOffset() ? CompactionProgress.NONE : saved;
    }

    /**
     * Compacts the sealed segments below an offset, stopping early if there is no room for their keys.
     *
     * @param endOffset only segments that end at or below it are changed; at most the last stable offset
     * @param nowMs the current time: tombstones whose delete horizon has passed are dropped, and the retention of newly
     *     found tombstones starts now
     * @throws CleaningStoppedException if the run ended early; completed segment replacements are not rolled back
     * @throws CorruptLogException if a batch does not match its CRC, or a transaction index does not match the markers.
     *     Nothing is rewritten or removed on such evidence
     */
    public CleaningResult clean(PartitionLog log, long endOffset, long deleteRetentionMs, long nowMs)
            throws IOException {
        CompactionProgress before = progressOf(log);
        List<SealedSegment> segments = SealedSegment.upTo(endOffset, log.view());
        keys.clear();
        BatchReader batches = new Reader(log);
        long firstDirtyOffset = Math.max(before.firstDirtyOffset(), log.startOffset());
        AbortedWindow aborted = new AbortedWindow(log, firstDirtyOffset, endOffset, windowMarkers);
        long keysEnd = new KeyReader((key, offset) -> keys.put(keys.hashOf(key), offset), aborted, batches)
                .read(segments, firstDirtyOffset);
        long horizonMs = saturatedSum(nowMs, deleteRetentionMs);
        long diskBytes = spareBytes.getAsLong();
        if (!reachesEnd(keysEnd, segments) && diskBytes / SpilledKeys.DISK_BYTES_PER_RECORD > keys.capacity()) {
            try (var spilled =
                    new SpilledKeys(log, keys, firstDirtyOffset, endOffset, diskBytes, bytes -> acquire(log, bytes))) {
                var window = new AbortedWindow(log, firstDirtyOffset, endOffset, windowMarkers);
                long spilledEnd = new KeyReader(spilled::add, window, batches).read(segments, log.startOffset());
                if (spilledEnd > keysEnd) {
                    spilled.join();
                    return rewrite(
                            log, segments, before, new CompactionRule(spilled, window, spilledEnd, nowMs, horizonMs));
                }
            }
        }
        CompactionRule.Superseded inTable = (key, offset) -> keys.newest(keys.hashOf(key)) > offset;
        return rewrite(log, segments, before, new CompactionRule(inTable, aborted, keysEnd, nowMs, horizonMs));
    }

    private static boolean reachesEnd(long keysEnd, List<SealedSegment> segments) {
        return segments.stream().allMatch(segment -> segment.nextOffset() <= keysEnd);
    }

    /** The second pass. */
    private CleaningResult rewrite(
            PartitionLog log, List<SealedSegment> segments, CompactionProgress before, CompactionRule rule)
            throws IOException {
        long keysEnd = rule.keysEnd();
        rule.aborted().confirm();
        SegmentCleaning cleaning = new SegmentCleaning(log, rule, new Reader(log), bytes -> acquire(log, bytes));
        List<SealedSegment> covered = segments.stream()
                .filter(segment -> segment.baseOffset() < keysEnd)
                .toList();
        for (List<SealedSegment> group :
                SealedSegment.groups(covered, log.settings().segmentBytes())) {
            cleaning.clean(group);
        }
        CompactionProgress after = new CompactionProgress(keysEnd, cleaning.earliestDeleteHorizonMs());
        if (!after.equals(before)) {
            RemovedTombstones.raise(log, 0);
            CompactionMark.write(log, after);
        }
        return new CleaningResult(
                after,
                reachesEnd(keysEnd, segments),
                cleaning.removedRecords(),
                covered.stream().mapToLong(SealedSegment::sizeBytes).sum(),
                cleaning.bytesAfter());
    }

    private final class Reader implements BatchReader {
        private final PartitionLog log;

        Reader(PartitionLog log) {
            this.log = log;
        }

        @Override
        public <T> T read(BatchCursor cursor, Work<T> work) throws IOException {
            int bytes = cursor.header().sizeInBytes();
            acquire(log, bytes);
            if (bytes <= RecordBatch.DEFAULT_MAX_BYTES) {
                RecordBatch batch = verified(cursor);
                if (bytes <= MAX_ORDINARY_SNAPPY_BYTES || batch.compression() != CompressionCodec.SNAPPY) {
                    return work.on(batch);
                }
            }
            return onBulkThread(cursor, work);
        }

        /** Waits uninterruptibly, because otherwise the caller could close files that the work still uses. */
        private <T> T onBulkThread(BatchCursor cursor, Work<T> work) throws IOException {
            try {
                return CompletableFuture.supplyAsync(() -> readAndRelease(cursor, work), bulk)
                        .join();
            } catch (RejectedExecutionException e) {
                throw new CleaningStoppedException("the node stops during the compaction of " + log.directory());
            } catch (CompletionException e) {
                if (e.getCause() instanceof IOException cause) {
                    throw cause;
                }
                if (e.getCause() instanceof Error cause) {
                    throw cause;
                }
                throw e.getCause() instanceof RuntimeException cause ? cause : e;
            }
        }
    }

    private static <T> T readAndRelease(BatchCursor cursor, BatchReader.Work<T> work) {
        try {
            return work.on(verified(cursor));
        } catch (IOException e) {
            throw new CompletionException(e);
        } finally {
            cursor.releaseLargeBatch();
        }
    }

    private static RecordBatch verified(BatchCursor cursor) throws IOException {
        RecordBatch batch = cursor.batch();
        cursor.requireCrc();
        return batch;
    }

    private void acquire(PartitionLog log, long bytes) throws CleaningStoppedException {
        if (log.isClosed() || !throttle.acquire(bytes)) {
            throw new CleaningStoppedException("the compaction of " + log.directory() + " was stopped");
        }
    }

    private static long saturatedSum(long a, long b) {
        return a > Long.MAX_VALUE - b ? Long.MAX_VALUE : a + b;
    }
}
