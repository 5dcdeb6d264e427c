package io.raftlog.log;

import io.raftlog.log.RecoveryReport.TailCut;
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
import org.jspecify.annotations.Nullable;

/**
 * Opens the files of a log after a stop or a crash, and repairs them.
 *
 * <p>A sealed segment was forced to disk before the next one was created, so only the batch headers after its last
 * index entry are checked. These batches must end at the next segment's base offset. Only the last segment may have a
 * torn tail. Its batches are checked against their CRC, unless they are known to be durable.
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

    /** Opens the log's segments. If recovery fails, the segments that were already opened are closed. */
    LogView recover() throws IOException {
        disk.createDirectories(directory);
        finishSwaps();
        Set<String> names = new LinkedHashSet<>(disk.list(directory));
        List<Long> bases = names.stream()
                .flatMap(name -> SegmentFiles.baseOfLog(name).stream())
                .sorted()
                .toList();
        Optional<Long> first = firstSegment.read();
        if ((first.isPresent() || durableBelow > 0) && !bases.isEmpty()) {
            requireFirst(first.orElse(checkpointStartOffset), bases.get(0));
        }
        try {
            removeLeftovers(names, bases);
            for (int i = 0; i + 1 < bases.size(); i++) {
                openSealed(new SegmentFiles(directory, bases.get(i)), bases.get(i + 1), names);
            }
            if (bases.isEmpty()) {
                requireDurable(new SegmentFiles(directory, 0), 0, "there is no log file");
                segments.add(newSegment(disk, new SegmentFiles(directory, 0), settings));
            } else {
                openLast(new SegmentFiles(directory, bases.get(bases.size() - 1)), names);
            }
            disk.syncDirectory(directory);
            if (first.isEmpty()) {
                firstSegment.write(segments.get(0).baseOffset());
            }
            return new LogView(segments, segments.get(segments.size() - 1).sizeBytes(), endOffset, 0);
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
     * Throws if the first segment is missing. This needs a check of its own, because unlike the loss of a later segment
     * it leaves no gap between segments.
     */
    private void requireFirst(long expected, long found) throws CorruptLogException {
        if (found > Math.max(expected, checkpointStartOffset)) {
            throw new CorruptLogException(
                    new SegmentFiles(directory, expected).log(),
                    0,
                    "is missing: the first remaining segment begins at offset " + found);
        }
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
            Optional<SegmentIndexes> loaded =
                    SegmentIndexes.load(disk, files, size, nextBase, settings.indexIntervalBytes(), names);
            boolean valid = loaded.isPresent()
                    && indexMatchesTail(loaded.get(), file, files, size, nextBase)
                    && new Segment(files, file, loaded.get(), size).containsMaxTimestamp(size);
            SegmentIndexes indexes = valid ? loaded.get() : rebuild(file, files, size, nextBase);
            add(new Segment(files, file, indexes, size));
            file.unpin();
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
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

    private SegmentIndexes rebuild(DiskFile file, SegmentFiles files, int size, long nextBase) throws IOException {
        SegmentIndexes indexes = emptyIndexes(files);
        BatchCursor cursor = new BatchCursor(file, files.log(), 0, size, BatchCursor.STEP_WINDOW_BYTES);
        long next = files.baseOffset();
        while (cursor.next()) {
            requireFirstAtBase(cursor, files);
            indexes.add(cursor.span(), cursor.position());
            next = cursor.nextOffset();
        }
        if (next != nextBase) {
            throw new CorruptLogException(
                    files.log(), size, "ends before offset " + next + ", but the next segment begins at " + nextBase);
        }
        indexes.save(disk, files);
        rebuiltIndexes.add(files.offsetIndex());
        rebuiltIndexes.add(files.timeIndex());
        return indexes;
    }

    private SegmentIndexes emptyIndexes(SegmentFiles files) throws IOException {
        return SegmentIndexes.replacing(files, settings.indexIntervalBytes(), disk.list(directory));
    }

    /** The part of a segment that is known to be durable, with its indexes. */
    private record DurablePrefix(SegmentIndexes indexes, int bytes, long endOffset) {}

    private void openLast(SegmentFiles files, Set<String> names) throws IOException {
        CachedFile file = open(files);
        try {
            int size = sizeOf(file, files.log());
            Optional<DurablePrefix> durable = durablePrefix(file, files, size, names);
            DurablePrefix known =
                    durable.isPresent() ? durable.get() : new DurablePrefix(emptyIndexes(files), 0, files.baseOffset());
            writeAgain(file, known.bytes(), size);
            SegmentIndexes indexes = known.indexes();
            BatchCursor cursor = new BatchCursor(file, files.log(), known.bytes(), size, BatchCursor.SCAN_WINDOW_BYTES);
            int validBytes = known.bytes();
            endOffset = known.endOffset();
            try {
                while (cursor.next()) {
                    requireFollows(cursor, files);
                    cursor.requireCrc();
                    indexes.add(cursor.span(), cursor.position());
                    validBytes = cursor.position() + cursor.header().sizeInBytes();
                    endOffset = cursor.nextOffset();
                }
            } catch (CorruptLogException e) {
                if (e.isUnreadable()) {
                    throw e;
                }
                requireDurable(files, validBytes, e.reason());
                tailCut = new TailCut(files.log(), validBytes, size - validBytes, e.reason());
                file.truncate(validBytes);
            }
            requireDurable(files, validBytes, "the file ends here");
            // After a process was killed, its last writes may still be only in the page cache, so force them to disk.
            file.force();
            add(new Segment(files, file, indexes, validBytes));
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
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

    /**
     * Returns the part of the segment that is known to be durable. Empty if the indexes cannot locate the end of that
     * part; the whole segment is then scanned.
     */
    private Optional<DurablePrefix> durablePrefix(CachedFile file, SegmentFiles files, int size, Set<String> names)
            throws IOException {
        if (durableBelow <= files.baseOffset()) {
            return Optional.empty();
        }
        Optional<SegmentIndexes> loaded =
                SegmentIndexes.loadActive(disk, files, size, durableBelow, settings.indexIntervalBytes(), names);
        if (loaded.isEmpty()) {
            return Optional.empty();
        }
        SegmentIndexes indexes = loaded.get();
        BatchCursor cursor = new BatchCursor(
                file, files.log(), indexes.floorPosition(durableBelow - 1), size, BatchCursor.STEP_WINDOW_BYTES);
        try {
            if (!cursor.nextTo(durableBelow - 1) || cursor.nextOffset() != durableBelow) {
                return Optional.empty();
            }
            int bytes = cursor.position() + cursor.header().sizeInBytes();
            indexes.truncateTo(
                    bytes,
                    durableBelow,
                    new TransactionIndex.Source(files.transactionIndex(), disk::open),
                    from -> new BatchCursor(file, files.log(), from, bytes, BatchCursor.STEP_WINDOW_BYTES));
            return new Segment(files, file, indexes, bytes).containsMaxTimestamp(bytes)
                    ? Optional.of(new DurablePrefix(indexes, bytes, durableBelow))
                    : Optional.empty();
        } catch (CorruptLogException e) {
            // The index may be corrupt, so the caller falls back to scanning the whole segment.
            return Optional.empty();
        }
    }

    /**
     * Throws if the log ends below the checkpoint. Checkpointed data was forced to disk, so its loss is corruption
     * rather than a torn write.
     */
    private void requireDurable(SegmentFiles files, int validBytes, String reason) throws CorruptLogException {
        if (endOffset < durableBelow) {
            throw new CorruptLogException(
                    files.log(),
                    validBytes,
                    reason + "; the log reaches to offset " + endOffset + ", but had been durable up to "
                            + durableBelow);
        }
    }

    private void requireFollows(BatchCursor cursor, SegmentFiles files) throws CorruptLogException {
        if (cursor.header().baseOffset() != endOffset) {
            throw new CorruptLogException(
                    files.log(),
                    cursor.position(),
                    "a batch with base offset " + cursor.header().baseOffset() + " was found where offset " + endOffset
                            + " is expected");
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
