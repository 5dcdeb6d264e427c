package io.raftlog.record;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * A growing byte array with a size limit: exceeding it throws {@link LimitExceededException}. Codecs may write directly
 * into {@link #array}, from {@link #size} on.
 *
 * <p>Confined to one thread.
 */
final class BoundedOutput extends OutputStream {
    private static final int MIN_CAPACITY = 512;
    private static final int LARGE_BYTES = 8 << 20;

    /** Thrown when the size limit would be exceeded. The input may otherwise be valid. */
    static final class LimitExceededException extends CorruptBatchException {
        private static final long serialVersionUID = 1L;

        LimitExceededException(String message) {
            super(message);
        }
    }

    private final int maxBytes;
    private byte[] array;
    private int size;
    private int discarded;

    /** @param expectedBytes the initial size; a guess that may be wrong, or even negative after an overflow */
    BoundedOutput(int expectedBytes, int maxBytes) {
        this.maxBytes = Math.max(maxBytes, 0);
        this.array = new byte[Math.min(Math.max(expectedBytes, MIN_CAPACITY), this.maxBytes)];
    }

    byte[] array() {
        return array;
    }

    int size() {
        return size;
    }

    /** Returns the number of bytes that can still be written before the limit is reached. */
    int room() {
        return maxBytes - discarded - size;
    }

    /**
     * Ensures capacity for {@code bytes} more bytes. A negative value comes from an integer overflow, and is treated as
     * exceeding the limit.
     */
    void reserve(int bytes) {
        if (bytes < 0 || bytes > room()) {
            throw limitExceeded();
        }
        if (bytes > array.length - size) {
            // A large array grows to twice its used size instead of twice its capacity. The two differ when a codec
            // uses the array as a sliding window and discards old bytes. Such a codec needs room for only one more
            // block, so doubling the capacity would waste memory.
            long doubled = Math.max(MIN_CAPACITY, 2L * (array.length < LARGE_BYTES ? array.length : size));
            array = Arrays.copyOf(array, (int) Math.min(maxBytes, Math.max(doubled, (long) size + bytes)));
        }
    }

    /** Increases the size by {@code bytes}, after the caller has written them directly into the array. */
    void advance(int bytes) {
        size += bytes;
    }

    /**
     * Removes the first {@code bytes}, so that the array serves as a sliding window. The removed bytes still count
     * towards the size limit.
     */
    void discard(int bytes) {
        if (bytes > 0) {
            System.arraycopy(array, bytes, array, 0, size - bytes);
        }
        size -= bytes;
        discarded += bytes;
    }

    void clear() {
        size = 0;
    }

    /** Reads some bytes from the stream and appends them. Returns false at the end of the stream. */
    boolean readFrom(InputStream in) throws IOException {
        if (room() == 0) {
            if (in.read() >= 0) {
                throw limitExceeded();
            }
            return false;
        }
        reserve(1);
        int read = in.read(array, size, Math.min(room(), array.length - size));
        size += Math.max(read, 0);
        return read >= 0;
    }

    LimitExceededException limitExceeded() {
        return new LimitExceededException("decompressed records would be more than the " + maxBytes + " bytes allowed");
    }

    @Override
    public void write(int b) {
        reserve(1);
        array[size++] = (byte) b;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        reserve(length);
        System.arraycopy(bytes, offset, array, size, length);
        size += length;
    }

    /** Writes a 32-bit integer in little-endian order. */
    void writeLittleEndian(int value) {
        reserve(4);
        for (int shift = 0; shift < 32; shift += 8) {
            array[size++] = (byte) (value >>> shift);
        }
    }

    /** Writes a 32-bit integer in big-endian order. */
    void writeBigEndian(int value) {
        writeLittleEndian(Integer.reverseBytes(value));
    }

    ByteBuffer toBuffer() {
        return ByteBuffer.wrap(array, 0, size).slice();
    }
}
