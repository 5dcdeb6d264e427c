package io.raftlog.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.FileCache.FileGoneException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A segment's indexes. They are written to files when the segment is sealed or closed. Each
 * checkpoint of the partition also writes the index entries below the checkpoint's offset. Each file is written under a
 * temporary name first.
 *
 * <p>The index of aborted transactions gets a file only if the segment has an abort marker. That file is durable before
 * the offset and time indexes are written, and is deleted only with its segment. So if those two indexes exist without
 * a transaction index, the segment has no abort marker.
 *
 * <p>An {@link IndexChecksum} is written last. Entries that it does not cover are {@linkplain IndexComparison compared} with
 * the log file when they are loaded.
 *
 * <p>A start reads only the checksum and the transaction index of a sealed segment; see {@link #deferred}.
 *
 * <p>Safe for a single writer and concurrent readers. Any thread may call {@link #downsample}.
 */
public final class SegmentIndexes {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentIndexes.class);

    /**
     * The size up to which a segment without a checksum is scanned when it is loaded. Scanning all of them would delay the first
     * start after 0.9.0 by hours, so the indexes of a larger one stay {@linkplain #unverifiedBelow unverified}.
     */
    static final int MAX_SCANNED_BYTES = 1 << 20;

    private final int intervalBytes;
    private final TransactionIndex transactions;

    /**
     * Excludes {@link #downsample} while the writer changes entries. Unlike the monitor of {@code this}, this lock is
     * never held during I/O.
     */
    private final Object entriesLock = new Object();

    private volatile OffsetIndex offsets;
    private volatile TimeIndex times;
    private int bytesSinceEntry;
    private volatile long maxTimestamp;
    private long maxTimestampOffset;

    // The end of the last batch that was added.
    private long endOffset;
    private int endPosition;
    /** Whether {@link #save} has written the complete index files. */
    @GuardedBy("this")
    private boolean saved;
    /** Whether a transaction index file may exist. */
    @GuardedBy("this")
    private boolean transactionsSaved;
    /** Whether the index files may have entries that {@link #downsample} has dropped from memory. */
    @GuardedBy("this")
    private boolean downsampled;

    /** The checksum of the offset and time index files until they are {@linkplain #loadDeferred loaded}; otherwise null. */
    private volatile @Nullable IndexChecksum unloaded;

    private volatile boolean hasDamagedFiles;

    private volatile long unverifiedBelow;

    /** The checksum that would vouch for the index files, while they are unverified. */
    @GuardedBy("this")
    private @Nullable ByteBuffer withheldChecksum;

    /** The interval of the last {@link #downsample}. */
    @GuardedBy("this")
    private long downsampledBytes;

    /** Indexes of a segment without batches. */
    public SegmentIndexes(long baseOffset, int intervalBytes) {
        this(new OffsetIndex(baseOffset), new TimeIndex(baseOffset), new TransactionIndex(), intervalBytes);
    }

    private SegmentIndexes(OffsetIndex offsets, TimeIndex times, TransactionIndex transactions, int intervalBytes) {
        this.intervalBytes = intervalBytes;
        this.offsets = offsets;
        this.times = times;
        this.transactions = transactions;
        this.transactionsSaved = !transactions.isEmpty();
        this.maxTimestamp = times.lastTimestamp();
        this.maxTimestampOffset = times.lastOffset();
    }

    /**
     * Creates empty indexes, to be rebuilt from the log file. Saving them overwrites all the segment's existing index
     * files, whose names must be in {@code present}.
     */
    static SegmentIndexes replacing(SegmentFiles files, int intervalBytes, Collection<String> present) {
        SegmentIndexes indexes = new SegmentIndexes(files.baseOffset(), intervalBytes);
        synchronized (indexes) {
            indexes.transactionsSaved = has(present, files.transactionIndex());
        }
        return indexes;
    }

    /**
     * Loads the index files of a sealed segment. Returns empty if they must be rebuilt: a file is missing or unreadable, or does
     * not match the checksum or the log file.
     *
     * @param present the names of the files in the directory
     */
    static Optional<SegmentIndexes> load(
            Disk disk, SegmentFiles files, int logBytes, long nextOffset, int intervalBytes, Collection<String> present)
            throws IOException {
        Optional<SegmentIndexes> loaded = parse(disk, files, logBytes, nextOffset, intervalBytes, present);
        if (loaded.isEmpty()) {
            return loaded;
        }
        Evidence evidence = loaded.get().check(disk, files, logBytes, nextOffset, present);
        if (evidence == Evidence.COMPARED) {
            loaded.get().addChecksum(disk, files, logBytes, nextOffset);
        }
        return evidence == Evidence.MISMATCH ? Optional.empty() : loaded;
    }

    /**
     * Like {@link #load}, but leaves the offset and time index files to {@link #loadDeferred}. Until then only the largest timestamp is indexed,
     * so lookups are right, but scan the segment. Returns empty unless the checksum covers exactly the whole segment.
     */
    static Optional<SegmentIndexes> deferred(
            Disk disk, SegmentFiles files, int logBytes, long nextOffset, int intervalBytes, Collection<String> present)
            throws IOException {
        if (!has(present, files.offsetIndex()) || !has(present, files.timeIndex()) || !has(present, files.checksum())) {
            return Optional.empty();
        }
        IndexChecksum checksum = IndexChecksum.read(disk, files.checksum()).orElse(null);
        if (checksum == null || checksum.endOffset() != nextOffset || checksum.minLogBytes() != logBytes) {
            return Optional.empty();
        }
        try {
            Optional<TransactionIndex> transactions = has(present, files.transactionIndex())
                    ? readTransactions(disk, files, logBytes, nextOffset)
                    : Optional.of(new TransactionIndex());
            if (transactions.isEmpty()
                    || transactions.get().crcBelow(nextOffset, TransactionIndex.Source.of(disk, files))
                            != checksum.transactionsCrc()) {
                return Optional.empty();
            }
            var times = new TimeIndex(files.baseOffset());
            times.addIfLater(checksum.maxTimestamp(), files.baseOffset() + checksum.maxTimestampDelta());
            var indexes =
                    new SegmentIndexes(new OffsetIndex(files.baseOffset()), times, transactions.get(), intervalBytes);
            indexes.endOffset = nextOffset;
            indexes.endPosition = logBytes;
            indexes.unloaded = checksum;
            return Optional.of(indexes);
        } catch (CorruptLogException unreadable) {
            return Optional.empty();
        }
    }

    /** Loads the files that {@link #deferred} has left, once. Any thread may call it. Damage is no failure; see {@link #hasDamagedFiles}. */
    void loadDeferred(TransactionIndex.Opener opener, SegmentFiles files) throws IOException {
        if (unloaded == null) {
            return;
        }
        synchronized (this) {
            IndexChecksum checksum = unloaded;
            if (checksum == null) {
                return;
            }
            try {
                hasDamagedFiles = !loadEntries(opener, files, checksum);
            } catch (FileGoneException deleted) {
                // A reader that has retained the segment can finish without the entries.
                return;
            } catch (CorruptLogException | NoSuchFileException | FileNotFoundException unreadable) {
                hasDamagedFiles = true;
            }
            unloaded = null;
        }
    }

    @GuardedBy("this")
    private boolean loadEntries(TransactionIndex.Opener opener, SegmentFiles files, IndexChecksum checksum)
            throws IOException {
        Optional<OffsetIndex> foundOffsets = readOffsets(opener, files, checksum.minLogBytes());
        Optional<TimeIndex> foundTimes = readTimes(opener, files, checksum.minLogBytes(), checksum.endOffset());
        if (foundOffsets.isEmpty()
                || foundTimes.isEmpty()
                || foundTimes.get().lastTimestamp() != checksum.maxTimestamp()
                || !checksum.matches(foundOffsets.get(), foundTimes.get(), checksum.transactionsCrc())) {
            return false;
        }
        synchronized (entriesLock) {
            offsets = foundOffsets.get();
            times = foundTimes.get();
        }
        downsample(downsampledBytes);
        return true;
    }

    /** Whether {@link #loadDeferred} has rejected the files. Lookups then keep scanning the segment. */
    boolean hasDamagedFiles() {
        return hasDamagedFiles;
    }

    /**
     * Like {@link #load}, for the active segment. Only the entries below {@code durableBelow} are checked, so the caller must
     * {@linkplain #truncateTo truncate} the result to that offset.
     */
    static Optional<SegmentIndexes> loadActive(
            Disk disk,
            SegmentFiles files,
            int logBytes,
            long durableBelow,
            int intervalBytes,
            Collection<String> present)
            throws IOException {
        Optional<SegmentIndexes> loaded = parse(disk, files, logBytes, Long.MAX_VALUE, intervalBytes, present);
        return loaded.isEmpty() || loaded.get().check(disk, files, logBytes, durableBelow, present) == Evidence.MISMATCH
                ? Optional.empty()
                : loaded;
    }

    private static Optional<SegmentIndexes> parse(
            Disk disk, SegmentFiles files, int logBytes, long nextOffset, int intervalBytes, Collection<String> present)
            throws IOException {
        if (!has(present, files.offsetIndex()) || !has(present, files.timeIndex())) {
            return Optional.empty();
        }
        try {
            Optional<OffsetIndex> offsets = readOffsets(disk::open, files, logBytes);
            Optional<TimeIndex> times = readTimes(disk::open, files, logBytes, nextOffset);
            Optional<TransactionIndex> transactions = has(present, files.transactionIndex())
                    ? readTransactions(disk, files, logBytes, nextOffset)
                    : Optional.of(new TransactionIndex());
            if (offsets.isEmpty() || times.isEmpty() || transactions.isEmpty()) {
                return Optional.empty();
            }
            var indexes = new SegmentIndexes(offsets.get(), times.get(), transactions.get(), intervalBytes);
            indexes.endOffset = nextOffset;
            indexes.endPosition = logBytes;
            return Optional.of(indexes);
        } catch (CorruptLogException unreadable) {
            return Optional.empty();
        }
    }

    private static boolean has(Collection<String> present, Path file) {
        return present.contains(String.valueOf(file.getFileName()));
    }

    /** What is known about loaded indexes. */
    private enum Evidence {
        /** The checksum covers them, and matches. */
        CHECKSUM,
        /** What no checksum covers agrees with the log file. */
        COMPARED,
        MISMATCH
    }

    private Evidence check(Disk disk, SegmentFiles files, int logBytes, long below, Collection<String> present)
            throws IOException {
        Optional<IndexChecksum> checksum = has(present, files.checksum())
                ? IndexChecksum.read(disk, files.checksum()).filter(found -> found.minLogBytes() <= logBytes)
                : Optional.empty();
        long covered = checksum.map(IndexChecksum::endOffset).orElse(files.baseOffset());
        try {
            int transactionsCrc = transactions.crcBelow(covered, TransactionIndex.Source.of(disk, files));
            if (checksum.isPresent() && !checksum.get().matches(offsets, times, transactionsCrc)) {
                return Evidence.MISMATCH;
            }
            if (covered >= below) {
                return Evidence.CHECKSUM;
            }
            var comparison = new IndexComparison(disk, files, logBytes, this);
            boolean scans = checksum.isPresent() || logBytes <= MAX_SCANNED_BYTES;
            unverifiedBelow = scans ? 0 : below;
            boolean matches = scans ? comparison.matchesBatches(covered, below) : comparison.matchesMarkers();
            return matches ? Evidence.COMPARED : Evidence.MISMATCH;
        } catch (CorruptLogException indexOrBatches) {
            return Evidence.MISMATCH;
        }
    }

    /** Writes the checksum of loaded files, so that they are compared with the log file only once. */
    private synchronized void addChecksum(Disk disk, SegmentFiles files, int logBytes, long nextOffset) {
        try {
            ByteBuffer checksum = checksum(disk, files, nextOffset, logBytes, offsets.toBytes(), times.toBytes());
            if (!withhold(checksum)) {
                write(disk, files.checksum(), file -> file.write(List.of(checksum), 0));
            }
        } catch (IOException e) {
            // A full disk must not keep the log from opening.
            LOG.warn("{} could not be written; the next start tries again: {}", files.checksum(), e.toString());
        }
    }

    @GuardedBy("this")
    private boolean withhold(ByteBuffer checksum) {
        withheldChecksum = unverifiedBelow > 0 ? checksum : null;
        return withheldChecksum != null;
    }

    /** The offset below which the indexes may have lost whole entries, because no checksum covers them; 0 if there is none. */
    long unverifiedBelow() {
        return unverifiedBelow;
    }

    /** Notes that the indexes match all batches below {@link #unverifiedBelow}. Returns the checksum that their files lack. */
    synchronized Optional<ByteBuffer> setVerified() {
        Optional<ByteBuffer> checksum = Optional.ofNullable(withheldChecksum);
        unverifiedBelow = 0;
        withheldChecksum = null;
        return checksum;
    }

    private static Optional<OffsetIndex> readOffsets(TransactionIndex.Opener opener, SegmentFiles files, int logBytes)
            throws IOException {
        return content(opener, files.offsetIndex(), logBytes)
                .flatMap(bytes -> OffsetIndex.parse(files.baseOffset(), bytes, logBytes));
    }

    private static Optional<TimeIndex> readTimes(
            TransactionIndex.Opener opener, SegmentFiles files, int logBytes, long nextOffset) throws IOException {
        return content(opener, files.timeIndex(), logBytes)
                .flatMap(bytes -> TimeIndex.parse(files.baseOffset(), bytes, nextOffset));
    }

    private static Optional<TransactionIndex> readTransactions(
            Disk disk, SegmentFiles files, long logBytes, long nextOffset) throws IOException {
        try (DiskFile file = disk.open(files.transactionIndex())) {
            return file.size() > logBytes
                    ? Optional.empty()
                    : TransactionIndex.read(file, files.baseOffset(), nextOffset);
        }
    }

    /**
     * Reads an index file; empty if it is longer than the log file. Such an index is damaged, because an entry is
     * always shorter than the batch that it describes.
     */
    private static Optional<ByteBuffer> content(TransactionIndex.Opener opener, Path path, long logBytes)
            throws IOException {
        try (DiskFile file = opener.open(path)) {
            long size = file.size();
            if (size > logBytes) {
                return Optional.empty();
            }
            ByteBuffer bytes = ByteBuffer.allocate((int) size);
            file.read(bytes, 0);
            return Optional.of(bytes.flip());
        }
    }

    /** Adds a batch that was written at this position, after all earlier ones. */
    public void add(BatchSpan batch, int position) {
        noteTimestamp(batch);
        AbortedTransaction aborted = batch.aborted();
        if (aborted != null) {
            transactions.add(aborted);
        }
        if (bytesSinceEntry > intervalBytes) {
            synchronized (entriesLock) {
                offsets.add(batch.nextOffset() - 1, position);
                times.addIfLater(maxTimestamp, maxTimestampOffset);
            }
            bytesSinceEntry = 0;
        }
        bytesSinceEntry += batch.sizeBytes();
        endOffset = batch.nextOffset();
        endPosition = position + batch.sizeBytes();
    }

    private void noteTimestamp(BatchSpan batch) {
        if (batch.maxTimestamp() > maxTimestamp) {
            maxTimestampOffset = batch.nextOffset() - 1;
            maxTimestamp = batch.maxTimestamp();
        }
    }

    TransactionIndex transactions() {
        return transactions;
    }

    /** Returns the file position from which to scan for the batch that contains {@code offset}. */
    int floorPosition(long offset) {
        return offsets.floorPosition(offset);
    }

    /**
     * Returns an indexed position from which to scan for the last batch that exceeds neither {@code endOffset} nor
     * {@code endPosition}.
     */
    int floorPosition(long endOffset, int endPosition) {
        return Math.min(offsets.floorPosition(endOffset), offsets.lastPositionBefore(endPosition));
    }

    /** See {@link OffsetIndex#contains}. */
    boolean contains(long lastOffset, int position) {
        return offsets.contains(lastOffset, position);
    }

    /** The heap bytes used by the offset index and the time index. */
    long sparseBytes() {
        return offsets.heapBytes() + times.heapBytes();
    }

    /**
     * Drops entries of the offset and time indexes until the remaining entries are at least this many bytes apart. The
     * last entry of each index is kept.
     */
    synchronized void downsample(long minIntervalBytes) {
        downsampledBytes = minIntervalBytes;
        if (minIntervalBytes > intervalBytes) {
            downsampled = true;
            synchronized (entriesLock) {
                offsets = offsets.downsampled(minIntervalBytes);
                times = times.downsampled(offsets);
            }
        }
    }

    /** Position of the last batch with an index entry; 0 if there is none. */
    int lastPosition() {
        IndexChecksum checksum = unloaded;
        return checksum == null ? offsets.lastPosition() : checksum.lastPosition();
    }

    /** Largest timestamp of the segment; {@link TimeIndex#NO_TIMESTAMP} if it has none. */
    long maxTimestamp() {
        return maxTimestamp;
    }

    /**
     * Returns the last time index entry that is older than {@code timestamp}, or empty if there is none. All records up
     * to the entry's offset are older than {@code timestamp} too.
     */
    Optional<TimeIndex.Entry> lastOlderThan(long timestamp) {
        return times.lastOlderThan(timestamp);
    }

    /**
     * Removes the index entries of the batches at or beyond a position.
     *
     * @param offset base offset of the batch at that position
     * @param tail reads the remaining batches from {@link #lastPosition} on, to find timestamps that the time index
     *     does not cover
     */
    void truncateTo(int position, long offset, TransactionIndex.Source source, Tail tail) throws IOException {
        synchronized (this) {
            // The files are written again from the remaining entries.
            hasDamagedFiles = false;
            saved = false;
            withheldChecksum = null;
            unverifiedBelow = Math.min(unverifiedBelow, offset);
            transactions.truncateTo(offset, source);
        }
        synchronized (entriesLock) {
            offsets.truncateTo(position);
            times.truncateTo(offset);
        }
        endOffset = offset;
        endPosition = position;
        // Readers must never see less than the largest timestamp of the remaining batches.
        long largest = times.lastTimestamp();
        maxTimestampOffset = times.lastOffset();
        bytesSinceEntry = position - offsets.lastPosition();
        BatchCursor cursor = tail.from(offsets.lastPosition());
        while (cursor.next()) {
            if (cursor.header().maxTimestamp() > largest) {
                largest = cursor.header().maxTimestamp();
                maxTimestampOffset = cursor.nextOffset() - 1;
            }
        }
        maxTimestamp = largest;
    }

    /** Opens a cursor over the segment, starting at the given position. */
    interface Tail {
        BatchCursor from(int position);
    }

    /** Writes the index files. They become durable with the next sync of the directory. */
    synchronized void save(Disk disk, SegmentFiles files) throws IOException {
        saved = true;
        saveTransactionsBelow(Long.MAX_VALUE, disk, files);
        times.addIfLater(maxTimestamp, maxTimestampOffset);
        write(disk, files, endOffset, endPosition, offsets.toBytes(), times.toBytes());
    }

    /**
     * Writes the index files with only the entries of batches that end at or below {@code offset}. Does nothing if the
     * complete index files were written already. Any thread may call this method, provided that the log is never
     * truncated below that offset.
     */
    synchronized void saveBelow(long offset, Disk disk, SegmentFiles files) throws IOException {
        if (!saved) {
            saveTransactionsBelow(offset, disk, files);
            write(
                    disk,
                    files,
                    offset,
                    offsets.floorPosition(offset - 1),
                    offsets.toBytesBelow(offset),
                    times.toBytesBelow(offset));
        }
    }

    @GuardedBy("this")
    private void write(
            Disk disk,
            SegmentFiles files,
            long below,
            int minLogBytes,
            ByteBuffer offsetEntries,
            ByteBuffer timeEntries)
            throws IOException {
        write(disk, files.offsetIndex(), forced(file -> file.write(List.of(offsetEntries), 0)));
        if (downsampled) {
            // Make the new offset index durable first. Otherwise a crash could pair the old, denser offset index with a
            // downsampled time index that does not cover its entries.
            disk.syncDirectory(files.directory());
            downsampled = false;
        }
        write(disk, files.timeIndex(), forced(file -> file.write(List.of(timeEntries), 0)));
        ByteBuffer checksum = checksum(disk, files, below, minLogBytes, offsetEntries, timeEntries);
        if (withhold(checksum)) {
            return;
        }
        Content content = file -> file.write(List.of(checksum), 0);
        // A checksum that a power cut destroys counts as missing. That is worth an fsync only if there are aborted
        // transactions, which would have to be compared with their markers.
        write(disk, files.checksum(), transactions.isEmpty() ? content : forced(content));
    }

    private ByteBuffer checksum(
            Disk disk,
            SegmentFiles files,
            long below,
            int minLogBytes,
            ByteBuffer offsetEntries,
            ByteBuffer timeEntries)
            throws IOException {
        int transactionsCrc = transactions.crcBelow(below, TransactionIndex.Source.of(disk, files));
        return IndexChecksum.of(below, minLogBytes, offsetEntries, timeEntries, transactionsCrc)
                .toBytes();
    }

    @GuardedBy("this")
    private void saveTransactionsBelow(long offset, Disk disk, SegmentFiles files) throws IOException {
        if (transactionsSaved || !transactions.isEmpty()) {
            transactionsSaved = true;
            var source = TransactionIndex.Source.of(disk, files);
            var evict = new AtomicReference<Runnable>();
            write(disk, source.path(), forced(file -> evict.set(transactions.writeBelow(offset, source, file))));
            Objects.requireNonNull(evict.get()).run();
            disk.syncDirectory(files.directory());
        }
    }

    private interface Content {
        void writeTo(DiskFile file) throws IOException;
    }

    private static Content forced(Content content) {
        return file -> {
            content.writeTo(file);
            file.force();
        };
    }

    private static void write(Disk disk, Path path, Content content) throws IOException {
        Path temporary = Disk.temporary(path);
        disk.delete(temporary);
        try (DiskFile file = disk.create(temporary)) {
            content.writeTo(file);
        }
        disk.rename(temporary, path);
    }
}
