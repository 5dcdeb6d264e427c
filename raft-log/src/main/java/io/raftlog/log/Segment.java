package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.FileCache;
import io.raftlog.log.disk.FileCache.CachedFile;
import io.raftlog.log.disk.FileCache.FileGoneException;
import io.raftlog.log.disk.IoThrottle;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongToIntFunction;

/**
 * One log file with its indexes.
 *
 * <p>Safe for a single writer and concurrent readers. A reader first calls {@link #retain}. The reader can then read
 * the file even after the file is deleted, unless the {@link FileCache} evicts the file. Readers pass the {@code limit}
 * up to which bytes are valid.
 */
public final class Segment {
    private static final long UNKNOWN = Long.MIN_VALUE;

    private final SegmentFiles files;
    private final CachedFile file;
    private final SegmentIndexes indexes;
    private volatile int sizeBytes;
    /** The cached result of {@link #firstTimeMs}; {@link #UNKNOWN} until it is first computed. */
    private volatile long firstTimestamp = UNKNOWN;

    // Reference count: one for the log and one for each reader.
    private final AtomicInteger refCount = new AtomicInteger(1);

    /** @param file must be pinned (kept open) in the file cache, and must stay pinned while the segment is active */
    public Segment(SegmentFiles files, CachedFile file, SegmentIndexes indexes, int sizeBytes) {
        this.files = files;
        this.file = file;
        this.indexes = indexes;
        this.sizeBytes = sizeBytes;
    }

    public long baseOffset() {
        return files.baseOffset();
    }

    Path path() {
        return files.log();
    }

    public SegmentFiles files() {
        return files;
    }

    CachedFile file() {
        return file;
    }

    SegmentIndexes indexes() {
        return indexes;
    }

    /** Total size of the segment's batches. */
    public int sizeBytes() {
        return sizeBytes;
    }

    /** Largest timestamp; {@link TimeIndex#NO_TIMESTAMP} if there is none. */
    long maxTimestamp() {
        return indexes.maxTimestamp();
    }

    /** Keeps the file readable for a reader; false if the log has already released the segment. */
    boolean retain() {
        int count = refCount.get();
        while (count > 0) {
            if (refCount.compareAndSet(count, count + 1)) {
                return true;
            }
            count = refCount.get();
        }
        return false;
    }

    /**
     * Ensures that the file is never reopened by its path. Must be called before the file is deleted or replaced.
     * Current readers can continue until the {@link FileCache} evicts the file.
     */
    void detach() {
        if (refCount.get() > 1) {
            file.reopen();
        }
        file.detach();
    }

    /** Releases one reference, and closes the file if it was the last. */
    void release() throws IOException {
        if (refCount.decrementAndGet() == 0) {
            file.close();
        }
    }

    // The following methods are called only by the writer thread.

    void append(List<BatchSpan> spans, List<ByteBuffer> bytes) throws IOException {
        int position = sizeBytes;
        file.write(bytes, position);
        for (BatchSpan span : spans) {
            indexes.add(span, position);
            position += span.sizeBytes();
        }
        sizeBytes = position;
    }

    void force() throws IOException {
        file.force();
    }

    /** Writes the index files. They become durable with the next sync of the directory. */
    void saveIndexes(Disk disk) throws IOException {
        indexes.save(disk, files);
    }

    /** Forces the log file and writes the index files, which become durable with the next sync of the directory. */
    void seal(Disk disk) throws IOException {
        file.force();
        saveIndexes(disk);
    }

    /**
     * Durably truncates the segment to a position returned by {@link #boundary}. The segment then becomes the active
     * segment.
     */
    void truncateTo(int position, long offset) throws IOException {
        file.pin();
        file.truncate(position);
        file.force();
        indexes.truncateTo(
                position,
                offset,
                transactionFile(),
                from -> new BatchCursor(file, path(), from, position, BatchCursor.STEP_WINDOW_BYTES));
        sizeBytes = position;
        firstTimestamp = UNKNOWN;
    }

    // The following method may be called by any thread.

    /**
     * Writes the index entries of batches that end at or below an offset. The log must never be truncated below that
     * offset.
     */
    void saveIndexesBelow(long offset, Disk disk) throws IOException {
        indexes.saveBelow(offset, disk, files);
    }

    // The following methods are called by the threads that read the log.

    /** See {@link TransactionIndex#from}. The caller need not {@link #retain} the segment. */
    TransactionIndex.Cursor abortedFrom(long offset) throws IOException {
        return indexes.transactions().from(offset, transactionFile());
    }

    private TransactionIndex.Source transactionFile() {
        return new TransactionIndex.Source(files.transactionIndex(), file::openSibling);
    }

    /**
     * Returns the position of the batch that begins at {@code offset}. Returns {@code limit} if {@code offset} is the
     * segment's end offset, and -1 if it lies inside a batch.
     */
    int boundary(long offset, int limit) throws IOException {
        return walk(offset, limit, cursor -> boundary(cursor, offset, limit));
    }

    private static int boundary(BatchCursor cursor, long offset, int limit) throws IOException {
        while (cursor.next()) {
            if (cursor.header().baseOffset() == offset) {
                return cursor.position();
            }
            if (cursor.nextOffset() > offset) {
                return -1;
            }
        }
        return limit;
    }

    /**
     * Returns the base offset of the batch at a byte position. If the position equals {@code limit}, there is no batch
     * to read, and the offset {@code end} is returned instead.
     */
    long offsetAt(int position, int limit, long end) throws IOException {
        BatchCursor cursor = cursor(position, limit);
        return cursor.next() ? cursor.header().baseOffset() : end;
    }

    /**
     * A byte range of a segment; empty if {@code length} is 0.
     *
     * @param gapEnd if the first batch has no records, the offset after it; otherwise -1
     */
    record Range(Segment segment, int position, int length, long gapEnd) {}

    /**
     * Finds a range of whole batches, starting with the batch that contains {@code offset}. The range is empty if that
     * batch reaches beyond {@code endOffset}. Only batch headers are read, and the index skips most of them.
     */
    Range find(long offset, long endOffset, int maxBytes, int limit) throws IOException {
        return walk(offset, limit, first -> {
            if (!first.nextTo(offset) || first.nextOffset() > endOffset) {
                return new Range(this, 0, 0, -1);
            }
            int from = first.position();
            int maxEnd = (int) Math.min(limit, (long) from + maxBytes);
            long gapEnd = first.header().sizeInBytes() == RecordBatch.HEADER_BYTES ? first.nextOffset() : -1;
            return new Range(this, from, lastEnd(first, endOffset, maxEnd, limit) - from, gapEnd);
        });
    }

    /**
     * The end position of the last batch that exceeds neither the offset {@code endOffset} nor the file position
     * {@code maxEnd}. The batch that {@code first} points to is always included.
     */
    private int lastEnd(BatchCursor first, long endOffset, int maxEnd, int limit) throws IOException {
        int firstEnd = first.position() + first.header().sizeInBytes();
        int near = indexes.floorPosition(endOffset, maxEnd);
        if (near > firstEnd) {
            BatchCursor cursor = cursor(near, limit);
            // Index files of 0.9.0 had no checksum, so check the batch at the indexed position before relying on it.
            try {
                if (cursor.beginsBy(endOffset)) {
                    return lastEnd(cursor, near, endOffset, maxEnd);
                }
            } catch (CorruptLogException e) {
                // The index may be wrong, so walk from the first batch.
            }
        }
        return lastEnd(first, firstEnd, endOffset, maxEnd);
    }

    /**
     * Advances to the last batch that exceeds neither {@code endOffset} nor {@code maxEnd}, and returns its end
     * position. Stops before a damaged batch: the next read begins there and reports the damage.
     */
    private static int lastEnd(BatchCursor cursor, int from, long endOffset, int maxEnd) throws IOException {
        int end = from;
        try {
            while (end < maxEnd && cursor.next() && cursor.nextOffset() <= endOffset) {
                int next = cursor.position() + cursor.header().sizeInBytes();
                if (next > maxEnd) {
                    break;
                }
                end = next;
            }
        } catch (CorruptLogException e) {
            return end;
        }
        return end;
    }

    ByteBuffer readExactly(long baseOffset, int length, int limit) throws IOException {
        int position = boundary(baseOffset, limit);
        if (position < 0) {
            throw new BatchMissingException(path(), limit, "offset " + baseOffset + " lies inside a batch");
        }
        if (length > limit - position) {
            throw new BatchMissingException(
                    path(),
                    position,
                    length + " bytes from offset " + baseOffset + " on are missing: the file ends at byte " + limit);
        }
        return bytesAt(position, length);
    }

    private ByteBuffer bytesAt(int position, int length) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        readBytes(bytes, position);
        return bytes.flip();
    }

    void prefetch(long position, long count) throws IOException {
        file.prefetch(position, count);
    }

    long transferTo(WritableByteChannel target, long position, long count) throws IOException {
        return file.transferTo(target, position, count);
    }

    /** Reads until {@code target} is full. */
    void readBytes(ByteBuffer target, long position) throws IOException {
        int length = target.remaining();
        int count = file.read(target, position);
        if (count < length) {
            throw new CorruptLogException(
                    path(), position + count, "the file ends here, before byte " + (position + length));
        }
    }

    /** Returns {@link #maxTimestamp} or, as in Kafka, the file's modification time if no record has a timestamp. */
    long lastTimeMs(Disk disk, int limit) throws IOException {
        long largest = maxTimestamp();
        return largest >= 0 || limit == 0 ? largest : disk.lastModifiedMs(path());
    }

    /**
     * Largest timestamp of the first batch; {@link TimeIndex#NO_TIMESTAMP} if there is no batch. If that batch has no
     * timestamp, the result is the file's modification time, read on the first call and cached.
     */
    long firstTimeMs(Disk disk, int limit) throws IOException {
        if (firstTimestamp == UNKNOWN && limit > 0) {
            BatchCursor cursor = new BatchCursor(file, path(), 0, limit, BatchCursor.STEP_WINDOW_BYTES);
            cursor.next();
            long largest = cursor.header().maxTimestamp();
            firstTimestamp = largest >= 0 ? largest : disk.lastModifiedMs(path());
        }
        return limit == 0 ? TimeIndex.NO_TIMESTAMP : firstTimestamp;
    }

    /**
     * Returns a cursor for a sequential scan. It starts at or before the batch with {@code offset}, and ends at the
     * file position {@code limit}.
     */
    public BatchCursor scanFrom(long offset, int limit) throws IOException {
        int from = walk(offset, limit, BatchCursor::position);
        return new BatchCursor(file, path(), from, limit, BatchCursor.SCAN_WINDOW_BYTES);
    }

    /** See {@link PinnedLog#verify}. The segment must have at least one batch below {@code limit}. */
    boolean verify(int limit, LongToIntFunction epochAt, IoThrottle throttle) throws IOException {
        try (TransactionIndex.Cursor indexed = abortedFrom(0)) {
            return verify(scanFrom(baseOffset(), limit), indexed, epochAt, throttle);
        } catch (FileGoneException deleted) {
            return true;
        }
    }

    private boolean verify(
            BatchCursor cursor, TransactionIndex.Cursor indexed, LongToIntFunction epochAt, IoThrottle throttle)
            throws IOException {
        long indexPosition = 0;
        while (cursor.next()) {
            if (!throttle.acquire(cursor.header().sizeInBytes())) {
                return false;
            }
            cursor.requireCrc();
            cursor.requireEpoch(epochAt);
            if (cursor.header().maxTimestamp() > maxTimestamp()) {
                throw damagedIndex(files.timeIndex(), 0, "timestamps");
            }
            AbortedTransaction aborted = cursor.span().aborted();
            if (aborted != null) {
                if (!aborted.equals(indexed.next())) {
                    throw damagedIndex(files.transactionIndex(), indexPosition, "markers");
                }
                indexPosition += TransactionIndex.ENTRY_BYTES;
            }
        }
        AbortedTransaction extra = indexed.next();
        if (extra != null && extra.lastOffset() < cursor.nextOffset()) {
            throw damagedIndex(files.transactionIndex(), indexPosition, "markers");
        }
        return true;
    }

    private CorruptLogException damagedIndex(Path index, long position, String content) {
        return new CorruptLogException(
                index,
                position,
                "does not match the " + content
                        + " in the log file; if no other replica is left, stop the node and delete "
                        + files.offsetIndex().getFileName());
    }

    /** Computes a result from the batches that a cursor yields. The cursor starts at a batch boundary. */
    interface Walk<T> {
        T on(BatchCursor cursor) throws IOException;
    }

    /**
     * Runs {@code walk} on a cursor at or shortly before the batch that contains {@code offset}. Index files of 0.9.0
     * had no checksum: if the index does not point to a valid batch, the cursor starts at the segment's first batch.
     */
    <T> T walk(long offset, int limit, Walk<T> walk) throws IOException {
        int from = Math.min(indexes.floorPosition(offset), limit);
        if (from > 0) {
            BatchCursor cursor = cursor(from, limit);
            try {
                if (from == limit || cursor.beginsBy(offset)) {
                    return walk.on(cursor);
                }
            } catch (CorruptLogException e) {
                // The index may be wrong, so scan from the first batch.
            }
        }
        return walk.on(cursor(0, limit));
    }

    private BatchCursor cursor(int from, int limit) {
        return new BatchCursor(file, path(), from, limit, BatchCursor.STEP_WINDOW_BYTES);
    }

    /**
     * Runs {@code walk} on a cursor that uses the indexes to skip ahead. Only batches that are older than
     * {@code timestamp} or lie below {@code fromOffset} are skipped.
     */
    <T> T walkFromTime(long timestamp, long fromOffset, int limit, Walk<T> walk) throws IOException {
        Optional<TimeIndex.Entry> older = indexes.lastOlderThan(timestamp);
        boolean skip = older.isPresent() && matchesLog(older.get(), limit);
        return walk(skip ? Math.max(fromOffset, older.get().offset() + 1) : fromOffset, limit, walk);
    }

    /**
     * Whether the last time index entry matches the batch that it points to. Retention relies on that entry for the
     * segment's largest timestamp.
     */
    boolean containsMaxTimestamp(int limit) throws IOException {
        Optional<TimeIndex.Entry> last = indexes.lastOlderThan(Long.MAX_VALUE);
        return last.isEmpty() || matchesLog(last.get(), limit);
    }

    private boolean matchesLog(TimeIndex.Entry entry, int limit) throws IOException {
        return walk(
                entry.offset(),
                limit,
                cursor -> cursor.nextTo(entry.offset())
                        && cursor.nextOffset() == entry.offset() + 1
                        && cursor.header().maxTimestamp() == entry.timestamp());
    }
}
