package io.raftlog.log;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The aborted transactions whose markers are in a segment, in the order of the markers.
 *
 * <p>Safe for a single writer and concurrent readers.
 */
final class TransactionIndex {
    static final int ENTRY_BYTES = Short.BYTES + 4 * Long.BYTES;

    private static final short VERSION = 0;
    private static final long HEAP_PER_ENTRY = 52;
    private static final AbortedTransaction[] NONE = {};

    // Readers must read count before the array, which guarantees that the array has at least count entries.
    private volatile AbortedTransaction[] aborted = NONE;
    private volatile int count;

    /** Parses an index file; empty if its markers do not ascend within the segment. */
    static Optional<TransactionIndex> parse(long baseOffset, ByteBuffer bytes, long nextOffset) {
        if (bytes.remaining() % ENTRY_BYTES != 0) {
            return Optional.empty();
        }
        TransactionIndex index = new TransactionIndex();
        for (long last = baseOffset - 1; bytes.hasRemaining(); ) {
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

    int size() {
        return count;
    }

    boolean isEmpty() {
        return count == 0;
    }

    void add(AbortedTransaction transaction) {
        int at = count;
        AbortedTransaction[] entries = aborted;
        if (at == entries.length) {
            entries = Arrays.copyOf(entries, Math.max(4, at + at / 2));
        }
        entries[at] = transaction;
        aborted = entries;
        count = at + 1;
    }

    /**
     * Passes each transaction that overlaps a range of offsets to {@code found}.
     *
     * @return true if later segments need not be searched
     */
    boolean overlapping(long from, long to, Consumer<AbortedTransaction> found) {
        int entries = count;
        AbortedTransaction[] all = aborted;
        for (int i = firstEndingAt(from, all, entries); i < entries; i++) {
            if (all[i].overlaps(from, to)) {
                found.accept(all[i]);
            }
            if (all[i].lastStableOffset() >= to) {
                return true;
            }
        }
        return false;
    }

    long heapBytes() {
        return HEAP_PER_ENTRY * count;
    }

    private static int firstEndingAt(long offset, AbortedTransaction[] all, int entries) {
        int low = 0;
        int high = entries;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (all[middle].lastOffset() < offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Removes the transactions whose markers are at or beyond an offset. */
    void truncateTo(long offset) {
        count = firstEndingAt(offset, aborted, count);
    }

    /** The content of the index file, without markers at or beyond an offset. */
    ByteBuffer toBytesBelow(long offset) {
        int entries = count;
        AbortedTransaction[] all = aborted;
        int kept = firstEndingAt(offset, all, entries);
        ByteBuffer bytes = ByteBuffer.allocate(kept * ENTRY_BYTES);
        for (int i = 0; i < kept; i++) {
            bytes.putShort(VERSION)
                    .putLong(all[i].producerId())
                    .putLong(all[i].firstOffset())
                    .putLong(all[i].lastOffset())
                    .putLong(all[i].lastStableOffset());
        }
        return bytes.flip();
    }
}
