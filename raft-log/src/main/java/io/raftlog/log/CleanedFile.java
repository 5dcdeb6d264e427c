package io.raftlog.log;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.FileCache.CachedFile;
import io.raftlog.record.EmptyBatch;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The log file that compaction or a repair writes. Adjacent batches that lost all their records become one empty batch that covers
 * their offsets. So every offset still lies in a batch, and a gap in the offsets always means data loss, never
 * compaction.
 *
 * <p>Used by one thread at a time.
 */
public final class CleanedFile {
    private static final int BUFFER_BYTES = 1 << 20;

    /** The file is forced in steps, because forcing a whole segment at once would delay the fsyncs of appends. */
    private static final int FORCE_INTERVAL_BYTES = 8 << 20;

    private final Disk disk;
    private final SegmentFiles files;
    private final CachedFile file;
    private final SegmentIndexes indexes;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    private final List<Damage> damage = new ArrayList<>();
    private int size;
    private int unforced;

    // The range of removed offsets since the last written batch. It is empty if both ends are equal.
    private long gapFrom;
    private long gapTo;
    private int gapEpoch = RecordBatch.NO_LEADER_EPOCH;

    private CleanedFile(Disk disk, SegmentFiles files, CachedFile file, int indexIntervalBytes) {
        this.disk = disk;
        this.files = files;
        this.file = file;
        this.indexes = new SegmentIndexes(files.baseOffset(), indexIntervalBytes);
        this.gapFrom = files.baseOffset();
        this.gapTo = files.baseOffset();
    }

    public static CleanedFile create(Disk disk, SegmentFiles files, LogSettings settings) throws IOException {
        disk.delete(files.cleaned());
        CachedFile file = settings.files().add(disk, files.log(), disk.create(files.cleaned()));
        return new CleanedFile(disk, files, file, settings.indexIntervalBytes());
    }

    /** Appends a batch that begins where the previous one ended. Its bytes are copied. */
    public void add(RecordBatch batch) throws IOException {
        closeGap();
        if (batch.baseOffset() != gapFrom) {
            throw new IllegalStateException("a batch with base offset " + batch.baseOffset() + " follows offset "
                    + gapFrom + " in " + files.cleaned());
        }
        write(batch);
        gapFrom = batch.nextOffset();
        gapTo = gapFrom;
    }

    /**
     * Appends damaged bytes as they are, and returns where they are now.
     *
     * @param aborted the entries of the transaction index whose markers are among them
     * @param maxTimestamp an upper bound of their timestamps
     */
    Damage addDamaged(SalvagingReader source, Damage copy, List<AbortedTransaction> aborted, long maxTimestamp)
            throws IOException {
        closeGap();
        int position = size;
        for (int copied = 0; copied < copy.sizeBytes(); ) {
            writeOut();
            int count = source.read(
                    buffer.limit(Math.min(BUFFER_BYTES, copy.sizeBytes() - copied)), copy.position() + copied);
            size = Math.addExact(size, count);
            copied += count;
        }
        writeOut();
        aborted.forEach(indexes.transactions()::add);
        if (size > position && copy.nextOffset() > copy.baseOffset()) {
            indexes.add(new BatchSpan(copy.baseOffset(), copy.nextOffset(), size - position, maxTimestamp), position);
        }
        gapFrom = copy.nextOffset();
        gapTo = gapFrom;
        var moved = new Damage(position, size, copy.baseOffset(), copy.nextOffset(), copy.singleBatch(), copy.reason());
        damage.add(moved);
        return moved;
    }

    /** Extends the range of removed offsets to {@code nextOffset}, exclusive. */
    public void skipTo(long nextOffset, int leaderEpoch) {
        gapTo = nextOffset;
        gapEpoch = leaderEpoch;
    }

    private void closeGap() throws IOException {
        if (gapTo > gapFrom) {
            RecordBatch gap = RecordBatch.of(EmptyBatch.spanning(gapFrom, gapTo, gapEpoch));
            write(gap);
            gapFrom = gapTo;
        }
    }

    private void write(RecordBatch batch) throws IOException {
        int bytes = batch.sizeInBytes();
        AbortedTransaction aborted = AbortedTransaction.by(batch).orElse(null);
        indexes.add(new BatchSpan(batch.baseOffset(), batch.nextOffset(), bytes, batch.maxTimestamp(), aborted), size);
        if (bytes > buffer.remaining()) {
            writeOut();
        }
        if (bytes > buffer.remaining()) {
            file.write(List.of(batch.buffer()), size);
            unforced += bytes;
        } else {
            buffer.put(batch.buffer());
        }
        size = Math.addExact(size, bytes);
    }

    private void writeOut() throws IOException {
        buffer.flip();
        file.write(List.of(buffer), size - buffer.remaining());
        unforced += buffer.remaining();
        buffer.clear();
        if (unforced >= FORCE_INTERVAL_BYTES) {
            file.force();
            unforced = 0;
        }
    }

    /**
     * Finishes, forces and verifies the file, and returns it as a segment. The segment's indexes are not saved yet, and the file
     * still has its temporary name.
     *
     * @param lastModifiedMs the modification time of the replaced files, or -1. Retention uses it for records without a
     *     timestamp
     */
    public Segment complete(long lastModifiedMs) throws IOException {
        closeGap();
        writeOut();
        if (lastModifiedMs >= 0) {
            disk.setLastModifiedMs(files.cleaned(), lastModifiedMs);
        }
        file.force();
        verify();
        return new Segment(files, file, indexes, size);
    }

    /** Reads the file back from the device, because it is about to replace the only other copy on this node. */
    private void verify() throws IOException {
        try (DiskFile written = disk.openUncached(files.cleaned())) {
            SegmentScan.Boundary start = new SegmentScan.Boundary(0, files.baseOffset());
            for (Damage known : damage) {
                verify(written, start, known.position());
                start = new SegmentScan.Boundary(known.endPosition(), known.nextOffset());
            }
            verify(written, start, size);
        }
    }

    private void verify(DiskFile written, SegmentScan.Boundary start, int end) throws IOException {
        var cursor = new BatchCursor(written, files.cleaned(), start.position(), end, BatchCursor.SCAN_WINDOW_BYTES)
                .expecting(start.offset());
        while (cursor.next()) {
            cursor.requireCrc();
        }
    }

    /** Closes and deletes the file. */
    public void discard() throws IOException {
        file.close();
        disk.delete(files.cleaned());
    }
}
