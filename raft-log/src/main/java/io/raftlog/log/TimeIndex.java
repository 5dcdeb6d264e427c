package io.raftlog.log;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The sparse time index of a segment. An entry has the largest timestamp seen so far and the last offset of the batch
 * with that timestamp. Timestamps and offsets both ascend.
 *
 * <p>Safe for a single writer and concurrent readers. A lookup that races with a truncation may return an offset that
 * is too high, in which case {@link PartitionLog} retries the read.
 */
final class TimeIndex {
    static final long NO_TIMESTAMP = -1;

    static final int ENTRY_BYTES = 12;

    /** @param offset last offset of the batch with the timestamp */
    record Entry(long timestamp, long offset) {}

    private final long baseOffset;

    // Readers must read count before the arrays, which guarantees that the arrays have at least count entries.
    private volatile long[] timestamps;
    private volatile int[] relativeOffsets;
    private volatile int count;

    TimeIndex(long baseOffset) {
        this(baseOffset, new long[0], new int[0]);
    }

    private TimeIndex(long baseOffset, long[] timestamps, int[] relativeOffsets) {
        this.baseOffset = baseOffset;
        this.timestamps = timestamps;
        this.relativeOffsets = relativeOffsets;
        this.count = timestamps.length;
    }

    /**
     * Parses an index file; empty if its entries are not in ascending order, or if an entry's offset is
     * {@code nextOffset} or higher.
     */
    static Optional<TimeIndex> parse(long baseOffset, ByteBuffer bytes, long nextOffset) {
        if (bytes.remaining() % ENTRY_BYTES != 0) {
            return Optional.empty();
        }
        int entries = bytes.remaining() / ENTRY_BYTES;
        long[] timestamps = new long[entries];
        int[] relativeOffsets = new int[entries];
        long timestamp = NO_TIMESTAMP;
        int offset = -1;
        for (int i = 0; i < entries; i++) {
            timestamps[i] = bytes.getLong();
            relativeOffsets[i] = bytes.getInt();
            if (timestamps[i] <= timestamp
                    || relativeOffsets[i] <= offset
                    || relativeOffsets[i] >= nextOffset - baseOffset) {
                return Optional.empty();
            }
            timestamp = timestamps[i];
            offset = relativeOffsets[i];
        }
        return Optional.of(new TimeIndex(baseOffset, timestamps, relativeOffsets));
    }

    /** Adds an entry if the timestamp is larger than the last one. */
    void addIfLater(long timestamp, long offset) {
        if (timestamp <= lastTimestamp()) {
            return;
        }
        int at = count;
        if (at == timestamps.length) {
            int capacity = Math.max(8, at + at / 2);
            timestamps = Arrays.copyOf(timestamps, capacity);
            relativeOffsets = Arrays.copyOf(relativeOffsets, capacity);
        }
        timestamps[at] = timestamp;
        relativeOffsets[at] = Math.toIntExact(offset - baseOffset);
        count = at + 1;
    }

    /** The timestamp of the last entry; {@link #NO_TIMESTAMP} if there is no entry. */
    long lastTimestamp() {
        int entries = count;
        return entries == 0 ? NO_TIMESTAMP : timestamps[entries - 1];
    }

    /** Offset of the entry with {@link #lastTimestamp}; the base offset if there is none. */
    long lastOffset() {
        int entries = count;
        return entries == 0 ? baseOffset : baseOffset + relativeOffsets[entries - 1];
    }

    /** The last entry older than this timestamp: all records up to its offset are older. */
    Optional<Entry> lastOlderThan(long timestamp) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (timestamps[middle] < timestamp) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == 0
                ? Optional.empty()
                : Optional.of(new Entry(timestamps[low - 1], baseOffset + relativeOffsets[low - 1]));
    }

    /** Removes the entries at or beyond an offset. */
    void truncateTo(long offset) {
        int kept = count;
        while (kept > 0 && baseOffset + relativeOffsets[kept - 1] >= offset) {
            kept--;
        }
        count = kept;
    }

    /** The content of the index file. */
    ByteBuffer toBytes() {
        return toBytes(count);
    }

    /**
     * Like {@link #toBytes}, but only for batches that end at or below an offset. Any thread may call this method,
     * provided that the log is never truncated below that offset.
     */
    ByteBuffer toBytesBelow(long offset) {
        int entries = count;
        while (entries > 0 && baseOffset + relativeOffsets[entries - 1] >= offset) {
            entries--;
        }
        return toBytes(entries);
    }

    private ByteBuffer toBytes(int entries) {
        ByteBuffer bytes = ByteBuffer.allocate(entries * ENTRY_BYTES);
        for (int i = 0; i < entries; i++) {
            bytes.putLong(timestamps[i]).putInt(relativeOffsets[i]);
        }
        return bytes.flip();
    }

    /**
     * Returns a copy that keeps the last entry and, for each entry of {@code offsets}, the latest time entry at or
     * before it. A truncation needs those time entries, because it recomputes the largest timestamp only from the
     * batches after the last offset index entry.
     */
    TimeIndex downsampled(OffsetIndex offsets) {
        int[] kept = IntStream.range(0, count)
                .filter(i -> i + 1 == count
                        || offsets.hasEntryIn(baseOffset + relativeOffsets[i], baseOffset + relativeOffsets[i + 1]))
                .toArray();
        return new TimeIndex(
                baseOffset,
                Arrays.stream(kept).mapToLong(i -> timestamps[i]).toArray(),
                Arrays.stream(kept).map(i -> relativeOffsets[i]).toArray());
    }

    long heapBytes() {
        return (long) (Long.BYTES + Integer.BYTES) * timestamps.length;
    }
}
