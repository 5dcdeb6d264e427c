package io.raftlog.log.compaction;

import com.google.common.primitives.Ints;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.SmallFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * A temporary file with many buckets, each an unordered collection of tuples of longs. A bucket is a chain of blocks, so the heap holds only
 * one block of each:
 *
 * <pre>
 *   position of the bucket's previous block 8 | number of longs 4 | longs | padding | CRC-32C of all before 4
 * </pre>
 *
 * <p>The file is unlinked as soon as it is created, so a crash leaves nothing behind. All tuples must be added before the first is read.
 *
 * <p>Used by one thread at a time.
 */
final class SpillFile implements Closeable {
    /** Smaller blocks would spend more on their headers and system calls than on tuples. */
    static final int MIN_BLOCK_BYTES = 256;

    private static final int MAX_BLOCK_BYTES = 64 << 10;
    private static final int COUNT_AT = Long.BYTES;
    private static final int HEADER_BYTES = COUNT_AT + Integer.BYTES;
    private static final long NO_BLOCK = -1;

    /** The file is forced in steps, because the kernel would otherwise write it back at once, and delay the fsyncs of appends. */
    private static final int FORCE_INTERVAL_BYTES = 8 << 20;

    /** Consumes the tuples of one block. */
    interface Visitor {
        /** Returns false to skip the remaining blocks. */
        boolean visit(LongBuffer tuples) throws IOException;
    }

    private final Path path;
    private final DiskFile file;
    private final SegmentCleaning.Throttle throttle;
    private final int crcAt;
    private final long[] lastBlocks;

    /** The block of each bucket that is not written yet. Empty once the file is read. */
    private ByteBuffer[] unwritten;

    private long size;
    private long forcedSize;

    /** @param heapBytes shared by the buffers of all buckets, which take more only if they would be below {@link #MIN_BLOCK_BYTES} */
    SpillFile(Disk disk, Path path, int buckets, int heapBytes, SegmentCleaning.Throttle throttle) throws IOException {
        int blockBytes = Ints.constrainToRange(heapBytes / buckets, MIN_BLOCK_BYTES, MAX_BLOCK_BYTES);
        this.path = path;
        this.throttle = throttle;
        this.crcAt = blockBytes - Integer.BYTES;
        this.lastBlocks = new long[buckets];
        this.unwritten = new ByteBuffer[buckets];
        Arrays.fill(lastBlocks, NO_BLOCK);
        Arrays.setAll(unwritten, bucket -> ByteBuffer.allocate(blockBytes).position(HEADER_BYTES));
        disk.delete(path);
        this.file = disk.create(path);
        try {
            disk.delete(path);
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    int buckets() {
        return lastBlocks.length;
    }

    void add(int bucket, long... tuple) throws IOException {
        ByteBuffer block = unwritten[bucket];
        if (block.position() + tuple.length * Long.BYTES > crcAt) {
            write(bucket);
        }
        for (long value : tuple) {
            block.putLong(value);
        }
    }

    private void write(int bucket) throws IOException {
        ByteBuffer block = unwritten[bucket];
        block.putLong(0, lastBlocks[bucket]).putInt(COUNT_AT, (block.position() - HEADER_BYTES) / Long.BYTES);
        block.clear().putInt(crcAt, SmallFile.crcOf(block, crcAt));
        throttle.acquire(block.capacity());
        file.write(List.of(block), size);
        lastBlocks[bucket] = size;
        size += block.capacity();
        block.position(HEADER_BYTES);
        if (size - forcedSize >= FORCE_INTERVAL_BYTES) {
            file.force();
            forcedSize = size;
        }
    }

    /** Writes the last blocks, and releases their buffers. */
    void seal() throws IOException {
        for (int bucket = 0; bucket < unwritten.length; bucket++) {
            if (unwritten[bucket].position() > HEADER_BYTES) {
                write(bucket);
            }
        }
        unwritten = new ByteBuffer[0];
    }

    /**
     * Visits the blocks of a bucket of a {@linkplain #seal sealed} file. Returns false if the visitor has stopped that.
     *
     * @throws IOException also if a block is damaged. The visitor has then seen only intact ones
     */
    boolean read(int bucket, Visitor visitor) throws IOException {
        ByteBuffer block = ByteBuffer.allocate(crcAt + Integer.BYTES);
        for (long position = lastBlocks[bucket]; position != NO_BLOCK; position = block.getLong(0)) {
            throttle.acquire(block.capacity());
            if (file.read(block.clear(), position) < block.capacity()
                    || block.getInt(crcAt) != SmallFile.crcOf(block, crcAt)) {
                throw new IOException(
                        "the temporary file " + path + " has a wrong CRC in the block at byte " + position);
            }
            if (!visitor.visit(block.slice(HEADER_BYTES, block.getInt(COUNT_AT) * Long.BYTES)
                    .asLongBuffer())) {
                return false;
            }
        }
        return true;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
