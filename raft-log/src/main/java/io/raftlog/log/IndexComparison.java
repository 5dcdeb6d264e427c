package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import java.io.IOException;
import java.util.Objects;

/**
 * Compares index entries that no {@link IndexChecksum} covers with the batches in the log file.
 *
 * <p>Both methods throw {@link CorruptLogException} if the log file is damaged.
 *
 * <p>Confined to one thread.
 */
record IndexComparison(Disk disk, SegmentFiles files, int logBytes, SegmentIndexes indexes) {
    /** Whether the indexes have the positions, the largest timestamp and exactly the abort markers of a range of offsets. */
    boolean matchesBatches(long from, long to) throws IOException {
        // Recovery reads the timestamps after the last offset index entry in any case.
        int timedBytes = indexes.floorPosition(to - 1);
        try (DiskFile log = disk.open(files.log());
                TransactionIndex.Cursor entries = entriesFrom(from)) {
            AbortedTransaction entry = entries.next();
            BatchCursor batch = cursorNear(from, log);
            int floor = batch.position();
            while (batch.nextOffset() < to && batch.nextTo(from)) {
                AbortedTransaction indexed = entry != null && entry.lastOffset() < batch.nextOffset() ? entry : null;
                int previousFloor = floor;
                floor = indexes.floorPosition(batch.nextOffset() - 1);
                if (!Objects.equals(indexed, batch.span().aborted())
                        || (floor != previousFloor && floor != batch.position())
                        || (batch.position() < timedBytes && batch.header().maxTimestamp() > indexes.maxTimestamp())) {
                    batch.requireCrc();
                    return false;
                }
                if (indexed != null) {
                    entry = entries.next();
                }
            }
            return batch.nextOffset() >= to;
        }
    }

    /** Whether each aborted transaction equals its marker. Reads only the batches near the markers. */
    boolean matchesMarkers() throws IOException {
        try (DiskFile log = disk.open(files.log());
                TransactionIndex.Cursor entries = entriesFrom(0)) {
            BatchCursor batch = cursorNear(0, log);
            for (var entry = entries.next(); entry != null; entry = entries.next()) {
                if (indexes.floorPosition(entry.lastOffset()) > batch.position()) {
                    batch = cursorNear(entry.lastOffset(), log);
                }
                if (!batch.nextTo(entry.lastOffset())) {
                    return false;
                }
                if (!entry.equals(batch.span().aborted())) {
                    batch.requireCrc();
                    return false;
                }
            }
            return true;
        }
    }

    private TransactionIndex.Cursor entriesFrom(long offset) throws IOException {
        return indexes.transactions().from(offset, TransactionIndex.Source.of(disk, files));
    }

    private BatchCursor cursorNear(long offset, DiskFile log) {
        return new BatchCursor(
                log, files.log(), indexes.floorPosition(offset), logBytes, BatchCursor.STEP_WINDOW_BYTES);
    }
}
