package io.raftlog.log;

import io.raftlog.log.SegmentScan.Boundary;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.record.RecordBatch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Contiguous batches that match their CRCs, as a {@link BatchSource} returns them. They need not be committed; their leader epochs
 * tell that.
 *
 * <p>Immutable.
 *
 * @param batches whole batches of about 1 MiB at most, or one larger batch; empty if the source has none of the requested ones
 * @param firstDirtyOffset the offset below which the source is compacted
 * @param removedTombstonesEnd see {@link RemovedTombstones}
 */
public record IntactBatches(ByteBuffer batches, long firstDirtyOffset, long removedTombstonesEnd) {

    private static final int MAX_BYTES = 1 << 20;

    /** Whether the first batch contains this offset, which must be the first requested one. */
    public boolean contains(long fromOffset) {
        return batches.hasRemaining() && batches.getLong(batches.position()) <= fromOffset;
    }

    /**
     * Reads from the files in a directory, as described in {@link BatchSource#read}. Changes nothing. The log may be open, closed, or too
     * damaged to be opened.
     */
    public static IntactBatches read(Disk disk, Path directory, long fromOffset, long toOffset) throws IOException {
        // Compaction raises the first offset after it has replaced a segment, and the second one before.
        long firstDirtyOffset = CompactionMark.read(disk, directory).firstDirtyOffset();
        List<LogFile> files = filesWith(disk, directory, fromOffset, toOffset);
        ByteBuffer batches = ByteBuffer.allocate(0);
        for (int i = 0; i < files.size() && !batches.hasRemaining(); i++) {
            batches = files.get(i).read(disk, fromOffset, toOffset);
        }
        if (!files.equals(filesWith(disk, directory, fromOffset, toOffset))) {
            throw new IOException("segments of " + directory + " were replaced while they were read");
        }
        return new IntactBatches(batches, firstDirtyOffset, RemovedTombstones.read(disk, directory));
    }

    /** The lowest offset that the files in a directory can have; {@link Long#MAX_VALUE} if there are none. */
    public static long firstOffset(Disk disk, Path directory) throws IOException {
        return filesWith(disk, directory, 0, Long.MAX_VALUE).stream()
                .mapToLong(LogFile::baseOffset)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** A file of an unfinished {@link SegmentSwap} comes first, because the files that it replaces may be gone. */
    private static List<LogFile> filesWith(Disk disk, Path directory, long fromOffset, long toOffset)
            throws IOException {
        List<LogFile> all = disk.list(directory).stream()
                .flatMap(name -> SegmentFiles.baseOfLog(name)
                        .or(() -> SegmentFiles.baseOfSwap(name))
                        .map(base -> new LogFile(new SegmentFiles(directory, base), directory.resolve(name)))
                        .stream())
                .sorted(Comparator.comparing((LogFile file) -> !file.isSwap()).thenComparingLong(LogFile::baseOffset))
                .toList();
        long floor = all.stream()
                .mapToLong(LogFile::baseOffset)
                .filter(base -> base <= fromOffset)
                .max()
                .orElse(0);
        return all.stream()
                .filter(file -> (file.baseOffset() >= floor || file.isSwap()) && file.baseOffset() < toOffset)
                .toList();
    }

    /** Collects the first contiguous batches of a scan that lie in a range of offsets. */
    static ByteBuffer collect(SegmentScan scan, long fromOffset, long toOffset) throws IOException {
        var found = new ByteArrayOutputStream();
        while (found.size() < MAX_BYTES && scan.reached().offset() < toOffset && scan.next()) {
            if (scan.damage() == null && scan.reached().offset() > fromOffset) {
                if (found.size() > 0 && found.size() + scan.batch().header().sizeInBytes() > MAX_BYTES) {
                    break;
                }
                Channels.newChannel(found).write(scan.batch().batch().buffer());
            } else if (found.size() > 0) {
                break;
            }
        }
        return ByteBuffer.wrap(found.toByteArray());
    }

    private record LogFile(SegmentFiles files, Path path) {

        long baseOffset() {
            return files.baseOffset();
        }

        boolean isSwap() {
            return path.equals(files.swap());
        }

        ByteBuffer read(Disk disk, long fromOffset, long toOffset) throws IOException {
            try (DiskFile file = disk.open(path)) {
                var end = new Boundary((int) Math.min(Integer.MAX_VALUE, file.size()), SegmentScan.UNKNOWN_END);
                OffsetIndex index = OffsetIndex.readHint(disk, files).orElseGet(() -> new OffsetIndex(baseOffset()));
                Boundary start =
                        indexed(index, file, end.position(), fromOffset).orElse(new Boundary(0, baseOffset()));
                var scan = new SegmentScan(file, path, start, end, SegmentScan.ANY_EPOCH).confirmedBy(index::contains);
                return collect(scan, fromOffset, toOffset);
            }
        }

        /** The start of a batch at or before an offset according to the offset index, if the batch confirms it. */
        private Optional<Boundary> indexed(OffsetIndex index, DiskFile file, int size, long offset) throws IOException {
            int position = Math.min(size, index.floorPosition(offset));
            var cursor = new BatchCursor(file, path, position, size, RecordBatch.HEADER_BYTES);
            try {
                return position > 0 && cursor.next() && index.contains(cursor.nextOffset() - 1, position)
                        ? Optional.of(new Boundary(position, cursor.header().baseOffset()))
                        : Optional.empty();
            } catch (CorruptLogException eitherIsDamaged) {
                return Optional.empty();
            }
        }
    }
}
