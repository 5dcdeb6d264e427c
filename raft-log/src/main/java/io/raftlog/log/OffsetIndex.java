package io.raftlog.log;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * The sparse offset index of a segment. An entry has the last offset of a batch and the position of its first byte. The
 * segment's first batch has no entry.
 *
 * <p>Safe for a single writer and concurrent readers. A lookup that races with a truncation may return a stale
 * position, in which case {@link PartitionLog} retries the read.
 */
final class OffsetIndex {
    private static final int ENTRY_BYTES = 8;

    /** The index of the largest segment, with an entry for each 4 KiB. */
    private static final int MAX_HINT_BYTES = 4 << 20;

    private final long baseOffset;

    // Each entry is two ints: a batch's last offset relative to baseOffset, and the batch's file position. Readers must
    // read count before table, which guarantees that the table has at least count entries.
    private volatile int[] table;
    private volatile int count;

    OffsetIndex(long baseOffset) {
        this(baseOffset, new int[0]);
    }

    private OffsetIndex(long baseOffset, int[] table) {
        this.baseOffset = baseOffset;
        this.table = table;
        this.count = table.length / 2;
    }

    /** Parses an index file; empty if its entries do not ascend or point beyond the log file. */
    static Optional<OffsetIndex> parse(long baseOffset, ByteBuffer bytes, long logBytes) {
        if (bytes.remaining() % ENTRY_BYTES != 0) {
            return Optional.empty();
        }
        int[] table = new int[bytes.remaining() / Integer.BYTES];
        bytes.asIntBuffer().get(table);
        int offset = 0;
        int position = 0;
        for (int i = 0; i < table.length; i += 2) {
            if (table[i] <= offset || table[i + 1] <= position || table[i + 1] >= logBytes) {
                return Optional.empty();
            }
            offset = table[i];
            position = table[i + 1];
        }
        return Optional.of(new OffsetIndex(baseOffset, table));
    }

    /** Reads a segment's index file as a hint, whatever the size of its log file. Empty if that fails. */
    static Optional<OffsetIndex> readHint(Disk disk, SegmentFiles files) {
        try (DiskFile file = disk.open(files.offsetIndex())) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(MAX_HINT_BYTES, file.size()));
            file.read(bytes, 0);
            return parse(files.baseOffset(), bytes.flip(), Integer.MAX_VALUE);
        } catch (IOException onlyAHint) {
            return Optional.empty();
        }
    }

    void add(long lastOffset, int position) {
        int at = count * 2;
        int[] entries = table;
        if (at == entries.length) {
            entries = Arrays.copyOf(entries, Math.max(16, entries.length + entries.length / 2 & ~1));
        }
        entries[at] = Math.toIntExact(lastOffset - baseOffset);
        entries[at + 1] = position;
        table = entries;
        count = at / 2 + 1;
    }

    /** The position of the batch that contains {@code offset}, or of a batch shortly before it. */
    int floorPosition(long offset) {
        int low = 0;
        int high = count;
        int[] entries = table;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (baseOffset + entries[2 * middle] <= offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == 0 ? 0 : entries[2 * low - 1];
    }

    /** Whether there is an entry for a batch with this last offset and position. */
    boolean contains(long lastOffset, int position) {
        return floorPosition(lastOffset) == position && floorPosition(lastOffset - 1) < position;
    }

    /** Returns the position of the last indexed batch that begins before {@code position}, or 0 if there is none. */
    int lastPositionBefore(int position) {
        int low = 0;
        int high = count;
        int[] entries = table;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (entries[2 * middle + 1] < position) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == 0 ? 0 : entries[2 * low - 1];
    }

    /** Returns the position of the last indexed batch, or 0 if the index is empty. */
    int lastPosition() {
        int entries = count;
        return entries == 0 ? 0 : table[2 * entries - 1];
    }

    /** Drops the entries of batches at or beyond a position. */
    void truncateTo(int position) {
        int kept = count;
        while (kept > 0 && table[2 * kept - 1] >= position) {
            kept--;
        }
        count = kept;
    }

    /** Returns a copy whose entries are at least this many bytes apart, except that the last entry is always kept. */
    OffsetIndex downsampled(long intervalBytes) {
        int[] entries = table;
        int[] kept = new int[2 * count];
        int length = 0;
        for (int i = 0; i < kept.length; i += 2) {
            int previous = length == 0 ? 0 : kept[length - 1];
            if (entries[i + 1] - previous >= intervalBytes || i + 2 == kept.length) {
                kept[length++] = entries[i];
                kept[length++] = entries[i + 1];
            }
        }
        return new OffsetIndex(baseOffset, Arrays.copyOf(kept, length));
    }

    /**
     * Whether the last offset of any indexed batch lies between {@code from} (inclusive) and {@code to} (exclusive).
     */
    boolean hasEntryIn(long from, long to) {
        return floorPosition(to - 1) != floorPosition(from - 1);
    }

    long heapBytes() {
        return (long) Integer.BYTES * table.length;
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
        int low = 0;
        int high = count;
        int[] entries = table;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (baseOffset + entries[2 * middle] < offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return toBytes(low);
    }

    private ByteBuffer toBytes(int entries) {
        ByteBuffer bytes = ByteBuffer.allocate(entries * ENTRY_BYTES);
        bytes.asIntBuffer().put(table, 0, 2 * entries);
        return bytes;
    }
}
