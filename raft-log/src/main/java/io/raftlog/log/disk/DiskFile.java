package io.raftlog.log.disk;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.List;

/**
 * An open file with positional reads and writes.
 *
 * <p>Thread-safe. An interrupt of the calling thread neither aborts the operation nor closes the file.
 */
public interface DiskFile extends ReadableFile, Closeable {
    int COPY_BUFFER_BYTES = 64 * 1024;

    long size() throws IOException;

    /**
     * Writes the buffers one after the other from {@code position} on. Their positions and limits are left unchanged.
     */
    void write(List<ByteBuffer> buffers, long position) throws IOException;

    /** Enables zero copy for {@link #transferTo}. Must be called before the file is renamed or deleted. Idempotent. */
    default void prepareTransfer() throws IOException {}

    /**
     * Sends a range of bytes. The range must lie within the file.
     *
     * @param target a non-blocking channel
     * @return the number of bytes sent
     */
    default long transferTo(WritableByteChannel target, long position, long count) throws IOException {
        ByteBuffer copy = ByteBuffer.allocate((int) Math.min(count, COPY_BUFFER_BYTES));
        if (read(copy, position) < copy.capacity()) {
            throw new EOFException("the file ends before byte " + (position + copy.capacity()));
        }
        return target.write(copy.flip());
    }

    /**
     * Returns once all written bytes and the file's length are durable. After a failure, the on-disk state is unknown.
     */
    void force() throws IOException;

    /** Shortens the file. Durable with the next {@link #force}. */
    void truncate(long size) throws IOException;
}
