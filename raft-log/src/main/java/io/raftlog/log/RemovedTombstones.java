package io.raftlog.log;

import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * The file with the offset after the last tombstone or transaction marker that compaction has removed from a log. A replica that
 * ends before this offset cannot be continued with this log's batches: it would keep the records that those have deleted.
 */
public final class RemovedTombstones {
    static final String NAME = "tombstones.removed";

    /** The ASCII bytes {@code RLRT}. */
    private static final int MAGIC = 0x524C5254;

    private static final int VERSION = 1;

    private RemovedTombstones() {}

    /** Returns the offset: 0 if none was removed, and the log's end offset if a compacted log has no intact file. */
    public static long endOffset(PartitionLog log) throws IOException {
        return Math.min(read(log.disk(), log.directory()), log.endOffset());
    }

    /** Like {@link #endOffset}, for a log that need not be open. The maximum if the offset is unknown. */
    static long read(Disk disk, Path directory) throws IOException {
        try {
            return new ChecksummedFile(disk, directory.resolve(NAME), MAGIC, VERSION)
                    .read(ByteBuffer::getLong)
                    .orElse(disk.list(directory).contains(CompactionProgress.FILE) ? Long.MAX_VALUE : 0);
        } catch (CorruptLogException damaged) {
            return Long.MAX_VALUE;
        }
    }

    /** Leaves the higher offset of two closed logs in the second one. */
    static void merge(Disk disk, Path from, long fromEndOffset, Path to) throws IOException {
        if (read(disk, from) > read(disk, to)) {
            disk.replace(to.resolve(NAME), encode(Math.min(read(disk, from), fromEndOffset)));
        }
    }

    /** Raises the offset durably. Must be called before the removal is visible, and by one thread at a time. */
    public static void raise(PartitionLog log, long endOffset) throws IOException {
        if (endOffset > 0 || !log.disk().list(log.directory()).contains(NAME)) {
            long raised = Math.max(endOffset, endOffset(log));
            log.replaceFile(NAME, encode(raised));
        }
    }

    private static ByteBuffer encode(long offset) {
        return ChecksummedFile.framed(
                MAGIC, VERSION, ByteBuffer.allocate(Long.BYTES).putLong(offset).flip());
    }
}
