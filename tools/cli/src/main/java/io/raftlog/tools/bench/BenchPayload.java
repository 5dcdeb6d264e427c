package io.raftlog.tools.bench;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Generates the keys and values of a benchmark. Values are slices of one block of random bytes, so they are cheap to
 * create and incompressible. The same seed gives the same data.
 *
 * <p>Immutable.
 */
final class BenchPayload {
    private static final int BLOCK_BYTES = 1024 * 1024;
    /**
     * The distance between the start positions of consecutive values in the block of random bytes. It is odd, so every
     * start position is used before one repeats.
     */
    private static final int STEP_BYTES = 4099;

    private final byte[] block;
    private final int size;
    private final int keys;

    BenchPayload(long seed, int size, int keys) {
        this.block = new byte[BLOCK_BYTES + size];
        this.size = size;
        this.keys = keys;
        new Random(seed).nextBytes(block);
    }

    byte[] value(long index) {
        int from = (int) (index * STEP_BYTES % BLOCK_BYTES);
        byte[] value = new byte[size];
        System.arraycopy(block, from, value, 0, size);
        return value;
    }

    /** Returns a value whose first 16 bytes are {@code first} and {@code second}. */
    byte[] markedValue(long index, long first, long second) {
        byte[] value = value(index);
        ByteBuffer.wrap(value).putLong(first).putLong(second);
        return value;
    }

    byte @Nullable [] key(long index) {
        return keys == 0 ? null : ("key-" + index % keys).getBytes(StandardCharsets.US_ASCII);
    }
}
