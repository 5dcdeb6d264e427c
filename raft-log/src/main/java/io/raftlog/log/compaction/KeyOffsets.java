package io.raftlog.log.compaction;

import java.nio.ByteBuffer;
import java.security.DigestException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;

/**
 * A fixed-size hash table that maps each key to its latest offset. It stores 128 bits of a key's SHA-256 instead of the
 * key. The chance that any two of a billion keys collide is about one in 10²¹, and no way is known to construct a
 * collision.
 *
 * <p>Used by one thread at a time.
 */
public final class KeyOffsets {
    public static final int BYTES_PER_SLOT = 3 * Long.BYTES;

    private static final int HASH_BYTES = 32;

    /** Maximum load factor: above it, finding a free slot takes too long. */
    private static final double MAX_LOAD_FACTOR = 0.8;

    /** The first 128 bits of a key's SHA-256. */
    record Hash(long high, long low) {}

    // Three longs for each slot: two halves of the hash, and offset + 1. The third long is 0 if the slot is free.
    private final long[] table;
    private final int slots;
    private final int capacity;
    private final MessageDigest digest;
    private final ByteBuffer hash = ByteBuffer.allocate(HASH_BYTES);
    private byte[] keyBytes = new byte[256];
    private int size;

    /** @param bytes size of the table, which is allocated at once */
    KeyOffsets(int bytes) {
        slots = Math.max(2, bytes / BYTES_PER_SLOT);
        capacity = Math.max(1, (int) (MAX_LOAD_FACTOR * slots));
        table = new long[3 * slots];
        try {
            digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every Java platform has SHA-256", e);
        }
    }

    /** Maximum number of keys. */
    int capacity() {
        return capacity;
    }

    int sizeBytes() {
        return slots * BYTES_PER_SLOT;
    }

    int size() {
        return size;
    }

    void clear() {
        Arrays.fill(table, 0);
        size = 0;
    }

    /**
     * Records an offset of a key, unless a later one is known. Returns false, without storing anything, if the key is new and the table is
     * full.
     */
    boolean put(Hash key, long offset) {
        int at = slotOf(key);
        if (table[at + 2] == 0) {
            if (size == capacity) {
                return false;
            }
            table[at] = key.high();
            table[at + 1] = key.low();
            size++;
        }
        table[at + 2] = Math.max(table[at + 2], offset + 1);
        return true;
    }

    /** The latest offset stored for a key; -1 if there is none. */
    long newest(Hash key) {
        return table[slotOf(key) + 2] - 1;
    }

    /** Returns the table index of the key's slot, or of the free slot where the key would be inserted. */
    private int slotOf(Hash key) {
        int slot = (int) (((key.high() >>> 33) * slots) >>> 31);
        while (table[3 * slot + 2] != 0 && (table[3 * slot] != key.high() || table[3 * slot + 1] != key.low())) {
            slot = slot + 1 == slots ? 0 : slot + 1;
        }
        return 3 * slot;
    }

    Hash hashOf(ByteBuffer key) {
        int length = key.remaining();
        if (length > keyBytes.length) {
            keyBytes = new byte[Math.max(length, 2 * keyBytes.length)];
        }
        key.get(key.position(), keyBytes, 0, length);
        digest.update(keyBytes, 0, length);
        try {
            digest.digest(hash.array(), 0, HASH_BYTES);
        } catch (DigestException e) {
            throw new AssertionError("a hash fits into " + HASH_BYTES + " bytes", e);
        }
        return new Hash(hash.getLong(0), hash.getLong(Long.BYTES));
    }
}
