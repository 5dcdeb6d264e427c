package io.raftlog.log;

import io.raftlog.log.RecoveryReport.TailCut;
import io.raftlog.log.SegmentScan.Boundary;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.FileCache.CachedFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Opens the files of a log after a stop or a crash, and repairs them.
 *
 * <p>A sealed segment was forced to disk before the next one was created, so only the batch headers after its last
 * index entry are checked. These batches must end at the next segment's base offset. Only the last segment may have a
 * torn tail. Its batches are checked against their CRC, unless they are known to be durable.
 *
 * <p>Damaged or missing batches in a sealed segment or below the checkpoint are no torn write. They are recorded as {@link Damage},
 * and the log opens. No byte of a log file is removed.
 *
 * <p>Confined to one thread.
 */
final class LogRecovery {
    private final Disk disk;
    private final Path directory;
    private final LogSettings settings;
    private final long checkpointStartOffset;
    private final long durableBelow;
    private final FirstSegment firstSegment;
    private final List<Path> rebuiltIndexes = new ArrayList<>();
    private final List<Path> removedFiles = new ArrayList<>();
    private final List<Segment> segments = new ArrayList<>();
    /**
     * The total size of the node's open logs, plus the segments that this recovery has opened so far. It determines how
     * far the indexes are downsampled.
     */
    private long logBytes;

    private long endOffset;
    private @Nullable TailCut tailCut;

    /** @param known the checkpointed range; batches below its end offset are durable and are not checked again */
    LogRecovery(Disk disk, Path directory, LogSettings settings, CheckpointedExtent known) {
        this.disk = disk;
        this.directory = directory;
        this.settings = settings;
        this.checkpointStartOffset = known.startOffset();
        this.durableBelow = known.endOffset();
        this.firstSegment = new FirstSegment(disk, directory);
        this.logBytes = settings.indexes().logBytes();
    }

    /**
     * Opens the log's segments. If recovery fails, the segments that were already opened are closed.
     *
     * @throws CancellationException if {@code wanted} returns false
     */
    LogView recover(BooleanSupplier wanted) throws IOException {
        disk.createDirectories(directory);
        finishSwaps();
        Set<String> names = new LinkedHashSet<>(disk.list(directory));
        List<Long> bases = names.stream()
                .flatMap(name -> SegmentFiles.baseOfLog(name).stream())
                .sorted()
                .collect(Collectors.toCollection(ArrayList::new));
        Optional<Long> first = firstSegment.read();
        if ((first.isPresent() || durableBelow > 0) && !bases.isEmpty()) {
            requireFirst(first, bases);
        }
        try {
            removeLeftovers(names, bases);
            for (int i = 0; i + 1 < bases.size(); i++) {
                if (!wanted.getAsBoolean()) {
                    throw new CancellationException();
                }
                openSealed(new SegmentFiles(directory, bases.get(i)), bases.get(i + 1), names);
            }
            if (bases.isEmpty()) {
                requireDurable(new SegmentFiles(directory, 0), new Boundary(0, 0));
                segments.add(newSegment(disk, new SegmentFiles(directory, 0), settings));
            } else {
                openLast(new SegmentFiles(directory, bases.getLast()), names);
            }
            disk.syncDirectory(directory);
            if (first.isEmpty()) {
                firstSegment.write(segments.get(0).baseOffset());
            }
            return new LogView(segments, segments.getLast().sizeBytes(), endOffset, 0);
        } catch (IOException | RuntimeException e) {
            for (Segment segment : segments) {
                segment.release();
            }
            throw e;
        }
    }

    RecoveryReport report() {
        return new RecoveryReport(Optional.ofNullable(tailCut), rebuiltIndexes, removedFiles);
    }

    /**
     * Handles a missing first segment. This needs a check of its own, because unlike the loss of a later segment it leaves no gap between
     * segments. An empty file takes its place if its offsets are known and below the checkpoint.
     */
    private void requireFirst(Optional<Long> first, List<Long> bases) throws IOException {
        var expected = new SegmentFiles(directory, first.orElse(checkpointStartOffset));
        long found = bases.get(0);
        if (found <= Math.max(expected.baseOffset(), checkpointStartOffset)) {
            return;
        }
        if (first.isEmpty() || found > durableBelow) {
            throw new CorruptLogException(
                    expected.log(), 0, "is missing: the first remaining segment begins at offset " + found);
        }
        disk.create(expected.log()).close();
        bases.add(0, expected.baseOffset());
    }

    static Segment newSegment(Disk disk, SegmentFiles files, LogSettings settings) throws IOException {
        SegmentIndexes indexes = new SegmentIndexes(files.baseOffset(), settings.indexIntervalBytes());
        return new Segment(files, settings.files().add(disk, files.log(), disk.create(files.log())), indexes, 0);
    }

    /** Adds a segment and downsamples its indexes at once, because a large log's full indexes may exceed the heap. */
    private void add(Segment segment) {
        segments.add(segment);
        logBytes += segment.sizeBytes();
        segment.indexes().downsample(settings.indexes().intervalBytes(logBytes));
    }

    private CachedFile open(SegmentFiles files) throws IOException {
        return settings.files().add(disk, files.log(), disk.open(files.log()));
    }

    /** Completes any swap of compacted segments that was interrupted by a crash; see {@link SegmentSwap}. */
    private void finishSwaps() throws IOException {
        List<String> names = disk.list(directory);
        for (String name : names) {
            Optional<Long> base = SegmentFiles.baseOfSwap(name);
            if (base.isPresent()) {
                SegmentFiles cleaned = new SegmentFiles(directory, base.get());
                long end = endOfSwap(cleaned);
                List<Long> others = names.stream()
                        .flatMap(other -> SegmentFiles.baseOfLog(other).stream())
                        .filter(other -> other >= base.get())
                        .toList();
                if (!others.contains(end)) {
                    throw new CorruptLogException(
                            cleaned.swap(), 0, "ends before offset " + end + ", where no other file begins");
                }
                List<Long> replaced = new ArrayList<>(others);
                replaced.add(base.get());
                replaced.removeIf(other -> other >= end);
                new SegmentSwap(disk, cleaned).finish(replaced);
                removedFiles.add(cleaned.swap());
            }
        }
    }

    private long endOfSwap(SegmentFiles files) throws IOException {
        try (DiskFile file = disk.open(files.swap())) {
            BatchCursor cursor =
                    new BatchCursor(file, files.swap(), 0, sizeOf(file, files.swap()), BatchCursor.STEP_WINDOW_BYTES);
            while (cursor.next()) {
                requireFirstAtBase(cursor, files);
            }
            return cursor.nextOffset();
        }
    }

    private void removeLeftovers(Set<String> names, List<Long> bases) throws IOException {
        for (String name : names) {
            boolean orphan = SegmentFiles.baseOfIndex(name)
                    .filter(base -> Collections.binarySearch(bases, base) < 0)
                    .isPresent();
            if (orphan || SegmentFiles.isTemporary(name)) {
                disk.delete(directory.resolve(name));
                removedFiles.add(directory.resolve(name));
            }
        }
    }

    private void openSealed(SegmentFiles files, long nextBase, Set<String> names) throws IOException {
        CachedFile file = open(files);
        try {
            int size = sizeOf(file, files.log());
            Optional<SegmentIndexes> deferred =
                    SegmentIndexes.deferred(disk, files, size, nextBase, settings.indexIntervalBytes(), names);
            add(
                    deferred.isPresent() && indexMatchesTail(deferred.get(), file, files, size, nextBase)
                            ? new Segment(files, file, deferred.get(), size)
                            : loadSealed(file, files, size, nextBase, names));
            file.unpin();
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    private Segment loadSealed(CachedFile file, SegmentFiles files, int size, long nextBase, Set<String> names)
            throws IOException {
        Optional<SegmentIndexes> loaded =
                SegmentIndexes.load(disk, files, size, nextBase, settings.indexIntervalBytes(), names);
        boolean valid = loaded.isPresent()
                && indexMatchesTail(loaded.get(), file, files, size, nextBase)
                && containsMaxTimestamp(new Segment(files, file, loaded.get(), size));
        return valid
                ? new Segment(files, file, loaded.get(), size)
                : scanSealed(file, files, new Boundary(size, nextBase), loaded);
    }

    /**
     * Checks a segment's indexes against the batches from the last indexed position on. The batches must end exactly at
     * the end of the file, and their timestamps must not exceed the largest indexed timestamp.
     */
    private static boolean indexMatchesTail(
            SegmentIndexes indexes, DiskFile file, SegmentFiles files, int size, long nextBase) throws IOException {
        BatchCursor cursor =
                new BatchCursor(file, files.log(), indexes.lastPosition(), size, BatchCursor.STEP_WINDOW_BYTES);
        boolean timesCovered = true;
        try {
            while (cursor.next()) {
                timesCovered &= cursor.header().maxTimestamp() <= indexes.maxTimestamp();
            }
        } catch (CorruptLogException e) {
            // The damage may be in the index rather than in the segment. Report a mismatch, so that the caller rebuilds
            // the index by scanning the whole segment.
            return false;
        }
        return timesCovered && cursor.nextOffset() == nextBase;
    }

    private static boolean containsMaxTimestamp(Segment segment) throws IOException {
        try {
            return segment.containsMaxTimestamp(segment.sizeBytes());
        } catch (CorruptLogException indexOrBatches) {
            return false;
        }
    }

    /** Opens a sealed segment that does not match its indexes. Either may be damaged. */
    private Segment scanSealed(CachedFile file, SegmentFiles files, Boundary end, Optional<SegmentIndexes> loaded)
            throws IOException {
        var rebuild = new IndexRebuild(emptyIndexes(files));
        SegmentScan scan = scan(file, files, end);
        while (scan.next()) {
            rebuild.add(scan);
        }
        for (Damage damage : rebuild.damage()) {
            // Index entries store offsets relative to the base offset in 32 bits.
            if (damage.nextOffset() - files.baseOffset() > Integer.MAX_VALUE) {
                throw damage.toException(files.log());
            }
        }
        Segment segment = segmentOf(files, file, end.position(), rebuild, loaded);
        if (rebuild.damage().isEmpty()) {
            segment.saveIndexes(disk);
            rebuiltIndexes.add(files.offsetIndex());
            rebuiltIndexes.add(files.timeIndex());
        }
        return segment;
    }

    private SegmentScan scan(CachedFile file, SegmentFiles files, Boundary end) {
        OffsetIndex index = OffsetIndex.readHint(disk, files).orElseGet(() -> new OffsetIndex(files.baseOffset()));
        return new SegmentScan(file, files.log(), new Boundary(0, files.baseOffset()), end, SegmentScan.ANY_EPOCH)
                .confirmedBy(index::contains);
    }

    /** If batches are damaged, the index files are better than rebuilt indexes, because they still describe these batches. */
    private static Segment segmentOf(
            SegmentFiles files, CachedFile file, int size, IndexRebuild rebuild, Optional<SegmentIndexes> loaded) {
        boolean keepsLoaded = loaded.isPresent() && !rebuild.damage().isEmpty();
        var segment = new Segment(files, file, keepsLoaded ? loaded.get() : rebuild.indexes(), size);
        segment.setCondition(keepsLoaded ? SegmentCondition.INTACT.withDamage(rebuild.damage()) : rebuild.condition());
        return segment;
    }

    private SegmentIndexes emptyIndexes(SegmentFiles files) throws IOException {
        return SegmentIndexes.replacing(files, settings.indexIntervalBytes(), disk.list(directory));
    }

    private void openLast(SegmentFiles files, Set<String> names) throws IOException {
        CachedFile file = open(files);
        Segment last;
        try {
            int size = sizeOf(file, files.log());
            endOffset = Math.max(durableBelow, files.baseOffset());
            last = durablePrefix(file, files, size, names);
            writeAgain(file, last.sizeBytes(), size);
            last = withTail(last, size);
            add(last);
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
        List<Damage> damage = last.condition().damage();
        if (!damage.isEmpty() && damage.getLast().endPosition() == last.sizeBytes() && tailCut == null) {
            // Only a successor can tell where a segment ends whose last batches are damaged.
            last.saveIndexes(disk);
            disk.syncDirectory(directory);
            segments.add(newSegment(disk, new SegmentFiles(directory, endOffset), settings));
            file.unpin();
        }
    }

    /**
     * Writes the bytes after the checkpoint again, and forces them. After a failed writeback Linux keeps the pages in the cache, marks them
     * clean, and reports the error only once. So reads and a force would succeed, although the disk lacks the bytes.
     */
    private static void writeAgain(DiskFile file, int from, int size) throws IOException {
        ByteBuffer window = ByteBuffer.allocate(Math.min(BatchCursor.SCAN_WINDOW_BYTES, size - from));
        for (long at = from; at < size; at += window.capacity()) {
            file.read(window.clear(), at);
            file.write(List.of(window.flip()), at);
        }
        file.force();
    }

    /** Extends the durable part of the last segment by the valid batches that follow it. */
    private Segment withTail(Segment durable, int size) throws IOException {
        BatchCursor cursor = new BatchCursor(
                        durable.file(), durable.path(), durable.sizeBytes(), size, BatchCursor.SCAN_WINDOW_BYTES)
                .expecting(endOffset);
        int validBytes = durable.sizeBytes();
        try {
            while (cursor.next()) {
                cursor.requireCrc();
                durable.indexes().add(cursor.span(), cursor.position());
                validBytes = cursor.endPosition();
                endOffset = cursor.nextOffset();
            }
        } catch (CorruptLogException e) {
            if (e.isUnreadable()) {
                throw e;
            }
            tailCut = new TailCut(durable.path(), validBytes, size - validBytes, e.reason());
        }
        var segment = new Segment(durable.files(), durable.file(), durable.indexes(), validBytes);
        segment.setCondition(durable.condition());
        return segment;
    }

    /** Returns the part of the last segment that is below the checkpoint. It is scanned only if the indexes cannot locate its end. */
    private Segment durablePrefix(CachedFile file, SegmentFiles files, int size, Set<String> names) throws IOException {
        if (durableBelow <= files.baseOffset()) {
            return new Segment(files, file, emptyIndexes(files), 0);
        }
        Optional<SegmentIndexes> loaded = load(files, size, names);
        Optional<Segment> indexed =
                loaded.isEmpty() ? Optional.empty() : indexedPrefix(file, files, size, loaded.get());
        if (indexed.isPresent()) {
            return indexed.get();
        }
        var rebuild = new IndexRebuild(emptyIndexes(files));
        SegmentScan scan = scan(file, files, new Boundary(size, SegmentScan.UNKNOWN_END));
        Boundary intact = scan.reached();
        while (intact.offset() < durableBelow && scan.next() && scan.reached().offset() != SegmentScan.UNKNOWN_END) {
            rebuild.add(scan);
            intact = scan.reached();
        }
        if (intact.offset() < durableBelow) {
            // No batch follows, so the rest of the file should have the rest of the checkpoint.
            scan = new SegmentScan(file, files.log(), intact, new Boundary(size, durableBelow), SegmentScan.ANY_EPOCH);
            while (scan.next()) {
                rebuild.add(scan);
            }
        }
        int bytes = scan.reached().position();
        if (scan.damage() != null && scan.reached().offset() > durableBelow) {
            // The checkpoint's offset lies inside the damage, so the prefix ends after that.
            endOffset = scan.reached().offset();
            return segmentOf(files, file, bytes, rebuild, Optional.empty());
        }
        requireDurable(files, scan.reached());
        Optional<SegmentIndexes> kept = rebuild.damage().isEmpty() ? Optional.empty() : load(files, size, names);
        if (kept.isPresent()) {
            int intactFrom = rebuild.damage().getLast().endPosition();
            truncate(kept.get(), file, files, intactFrom, bytes);
        }
        return segmentOf(files, file, bytes, rebuild, kept);
    }

    private Optional<SegmentIndexes> load(SegmentFiles files, int size, Set<String> names) throws IOException {
        return SegmentIndexes.loadActive(disk, files, size, durableBelow, settings.indexIntervalBytes(), names);
    }

    private Optional<Segment> indexedPrefix(CachedFile file, SegmentFiles files, int size, SegmentIndexes indexes)
            throws IOException {
        try {
            int bytes = new Segment(files, file, indexes, size).walk(durableBelow - 1, size, cursor -> {
                if (!cursor.nextTo(durableBelow - 1) || cursor.nextOffset() != durableBelow) {
                    return -1;
                }
                // No successor confirms the length of this batch.
                cursor.requireCrc();
                return cursor.endPosition();
            });
            if (bytes < 0) {
                return Optional.empty();
            }
            truncate(indexes, file, files, 0, bytes);
            var prefix = new Segment(files, file, indexes, bytes);
            return prefix.containsMaxTimestamp(bytes) ? Optional.of(prefix) : Optional.empty();
        } catch (CorruptLogException indexOrBatches) {
            return Optional.empty();
        }
    }

    private void truncate(SegmentIndexes indexes, CachedFile file, SegmentFiles files, int intactFrom, int bytes)
            throws IOException {
        indexes.truncateTo(
                bytes,
                durableBelow,
                new TransactionIndex.Source(files.transactionIndex(), disk::open),
                from -> new BatchCursor(
                        file, files.log(), Math.max(from, intactFrom), bytes, BatchCursor.STEP_WINDOW_BYTES));
    }

    /** Throws unless the checkpoint's offset is where a batch ends, and one segment can have all offsets below it. */
    private void requireDurable(SegmentFiles files, Boundary end) throws CorruptLogException {
        if (end.offset() != durableBelow || durableBelow - files.baseOffset() > Integer.MAX_VALUE) {
            throw new CorruptLogException(
                    files.log(),
                    end.position(),
                    "the log reaches to offset " + end.offset() + " here, but had been durable up to " + durableBelow);
        }
    }

    private static void requireFirstAtBase(BatchCursor cursor, SegmentFiles files) throws CorruptLogException {
        if (cursor.position() == 0 && cursor.header().baseOffset() != files.baseOffset()) {
            throw new CorruptLogException(
                    files.log(),
                    0,
                    "the first batch has base offset " + cursor.header().baseOffset() + ", unlike the file's name");
        }
    }

    private static int sizeOf(DiskFile file, Path path) throws IOException {
        long size = file.size();
        if (size > Integer.MAX_VALUE) {
            throw new CorruptLogException(
                    path, Integer.MAX_VALUE, "is longer than any segment file, " + size + " bytes");
        }
        return (int) size;
    }
}
