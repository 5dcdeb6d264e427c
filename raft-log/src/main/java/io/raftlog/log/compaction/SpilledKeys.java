package io.raftlog.log.compaction;

import io.raftlog.log.PartitionLog;
import io.raftlog.log.disk.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the superseded records of a log whose uncompacted keys do not fit into the {@link KeyOffsets}. The cost is linear in the number of
 * records. It is a Grace hash join (Kitsuregawa et al., 1983) of all records with the uncompacted ones:
 *
 * <ol>
 *   <li>{@link #add} partitions the key hashes and offsets by hash, so that the uncompacted keys of each partition fit into the table.
 *   <li>{@link #join} loads one partition after the other, and spills the offsets that are not the newest of their key. It groups them by
 *       window, which is a range of offsets with a bounded number of records.
 *   <li>{@link #contains} loads one window after the other.
 * </ol>
 *
 * <p>Its buffers take about an eighth of the table's heap.
 *
 * <p>Used by one thread at a time.
 */
final class SpilledKeys implements CompactionRule.Superseded, Closeable {
    /** The disk space for a record: its hash and offset, the offset again if it is superseded, and the headers of the blocks. */
    static final int DISK_BYTES_PER_RECORD = 36;

    private static final int TABLE_BYTES_PER_BUFFER_BYTE = 8;

    /** Even the smallest table gets this many buckets. */
    private static final int MIN_BUCKETS = 256;

    /** Partitions are planned for this share of the table, because their sizes vary. */
    private static final double PLANNED_LOAD = 0.9;

    private final PartitionLog log;
    private final KeyOffsets keys;
    private final SegmentCleaning.Throttle throttle;
    private final long firstDirtyOffset;
    private final int bufferBytes;
    private final int windowRecords;
    private final long maxRecords;
    private final SpillFile hashes;
    private final List<Long> windowStarts = new ArrayList<>();
    private long records;

    private @Nullable SpillFile superseded;
    private int loadedWindow = -1;
    private long[] loadedOffsets = {};
    private int loadedCount;

    /**
     * @param keys keeps its content until {@link #join}
     * @param endOffset an upper bound of the offsets that will be added, exclusive
     * @param diskBytes limits the number of records
     */
    SpilledKeys(
            PartitionLog log,
            KeyOffsets keys,
            long firstDirtyOffset,
            long endOffset,
            long diskBytes,
            SegmentCleaning.Throttle throttle)
            throws IOException {
        this.log = log;
        this.keys = keys;
        this.throttle = throttle;
        this.firstDirtyOffset = firstDirtyOffset;
        this.bufferBytes = keys.sizeBytes() / TABLE_BYTES_PER_BUFFER_BYTE;
        this.windowRecords = Math.max(1, bufferBytes / Long.BYTES);
        int maxBuckets = Math.max(MIN_BUCKETS, bufferBytes / SpillFile.MIN_BLOCK_BYTES);
        this.maxRecords = Math.min(diskBytes / DISK_BYTES_PER_RECORD, (long) maxBuckets * windowRecords);
        long dirtyRecords = Math.min(endOffset - firstDirtyOffset, maxRecords);
        this.hashes = create("keys", 1 + (int) Math.min(maxBuckets, dirtyRecords / (PLANNED_LOAD * keys.capacity())));
    }

    private SpillFile create(String name, int buckets) throws IOException {
        return new SpillFile(
                log.disk(),
                Disk.temporary(log.directory().resolve("compaction." + name)),
                buckets,
                bufferBytes,
                throttle);
    }

    /** Adds a record. Offsets must ascend. Returns false, without storing anything, if there is no room for it. */
    boolean add(ByteBuffer key, long offset) throws IOException {
        if (records >= maxRecords) {
            return false;
        }
        if (records++ % windowRecords == 0) {
            windowStarts.add(offset);
        }
        KeyOffsets.Hash hash = keys.hashOf(key);
        hashes.add(Math.floorMod(hash.low(), hashes.buckets()), hash.high(), hash.low(), offset);
        return true;
    }

    /** Must be called once, after the last {@link #add}. */
    void join() throws IOException {
        hashes.seal();
        SpillFile offsets = create("offsets", Math.max(1, windowStarts.size()));
        superseded = offsets;
        for (int partition = 0; partition < hashes.buckets(); partition++) {
            join(partition, 0, 0, offsets);
        }
        offsets.seal();
        hashes.close();
    }

    /** Joins those hashes of a partition that have these bits under a mask. If they do not fit, they are split by one more bit. */
    private void join(int partition, long mask, long bits, SpillFile offsets) throws IOException {
        keys.clear();
        boolean fits =
                visit(partition, mask, bits, (hash, offset) -> offset < firstDirtyOffset || keys.put(hash, offset));
        if (fits) {
            visit(partition, mask, bits, (hash, offset) -> {
                if (keys.newest(hash) > offset) {
                    offsets.add(windowOf(offset), offset);
                }
                return true;
            });
        } else {
            join(partition, 2 * mask + 1, bits, offsets);
            join(partition, 2 * mask + 1, bits + mask + 1, offsets);
        }
    }

    private interface Visitor {
        /** Returns false to stop. */
        boolean visit(KeyOffsets.Hash hash, long offset) throws IOException;
    }

    private boolean visit(int partition, long mask, long bits, Visitor visitor) throws IOException {
        return hashes.read(partition, tuples -> {
            while (tuples.hasRemaining()) {
                var hash = new KeyOffsets.Hash(tuples.get(), tuples.get());
                long offset = tuples.get();
                if ((hash.high() & mask) == bits && !visitor.visit(hash, offset)) {
                    return false;
                }
            }
            return true;
        });
    }

    /** The last window that begins at or before an offset; the first if there is none. */
    private int windowOf(long offset) {
        int found = Collections.binarySearch(windowStarts, offset);
        return Math.max(0, found >= 0 ? found : -found - 2);
    }

    /** Must follow {@link #join}. Cheap while the offsets ascend. */
    @Override
    public boolean contains(ByteBuffer key, long offset) throws IOException {
        int window = windowOf(offset);
        if (window != loadedWindow) {
            LongBuffer loaded = loadedWindow < 0 ? LongBuffer.allocate(windowRecords) : LongBuffer.wrap(loadedOffsets);
            loadedWindow = -1;
            Objects.requireNonNull(superseded).read(window, tuples -> {
                loaded.put(tuples);
                return true;
            });
            loadedOffsets = loaded.array();
            loadedCount = loaded.position();
            loadedWindow = window;
            Arrays.sort(loadedOffsets, 0, loadedCount);
        }
        return Arrays.binarySearch(loadedOffsets, 0, loadedCount, offset) >= 0;
    }

    @Override
    public void close() throws IOException {
        try (hashes;
                SpillFile offsets = superseded) {
            superseded = null;
        }
    }
}
