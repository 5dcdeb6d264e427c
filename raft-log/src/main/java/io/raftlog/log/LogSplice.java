package io.raftlog.log;

import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.record.EmptyBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Joins two closed logs: the batches of one below an offset, and another that begins there. Files are renamed, so it needs
 * no disk space.
 */
public final class LogSplice {
    private static final String NAME = "splice";

    /** The ASCII bytes {@code RLSP}. */
    private static final int MAGIC = 0x524C5350;

    private static final int VERSION = 1;

    private LogSplice() {}

    /** Durably marks the log in a directory as a tail, which begins at this offset. */
    public static void markTail(Disk disk, Path tail, long offset) throws IOException {
        markIn(disk, tail).write(ByteBuffer.allocate(Long.BYTES).putLong(offset).flip());
    }

    private static ChecksummedFile markIn(Disk disk, Path tail) {
        return new ChecksummedFile(disk, tail.resolve(NAME), MAGIC, VERSION);
    }

    /**
     * Moves the batches that precede a marked tail into its directory, durably. Does nothing if there is no mark. After a crash
     * neither directory is a valid log until the call is repeated.
     */
    public static void join(Disk disk, Path head, Path tail) throws IOException {
        Optional<Long> marked = markIn(disk, tail).read(ByteBuffer::getLong);
        if (marked.isEmpty()) {
            return;
        }
        long offset = marked.get();
        List<String> names = disk.list(head);
        Optional<Long> last = names.stream()
                .flatMap(name -> SegmentFiles.baseOfLog(name).stream())
                .filter(base -> base < offset)
                .max(Comparator.naturalOrder());
        if (last.isPresent()) {
            truncate(disk, new SegmentFiles(head, last.get()), offset);
        }
        for (String name : disk.list(head)) {
            Optional<Long> base = SegmentFiles.baseOfLog(name).or(() -> SegmentFiles.baseOfIndex(name));
            if (name.equals(FirstSegment.NAME) || base.filter(it -> it < offset).isPresent()) {
                disk.rename(head.resolve(name), tail.resolve(name));
            }
        }
        RemovedTombstones.merge(disk, head, offset, tail);
        disk.syncDirectory(tail);
        disk.delete(tail.resolve(NAME));
    }

    private static void truncate(Disk disk, SegmentFiles segment, long offset) throws IOException {
        try (DiskFile file = disk.open(segment.log())) {
            var cursor = new BatchCursor(file, segment.log(), 0, (int) file.size(), BatchCursor.SCAN_WINDOW_BYTES);
            if (cursor.nextTo(offset - 1)) {
                int end = cursor.position() + cursor.header().sizeInBytes();
                if (end < file.size() || cursor.nextOffset() > offset) {
                    disk.delete(segment.offsetIndex());
                    disk.syncDirectory(segment.directory());
                    file.truncate(end);
                }
                if (cursor.nextOffset() > offset && cursor.batch().count() == 0) {
                    // Compaction has merged the emptied batches on both sides of the offset.
                    file.write(
                            List.of(EmptyBatch.spanning(
                                    cursor.header().baseOffset(),
                                    offset,
                                    cursor.batch().leaderEpoch())),
                            cursor.position());
                }
            }
            file.force();
        }
    }
}
