package io.raftlog.log;

import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The checksum of a segment's three indexes. It has a file of its own, because Kafka's formats have no room for it. It repeats the last
 * entries, which are all that a start needs of a sealed segment's offset and time indexes.
 *
 * <p>It covers the entries below an offset, and not whole files. So it stays valid while the files are replaced by longer
 * ones, one after the other.
 *
 * <p>Immutable.
 *
 * @param endOffset the offset below which the index entries are covered
 * @param minLogBytes a lower bound of the log file's size. A shorter file was compacted or truncated by 0.9.0, which leaves
 *     the checksum's file as it is
 * @param timeBytes the covered length of the time index, which can later get another entry below {@code endOffset}
 * @param crc of the covered entries of the offset and time indexes
 * @param transactionsCrc see {@link TransactionIndex#crcBelow}
 * @param lastPosition that of the last covered entry of the offset index; 0 if there is none
 * @param maxTimestamp that of the last covered entry of the time index; {@link TimeIndex#NO_TIMESTAMP} if there is none
 * @param maxTimestampDelta the offset of that entry, relative to the segment's base offset
 */
record IndexChecksum(
        long endOffset,
        int minLogBytes,
        int timeBytes,
        int crc,
        int transactionsCrc,
        int lastPosition,
        long maxTimestamp,
        int maxTimestampDelta) {
    /** The ASCII bytes {@code RLIC}. */
    private static final int MAGIC = 0x524C4943;

    private static final int VERSION = 1;
    private static final int CONTENT_BYTES = 2 * Long.BYTES + 6 * Integer.BYTES;

    static IndexChecksum of(
            long endOffset, int minLogBytes, ByteBuffer offsetEntries, ByteBuffer timeEntries, int transactionsCrc) {
        var crc = new CRC32C();
        crc.update(offsetEntries.duplicate());
        crc.update(timeEntries.duplicate());
        boolean isTimed = timeEntries.remaining() >= TimeIndex.ENTRY_BYTES;
        return new IndexChecksum(
                endOffset,
                minLogBytes,
                timeEntries.remaining(),
                (int) crc.getValue(),
                transactionsCrc,
                offsetEntries.hasRemaining() ? offsetEntries.getInt(offsetEntries.limit() - Integer.BYTES) : 0,
                isTimed ? timeEntries.getLong(timeEntries.limit() - TimeIndex.ENTRY_BYTES) : TimeIndex.NO_TIMESTAMP,
                isTimed ? timeEntries.getInt(timeEntries.limit() - Integer.BYTES) : 0);
    }

    /** Reads an existing file. Returns empty if it is damaged, or has another format. */
    static Optional<IndexChecksum> read(Disk disk, Path path) throws IOException {
        // ChecksummedFile would list the directory for each segment.
        ByteBuffer bytes = ByteBuffer.allocate(
                new IndexChecksum(0, 0, 0, 0, 0, 0, 0, 0).toBytes().remaining());
        try (DiskFile file = disk.open(path)) {
            file.read(bytes, 0);
        } catch (CorruptLogException unreadable) {
            return Optional.empty();
        }
        ByteBuffer content = bytes.slice(bytes.capacity() - Integer.BYTES - CONTENT_BYTES, CONTENT_BYTES);
        var found = new IndexChecksum(
                content.getLong(),
                content.getInt(),
                content.getInt(),
                content.getInt(),
                content.getInt(),
                content.getInt(),
                content.getLong(),
                content.getInt());
        return found.timeBytes >= 0 && found.toBytes().equals(bytes.flip()) ? Optional.of(found) : Optional.empty();
    }

    /** Whether the covered entries of these indexes are those from which the checksum was computed. */
    boolean matches(OffsetIndex offsets, TimeIndex times, int transactionsCrc) {
        ByteBuffer timeEntries = times.toBytes();
        timeEntries.limit(Math.min(timeBytes, timeEntries.limit()));
        return equals(of(endOffset, minLogBytes, offsets.toBytesBelow(endOffset), timeEntries, transactionsCrc));
    }

    /** The content of the file. */
    ByteBuffer toBytes() {
        return ChecksummedFile.framed(
                MAGIC,
                VERSION,
                ByteBuffer.allocate(CONTENT_BYTES)
                        .putLong(endOffset)
                        .putInt(minLogBytes)
                        .putInt(timeBytes)
                        .putInt(crc)
                        .putInt(transactionsCrc)
                        .putInt(lastPosition)
                        .putLong(maxTimestamp)
                        .putInt(maxTimestampDelta)
                        .flip());
    }
}
