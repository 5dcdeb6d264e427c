package io.raftlog.record;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Maps keys to partitions with murmur2, like Kafka's clients, so that a key has the same partition for every client.
 * Hashes the serialized key.
 */
public final class KeyPartitioner {
    private static final int SEED = 0x9747b28c;
    private static final int MULTIPLIER = 0x5bd1e995;

    /** The partition of {@code key} among {@code partitionCount}. Does not move the key's position. */
    public static int partitionFor(ByteBuffer key, int partitionCount) {
        if (partitionCount < 1) {
            throw new IllegalArgumentException("partition count " + partitionCount + " is not positive");
        }
        return (murmur2(key) & Integer.MAX_VALUE) % partitionCount;
    }

    public static int partitionFor(byte[] key, int partitionCount) {
        return partitionFor(ByteBuffer.wrap(key), partitionCount);
    }

    /** Hashes the bytes from position to limit. Does not change the buffer. */
    public static int murmur2(ByteBuffer key) {
        ByteBuffer bytes = key.slice().order(ByteOrder.LITTLE_ENDIAN);
        int length = bytes.limit();
        int words = length & ~3;
        int hash = SEED ^ length;
        for (int i = 0; i < words; i += 4) {
            int word = bytes.getInt(i) * MULTIPLIER;
            hash = (hash * MULTIPLIER) ^ ((word ^ (word >>> 24)) * MULTIPLIER);
        }
        if (words < length) {
            for (int i = words; i < length; i++) {
                hash ^= (bytes.get(i) & 0xFF) << (8 * (i - words));
            }
            hash *= MULTIPLIER;
        }
        hash = (hash ^ (hash >>> 13)) * MULTIPLIER;
        return hash ^ (hash >>> 15);
    }

    private KeyPartitioner() {}
}
