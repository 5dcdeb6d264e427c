package io.raftlog.log;

import java.util.Arrays;

/**
 * A list of aborted transactions in the heap, in the order of their markers. An entry is four varints, which usually take 4 to
 * 10 bytes together. Except in the first entry of a block, the marker offset and the producer id are deltas from the previous entry.
 *
 * <p>Immutable for its readers. {@link #with} may share the arrays, but writes only beyond the part that this list uses. So
 * it may be called only once on each list but {@link #NONE}.
 */
final class PackedTransactions {
    static final PackedTransactions NONE = new PackedTransactions(new byte[0], 0, new int[0], 0, 0, 0);

    private static final int BLOCK_ENTRIES = 64;
    private static final int MAX_PACKED_BYTES = 4 * 10;

    private final byte[] bytes;
    private final int length;
    /** The position of each block in {@link #bytes}. */
    private final int[] blocks;

    private final int count;
    // The last entry's marker offset and producer id.
    private final long lastOffset;
    private final long producerId;

    private PackedTransactions(byte[] bytes, int length, int[] blocks, int count, long lastOffset, long producerId) {
        this.bytes = bytes;
        this.length = length;
        this.blocks = blocks;
        this.count = count;
        this.lastOffset = lastOffset;
        this.producerId = producerId;
    }

    PackedTransactions with(AbortedTransaction added) {
        byte[] target = bytes.length - length < MAX_PACKED_BYTES
                ? Arrays.copyOf(bytes, length + length / 8 + MAX_PACKED_BYTES)
                : bytes;
        int block = count / BLOCK_ENTRIES;
        int[] starts = block == blocks.length ? Arrays.copyOf(blocks, block + block / 8 + 1) : blocks;
        boolean first = count % BLOCK_ENTRIES == 0;
        if (first) {
            starts[block] = length;
        }
        int end = write(target, length, added.lastOffset() - (first ? 0 : lastOffset));
        end = write(target, end, added.producerId() - (first ? 0 : producerId));
        end = write(target, end, added.lastOffset() - added.firstOffset());
        end = write(target, end, added.lastOffset() - added.lastStableOffset());
        return new PackedTransactions(target, end, starts, count + 1, added.lastOffset(), added.producerId());
    }

    /** Writes a zig-zag varint, and returns the position after it. */
    private static int write(byte[] target, int position, long value) {
        long raw = (value << 1) ^ (value >> 63);
        int at = position;
        for (; (raw & ~0x7FL) != 0; raw >>>= 7) {
            target[at++] = (byte) (raw | 0x80);
        }
        target[at] = (byte) raw;
        return at + 1;
    }

    /**
     * Returns a cursor at the start of the last block whose first marker is below {@code offset}. If there is no
     * such block, the cursor starts at the first block.
     */
    Cursor before(long offset) {
        int low = 0;
        int high = (count - 1) / BLOCK_ENTRIES;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (new Cursor(this, middle).nextBelow(offset)) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return new Cursor(this, low);
    }

    int count() {
        return count;
    }

    long heapBytes() {
        return bytes.length + (long) Integer.BYTES * blocks.length;
    }

    /** Returns a copy without the first {@code skipped} entries, and without those whose marker is at or beyond {@code offset}. */
    PackedTransactions slice(int skipped, long offset) {
        if (skipped == 0 && lastOffset < offset) {
            return this;
        }
        PackedTransactions kept = NONE;
        for (Cursor entry = new Cursor(this, 0); entry.nextBelow(offset); ) {
            kept = entry.index > skipped ? kept.with(entry.transaction()) : kept;
        }
        return kept;
    }

    /** Decodes the entries one by one, starting at the beginning of a block. */
    static final class Cursor {
        private final PackedTransactions entries;
        private int index;
        private int position;
        private long producerId;
        private long firstOffset;
        private long lastOffset;
        private long lastStableOffset;

        private Cursor(PackedTransactions entries, int block) {
            this.entries = entries;
            this.index = block * BLOCK_ENTRIES;
            this.position = block == 0 ? 0 : entries.blocks[block];
        }

        boolean next() {
            if (index == entries.count) {
                return false;
            }
            boolean first = index++ % BLOCK_ENTRIES == 0;
            lastOffset = read() + (first ? 0 : lastOffset);
            producerId = read() + (first ? 0 : producerId);
            firstOffset = lastOffset - read();
            lastStableOffset = lastOffset - read();
            return true;
        }

        boolean nextBelow(long offset) {
            return next() && lastOffset < offset;
        }

        AbortedTransaction transaction() {
            return new AbortedTransaction(producerId, firstOffset, lastOffset, lastStableOffset);
        }

        private long read() {
            long raw = 0;
            for (int shift = 0; ; shift += 7) {
                byte next = entries.bytes[position++];
                raw |= (next & 0x7FL) << shift;
                if (next >= 0) {
                    return (raw >>> 1) ^ -(raw & 1);
                }
            }
        }
    }
}
