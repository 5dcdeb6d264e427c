package io.raftlog.log;

import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The file that stores the base offset of a log's first segment. Recovery needs it to detect the loss of the first
 * segment, which leaves no gap between the remaining segments.
 *
 * <p>The file is written before segments are deleted. So after a crash the log may begin before the offset in this
 * file, but never after it. A log without this file gets one when it is opened.
 *
 * <p>A deletion of segments also writes a copy of the file. The checkpoint may be older than that deletion, so nothing else
 * could tell it from a loss.
 *
 * <p>Not thread-safe: callers must serialize writes.
 */
final class FirstSegment {
    static final String NAME = "first.segment";
    /** The ASCII bytes {@code RLFS}, for "raftlog first segment". */
    private static final int MAGIC = 0x524C4653;

    private static final int VERSION = 1;

    private final ChecksummedFile file;
    private final ChecksummedFile copy;

    FirstSegment(Disk disk, Path directory) {
        this.file = new ChecksummedFile(disk, directory.resolve(NAME), MAGIC, VERSION);
        this.copy = new ChecksummedFile(disk, directory.resolve(NAME + ".copy"), MAGIC, VERSION);
    }

    /** Stores the base offset. When this returns, the file and all earlier changes to the directory are durable. */
    void write(long baseOffset) throws IOException {
        file.write(encode(baseOffset));
    }

    /** Like {@link #write}, before the segments below the offset are deleted. */
    void advanceTo(long baseOffset) throws IOException {
        write(baseOffset);
        copy.write(encode(baseOffset));
    }

    private static ByteBuffer encode(long baseOffset) {
        return ByteBuffer.allocate(Long.BYTES).putLong(baseOffset).flip();
    }

    /**
     * Returns the stored base offset; empty if both files are missing or damaged. Without that offset, the log
     * must reach back to the start offset of its checkpoint.
     */
    Optional<Long> read() throws IOException {
        return Stream.concat(read(file).stream(), read(copy).stream()).max(Comparator.naturalOrder());
    }

    private static Optional<Long> read(ChecksummedFile from) throws IOException {
        try {
            return from.read()
                    .filter(content -> content.remaining() == Long.BYTES)
                    .map(ByteBuffer::getLong);
        } catch (CorruptLogException e) {
            return Optional.empty();
        }
    }
}
