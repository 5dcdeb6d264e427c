package io.raftlog.log;

import io.raftlog.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * The aborted transactions whose markers are in a segment, in the order of the markers.
 *
 * <p>In the heap an entry is four varints, which usually take 4 to 10 bytes together. Entries are grouped into blocks.
 * Except in the first entry of a block, the marker offset and the producer id are stored as deltas from the previous
 * entry. The file has Kafka's layout, and is read and written in chunks.
 *
 * <p>Safe for a single writer and concurrent readers.
 */
final class TransactionIndex {
    static final int ENTRY_BYTES = Short.BYTES + 4 * Long.BYTES;

    private static final short VERSION = 0;
    private static final int BLOCK_ENTRIES = 64;
    private static final int CHUNK_BYTES = 2_048 * ENTRY_BYTES;
    private static final int MAX_PACKED_BYTES = 4 * 10;
    private static final Entries NONE = new Entries(new byte[0], 0, new int[0], 0, 0, 0);

    private volatile Entries entries = NONE;

    /**
     * Reads an index file. Returns empty if the file is malformed, for example if its marker offsets do not ascend or
     * lie outside the segment.
     */
    static Optional<TransactionIndex> read(DiskFile file, long baseOffset, long nextOffset) throws IOException {
        long size = file.size();
        if (size % ENTRY_BYTES != 0) {
            return Optional.empty();
        }
        TransactionIndex index = new TransactionIndex();
        ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(size, CHUNK_BYTES));
        for (long position = 0, last = baseOffset - 1; position < size; position += ENTRY_BYTES) {
            if (position % CHUNK_BYTES == 0) {
                file.read(bytes.clear(), position);
                bytes.flip();
            }
            if (bytes.remaining() < ENTRY_BYTES) {
                return Optional.empty();
            }
            short version = bytes.getShort();
            long producerId = bytes.getLong();
            long firstOffset = bytes.getLong();
            long lastOffset = bytes.getLong();
            long lastStableOffset = bytes.getLong();
            if (version != VERSION
                    || producerId < 0
                    || firstOffset < 0
                    || firstOffset > lastOffset
                    || lastOffset <= last
                    || lastOffset >= nextOffset) {
                return Optional.empty();
            }
            index.add(new AbortedTransaction(producerId, firstOffset, lastOffset, lastStableOffset));
            last = lastOffset;
        }
        return Optional.of(index);
    }

    /** Writes to an empty file all entries whose markers are below {@code offset}. */
    void writeBelow(long offset, DiskFile file) throws IOException {
        Entries all = entries;
        ByteBuffer bytes = ByteBuffer.allocate((int) Math.min((long) all.count * ENTRY_BYTES, CHUNK_BYTES));
        long position = 0;
        for (Cursor entry = new Cursor(all, 0); entry.nextBelow(offset); ) {
            if (!bytes.hasRemaining()) {
                file.write(List.of(bytes.flip()), position);
                position += CHUNK_BYTES;
                bytes.clear();
            }
            bytes.putShort(VERSION)
                    .putLong(entry.producerId)
                    .putLong(entry.firstOffset)
                    .putLong(entry.lastOffset)
                    .putLong(entry.lastStableOffset);
        }
        file.write(List.of(bytes.flip()), position);
    }

    /**
     * Compares this index with {@code other}, below {@code offset}. Returns the file position of the first entry that
     * differs, or -1 if none does.
     */
    long mismatchBelow(long offset, TransactionIndex other) {
        Cursor ours = new Cursor(entries, 0);
        Cursor theirs = new Cursor(other.entries, 0);
        for (long position = 0; ; position += ENTRY_BYTES) {
            boolean found = ours.nextBelow(offset);
            if (found != theirs.nextBelow(offset)
                    || (found && !ours.transaction().equals(theirs.transaction()))) {
                return position;
            }
            if (!found) {
                return -1;
            }
        }
    }

    boolean isEmpty() {
        return entries.count == 0;
    }

    void add(AbortedTransaction transaction) {
        entries = entries.with(transaction);
    }

    /**
     * Passes each transaction that overlaps a range of offsets to {@code found}.
     *
     * @return true if later segments need not be searched
     */
    boolean overlapping(long from, long to, Consumer<AbortedTransaction> found) {
        for (Cursor entry = entries.before(from); entry.next(); ) {
            if (entry.lastOffset >= from) {
                if (entry.firstOffset < to) {
                    found.accept(entry.transaction());
                }
                if (entry.lastStableOffset >= to) {
                    return true;
                }
            }
        }
        return false;
    }

    /** The offsets of the markers at or after {@code offset}. */
    LongStream markersFrom(long offset) {
        Cursor entry = entries.before(offset);
        return LongStream.generate(() -> entry.next() ? entry.lastOffset : -1)
                .takeWhile(marker -> marker >= 0)
                .filter(marker -> marker >= offset);
    }

    long heapBytes() {
        Entries all = entries;
        return all.bytes.length + (long) Integer.BYTES * all.blocks.length;
    }

    /** Removes the transactions whose markers are at or beyond an offset. */
    void truncateTo(long offset) {
        Entries all = entries;
        if (all.count > 0 && all.lastOffset >= offset) {
            // Copy the remaining entries instead of truncating in place, because readers may still use the old arrays.
            Entries kept = NONE;
            for (Cursor entry = new Cursor(all, 0); entry.nextBelow(offset); ) {
                kept = kept.with(entry.transaction());
            }
            entries = kept;
        }
    }

    /**
     * A snapshot of the entries. A later snapshot may share the arrays, but writes only beyond the part that this
     * snapshot uses.
     */
    private static final class Entries {
        private final byte[] bytes;
        private final int length;
        /** The position of each block in {@link #bytes}. */
        private final int[] blocks;

        private final int count;
        // The last entry's marker offset and producer id.
        private final long lastOffset;
        private final long producerId;

        Entries(byte[] bytes, int length, int[] blocks, int count, long lastOffset, long producerId) {
            this.bytes = bytes;
            this.length = length;
            this.blocks = blocks;
            this.count = count;
            this.lastOffset = lastOffset;
            this.producerId = producerId;
        }

        Entries with(AbortedTransaction added) {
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
            return new Entries(target, end, starts, count + 1, added.lastOffset(), added.producerId());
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
    }

    /** Decodes the entries one by one, starting at the beginning of a block. */
    private static final class Cursor {
        private final Entries entries;
        private int index;
        private int position;
        private long producerId;
        private long firstOffset;
        private long lastOffset;
        private long lastStableOffset;

        Cursor(Entries entries, int block) {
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
