package io.raftlog.log;

import io.raftlog.log.disk.Disk;
import java.io.IOException;
import java.util.Collection;

/**
 * Replaces segments by the cleaned segment that compaction made from them. A crash leaves either all the old segments
 * or the cleaned one. The new file has these names in turn:
 *
 * <pre>
 *   X.log.cleaned    being written; opening the log deletes it
 *   X.log.swap       complete and durable: opening the log completes the swap
 *                    then the old indexes and log files, except X.log, are deleted and the directory is synced
 *   X.log            renamed over the old one
 * </pre>
 *
 * Only the last rename replaces a file, and that is atomic.
 *
 * @param target file names of the cleaned segment; it has the base offset of the first segment that it replaces
 */
record SegmentSwap(Disk disk, SegmentFiles target) {
    /**
     * Renames the cleaned file to its swap name. This is the commit point: after it, recovery completes an interrupted
     * swap.
     */
    void begin() throws IOException {
        disk.rename(target.cleaned(), target.swap());
        disk.syncDirectory(target.directory());
    }

    /**
     * Completes the swap. Recovery also calls this method for a swap that a crash interrupted.
     *
     * @param replaced base offsets of the segments that the cleaned one replaces
     */
    void finish(Collection<Long> replaced) throws IOException {
        for (long base : replaced) {
            SegmentFiles old = new SegmentFiles(target.directory(), base);
            // Delete the old indexes before the rename, or recovery would mistake them for those of the cleaned file.
            disk.delete(old.offsetIndex());
            disk.delete(old.timeIndex());
            disk.delete(old.transactionIndex());
            disk.delete(old.checksum());
            if (base != target.baseOffset()) {
                disk.delete(old.log());
            }
        }
        disk.syncDirectory(target.directory());
        disk.rename(target.swap(), target.log());
        disk.syncDirectory(target.directory());
    }
}
