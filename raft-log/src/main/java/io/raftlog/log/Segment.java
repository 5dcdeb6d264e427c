package io.raftlog.log;

import io.raftlog.log.SegmentScan.Boundary;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.FileCache;
import io.raftlog.log.disk.FileCache.CachedFile;
import io.raftlog.log.disk.ReadableFile;
import io.raftlog.record.BatchHeader;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.ArrayList;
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

    private volatile SegmentCondition condition = SegmentCondition.INTACT;

    /** Every transaction that begins below this offset has ended in this segment or before. Known only after a check. */
    private volatile long stableOffset;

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

    /** See {@link SegmentIndexes#loadDeferred}. */
    void loadIndexes() throws IOException {
        indexes.loadDeferred(file::openSibling, files);
    }

    SegmentCondition condition() {
        return condition;
    }

    void setCondition(SegmentCondition found) {
        condition = found;
    }

    long stableOffset() {
        return stableOffset;
    }

    void setStableOffset(long offset) {
        stableOffset = offset;
    }

    /** Scans a part of the segment's file, which {@code source} reads. */
    SegmentScan scan(ReadableFile source, Boundary start, Boundary end, LongToIntFunction epochAt) {
        return new SegmentScan(source, path(), start, end, epochAt).confirmedBy(indexes::contains);
    }

    /** The first thing that is known to be wrong. */
    Optional<CorruptLogException> problem() {
        SegmentCondition now = condition;
        return now.damage().stream()
                .findFirst()
                .map(damage -> damage.toException(path()))
                .or(() -> now.indexProblem().map(reason -> new CorruptLogException(path(), 0, reason)));
    }

    /** Whether a read has failed because of something that is known to be wrong. */
    boolean isKnown(CorruptLogException failure) {
        return failure.file().equals(path())
                ? condition.damage().stream().anyMatch(damage -> damage.position() == failure.position())
                : condition.indexProblem().isPresent();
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
        if (condition.indexProblem().isEmpty()) {
            indexes.save(disk, files);
        }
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
        forgetFrom(position, offset);
    }

    /** Like {@link #truncateTo}, but leaves the bytes in the file. */
    void forgetFrom(int position, long offset) throws IOException {
        loadIndexes();
        condition = condition.withDamage(condition.damage().stream()
                .filter(damage -> damage.baseOffset() < offset)
                .map(damage -> damage.upTo(offset))
                .toList());
        int intactFrom = condition.lastBefore(offset).map(Damage::endPosition).orElse(0);
        indexes.truncateTo(position, offset, transactionFile(), from -> cursor(Math.max(from, intactFrom), position));
        sizeBytes = position;
        firstTimestamp = UNKNOWN;
    }

    // The following method may be called by any thread.

    /**
     * Writes the index entries of batches that end at or below an offset. The log must never be truncated below that
     * offset.
     */
    void saveIndexesBelow(long offset, Disk disk) throws IOException {
        if (condition.indexProblem().isEmpty()) {
            indexes.saveBelow(offset, disk, files);
        }
    }

    // The following methods are called by the threads that read the log.

    /** See {@link TransactionIndex#from}. The caller need not {@link #retain} the segment. */
    TransactionIndex.Cursor abortedFrom(long offset) throws IOException {
        return indexes.transactions().from(offset, transactionFile());
    }

    /** The aborts whose markers the index has in a range of offsets; none if it is not trusted. */
    List<AbortedTransaction> abortMarkersIn(long fromOffset, long toOffset) throws IOException {
        List<AbortedTransaction> markers = new ArrayList<>();
        if (condition.undecidedFrom() == 0) {
            return markers;
        }
        try (TransactionIndex.Cursor cursor = abortedFrom(fromOffset)) {
            for (var entry = cursor.next(); entry != null && entry.lastOffset() < toOffset; entry = cursor.next()) {
                markers.add(entry);
            }
        }
        return markers;
    }

    private TransactionIndex.Source transactionFile() {
        return new TransactionIndex.Source(files.transactionIndex(), file::openSibling);
    }

    /** The damage that has this offset, but does not begin with it. Nobody knows where the offset's batch begins then. */
    Optional<Damage> damageAround(long offset) {
        return condition.firstFrom(offset).filter(damage -> damage.baseOffset() < offset);
    }

    /**
     * Returns the position of the batch that begins at {@code offset}. Returns {@code limit} if {@code offset} is the
     * segment's end offset, and -1 if it lies inside a batch.
     */
    int boundary(long offset, int limit) throws IOException {
        Optional<Damage> next = condition.firstFrom(offset);
        if (next.isPresent() && next.get().baseOffset() == offset) {
            return next.get().position();
        }
        return walk(offset, limit, cursor -> boundary(cursor, offset, limit));
    }

    private static int boundary(BatchCursor cursor, long offset, int limit) throws IOException {
        // The batch at the offset is not read if its predecessor shows where it begins. It may be damaged.
        while (cursor.nextOffset() != offset) {
            if (!cursor.next()) {
                return limit;
            }
            if (cursor.header().baseOffset() == offset) {
                return cursor.position();
            }
            if (cursor.nextOffset() > offset) {
                return -1;
            }
        }
        return cursor.endPosition();
    }

    /**
     * A range of whole batches, which are not checked against their CRCs yet.
     *
     * @param gapEnd the offset after the first batch if that has no records; otherwise -1
     */
    record Range(Segment segment, Boundary start, Boundary end, long gapEnd) {

        int length() {
            return end.position() - start.position();
        }
    }

    /**
     * Finds a range of whole batches, starting with the batch that contains {@code offset}. The range is empty if that
     * batch reaches beyond {@code endOffset}, and ends before known damage. Only batch headers are read, and the index skips most of them.
     */
    Range find(long offset, long endOffset, int maxBytes, int limit) throws IOException {
        int intactLimit = Math.min(
                limit, condition.firstFrom(offset).map(Damage::position).orElse(limit));
        return walk(offset, intactLimit, first -> {
            if (!first.nextTo(offset)) {
                throw new CorruptLogException(path(), intactLimit, "ends before offset " + offset);
            }
            var start = new Boundary(first.position(), first.header().baseOffset());
            if (first.nextOffset() > endOffset) {
                // Unless the header is damaged, the batch becomes readable later.
                first.requireCrc();
                return new Range(this, start, start, -1);
            }
            int maxEnd = (int) Math.min(intactLimit, (long) start.position() + maxBytes);
            long gapEnd = first.header().sizeInBytes() == RecordBatch.HEADER_BYTES ? first.nextOffset() : -1;
            return new Range(this, start, lastEnd(first, endOffset, maxEnd, intactLimit), gapEnd);
        });
    }

    /**
     * The end of the last batch that exceeds neither the offset {@code endOffset} nor the file position {@code maxEnd}. The batch that
     * {@code first} points to is always included. Stops before a damaged header: the next read begins there and reports it.
     */
    private Boundary lastEnd(BatchCursor first, long endOffset, int maxEnd, int limit) throws IOException {
        int near = indexes.floorPosition(endOffset, maxEnd);
        BatchCursor cursor =
                near > first.endPosition() ? indexedCursor(near, limit).orElse(first) : first;
        int position = cursor.endPosition();
        long offset = cursor.nextOffset();
        try {
            while (position < maxEnd
                    && cursor.next()
                    && cursor.nextOffset() <= endOffset
                    && cursor.endPosition() <= maxEnd) {
                position = cursor.endPosition();
                offset = cursor.nextOffset();
            }
        } catch (CorruptLogException e) {
            return new Boundary(position, offset);
        }
        return new Boundary(position, offset);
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
            long largest = condition.isIntact() ? cursor(0, limit).peek().maxTimestamp() : maxTimestamp();
            firstTimestamp = largest >= 0 ? largest : disk.lastModifiedMs(path());
        }
        return limit == 0 ? TimeIndex.NO_TIMESTAMP : firstTimestamp;
    }

    /**
     * Returns a cursor for a sequential scan. It starts at or before the batch with {@code offset}, and ends at the
     * file position {@code limit}.
     *
     * @throws CorruptLogException if the scan would meet known damage
     */
    public BatchCursor scanFrom(long offset, int limit) throws IOException {
        Optional<Damage> ahead = condition.firstFrom(offset);
        if (ahead.isPresent()) {
            throw ahead.get().toException(path());
        }
        return walk(
                offset,
                limit,
                start -> new BatchCursor(file, path(), start.endPosition(), limit, BatchCursor.SCAN_WINDOW_BYTES)
                        .expecting(start.nextOffset()));
    }

    /** Computes a result from the batches that a cursor yields. The cursor starts at a batch boundary. */
    interface Walk<T> {
        T on(BatchCursor cursor) throws IOException;
    }

    /**
     * Runs {@code walk} on a cursor at or shortly before the batch that contains {@code offset}, and after any known damage before it.
     *
     * @throws CorruptLogException if that batch is known to be damaged
     */
    <T> T walk(long offset, int limit, Walk<T> walk) throws IOException {
        loadIndexes();
        SegmentCondition now = condition;
        Optional<Damage> damaged = now.firstFrom(offset).filter(damage -> damage.contains(offset));
        if (damaged.isPresent()) {
            throw damaged.get().toException(path());
        }
        Optional<Damage> passed = now.lastBefore(offset);
        int intactFrom = Math.min(limit, passed.map(Damage::endPosition).orElse(0));
        int indexed = indexes.floorPosition(offset, limit);
        Optional<BatchCursor> near = indexed > intactFrom ? indexedCursor(indexed, limit) : Optional.empty();
        return walk.on(
                near.isPresent()
                        ? near.get()
                        : cursor(intactFrom, limit)
                                .expecting(passed.map(Damage::nextOffset).orElse(baseOffset())));
    }

    /**
     * A cursor before the batch at an indexed position; empty unless the batch's offsets are those of the index entry. They confirm each
     * other, because no CRC covers a base offset.
     */
    private Optional<BatchCursor> indexedCursor(int position, int limit) throws IOException {
        BatchCursor cursor = cursor(position, limit);
        try {
            BatchHeader header = cursor.peek();
            return indexes.contains(header.nextOffset() - 1, position)
                    ? Optional.of(cursor.expecting(header.baseOffset()))
                    : Optional.empty();
        } catch (CorruptLogException eitherIsDamaged) {
            return Optional.empty();
        }
    }

    private BatchCursor cursor(int from, int limit) {
        return new BatchCursor(file, path(), from, limit, BatchCursor.STEP_WINDOW_BYTES);
    }

    /**
     * Runs {@code walk} on a cursor that uses the indexes to skip ahead. Only batches that are older than
     * {@code timestamp} or lie below {@code fromOffset} are skipped.
     */
    <T> T walkFromTime(long timestamp, long fromOffset, int limit, Walk<T> walk) throws IOException {
        loadIndexes();
        Optional<TimeIndex.Entry> older = indexes.lastOlderThan(timestamp);
        boolean skip = older.isPresent() && (!condition.isIntact() || matchesLog(older.get(), limit));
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
