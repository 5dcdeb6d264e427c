package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that keeps a log's {@link CompactionProgress} across restarts:
 *
 * <pre>
 *   magic 4 "RLCM" | version 2 | first dirty offset 8 | earliest delete horizon 8 | CRC-32C of all before 4
 * </pre>
 *
 * The file is only an optimization: without it the whole log is compacted again, with the same result.
 */
public final class CompactionMark {
    private static final Logger LOG = LoggerFactory.getLogger(CompactionMark.class);
    private static final String NAME = CompactionProgress.FILE;
    private static final int MAGIC = 0x524C434D;
    private static final short VERSION = 1;
    private static final int BYTES = 4 + 2 + 8 + 8 + 4;

    private CompactionMark() {}

    /** The stored progress; {@link CompactionProgress#NONE} if the file is missing, damaged or of another version. */
    public static CompactionProgress read(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        if (!disk.list(directory).contains(NAME)) {
            return CompactionProgress.NONE;
        }
        ByteBuffer bytes = ByteBuffer.allocate(BYTES);
        try (DiskFile file = disk.open(path)) {
            file.read(bytes, 0);
        } catch (CorruptLogException unreadable) {
            bytes.clear();
        }
        bytes.flip();
        if (bytes.remaining() < BYTES
                || bytes.getInt(0) != MAGIC
                || bytes.getShort(4) != VERSION
                || bytes.getInt(BYTES - 4) != crcOf(bytes)) {
            LOG.warn("{} is damaged or has another format; the log is compacted from its start again", path);
            return CompactionProgress.NONE;
        }
        return new CompactionProgress(bytes.getLong(6), bytes.getLong(14));
    }

    /** Replaces the file atomically, and returns once the new progress is durable. */
    public static void write(PartitionLog log, CompactionProgress progress) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES)
                .putInt(MAGIC)
                .putShort(VERSION)
                .putLong(progress.firstDirtyOffset())
                .putLong(progress.earliestDeleteHorizonMs());
        bytes.putInt(crcOf(bytes)).flip();
        log.replaceFile(NAME, bytes);
    }

    private static int crcOf(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.slice(0, BYTES - 4));
        return (int) crc.getValue();
    }
}
