package io.raftlog.log;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;

/**
 * Whole record batches, usually backed by a segment file. The bytes never change, and stay readable until this object
 * is closed, even if the file is deleted or replaced.
 *
 * <p>The first access checks all batches against their CRCs, and throws {@link io.raftlog.log.disk.CorruptLogException} if one is damaged.
 *
 * <p>Thread-safe.
 */
public interface StoredBatches extends Closeable {
    StoredBatches NONE = inMemory(ByteBuffer.allocate(0));

    /** Wraps a buffer, whose content the caller must not modify afterwards. */
    static StoredBatches inMemory(ByteBuffer bytes) {
        return new BatchesInMemory(bytes.asReadOnlyBuffer());
    }

    int sizeInBytes();

    /** Whether the bytes take heap until this object is closed. */
    default boolean isInMemory() {
        return false;
    }

    /** Returns all bytes. Batches in a file are copied into a new buffer. */
    ByteBuffer read() throws IOException;

    /** Copies {@code target.remaining()} bytes, from position {@code from} on, into {@code target}. */
    void read(ByteBuffer target, int from) throws IOException;

    /** Checks the bytes and thereby loads them into the page cache, so that {@link #transferTo} does not wait for the disk. */
    void prefetch() throws IOException;

    /**
     * Whether an empty batch may follow another one; false only if none does. Checks the batches, as {@link #prefetch} does.
     */
    boolean mayHaveAdjacentGaps() throws IOException;

    /**
     * Sends the bytes from position {@code from} on, with zero copy where possible.
     *
     * @param target a non-blocking channel
     * @return the number of bytes sent
     */
    long transferTo(WritableByteChannel target, long from) throws IOException;
}
