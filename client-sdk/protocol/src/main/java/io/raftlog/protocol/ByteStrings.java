package io.raftlog.protocol;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Converts between protobuf's byte strings and the values in them. */
public final class ByteStrings {
    private static final int UUID_BYTES = 2 * Long.BYTES;

    private ByteStrings() {}

    public static ByteString of(UUID id) {
        return ByteString.copyFrom(ByteBuffer.allocate(UUID_BYTES)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .flip());
    }

    /** @throws IllegalArgumentException if {@code bytes} is not 16 bytes long */
    public static UUID uuid(ByteString bytes) {
        if (bytes.size() != UUID_BYTES) {
            throw new IllegalArgumentException("an id of " + bytes.size() + " bytes, not " + UUID_BYTES);
        }
        ByteBuffer id = bytes.asReadOnlyByteBuffer();
        return new UUID(id.getLong(), id.getLong());
    }

    /**
     * Returns an array-backed buffer with the same content, without copying if possible. Computing a CRC is several
     * times faster on an array. The caller must not modify the buffer.
     */
    public static ByteBuffer arrayBacked(ByteString bytes) {
        var array = new SharedArray();
        try {
            UnsafeByteOperations.unsafeWriteTo(bytes, array);
        } catch (IOException e) {
            throw new AssertionError("an in-memory write failed", e);
        }
        ByteBuffer shared = array.buffer;
        return shared != null && shared.remaining() == bytes.size() ? shared : ByteBuffer.wrap(bytes.toByteArray());
    }

    /**
     * Captures the array behind a byte string. If the string consists of several pieces, only the last piece is
     * captured.
     */
    private static final class SharedArray extends ByteOutput {
        private @Nullable ByteBuffer buffer;

        @Override
        public void writeLazy(byte[] value, int offset, int length) {
            buffer = ByteBuffer.wrap(value, offset, length).slice();
        }

        @Override
        public void writeLazy(ByteBuffer value) {
            buffer = null;
        }

        @Override
        public void write(byte value) {
            buffer = null;
        }

        @Override
        public void write(byte[] value, int offset, int length) {
            buffer = null;
        }

        @Override
        public void write(ByteBuffer value) {
            buffer = null;
        }
    }
}
