package io.raftlog.log;

import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.StagingBuffers;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.concurrent.atomic.AtomicBoolean;

/** A range of batches in a segment file. The slice holds a reference to the segment until it is closed. */
final class SegmentSlice implements StoredBatches {
    private final Segment segment;
    private final Segment.Range range;
    private final LogInspection inspection;
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile boolean hasAdjacentGaps;
    private volatile boolean verified;

    /** @param range its segment is retained by the caller; {@link #close} releases it */
    SegmentSlice(Segment.Range range, LogInspection inspection) {
        this.segment = range.segment();
        this.range = range;
        this.inspection = inspection;
    }

    @Override
    public int sizeInBytes() {
        return range.length();
    }

    @Override
    public ByteBuffer read() throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(range.length());
        verify(bytes.duplicate().limit(0));
        return bytes;
    }

    @Override
    public void read(ByteBuffer target, int from) throws IOException {
        prefetch();
        segment.readBytes(target, (long) range.start().position() + from);
    }

    @Override
    public void prefetch() throws IOException {
        if (!verified) {
            ByteBuffer window = StagingBuffers.acquire();
            try {
                verify(window.limit(0));
            } finally {
                StagingBuffers.release(window);
            }
        }
    }

    @Override
    public boolean mayHaveAdjacentGaps() throws IOException {
        prefetch();
        return hasAdjacentGaps;
    }

    /** @param window an empty read buffer. If it has room for all batches, it holds them afterwards */
    private void verify(ByteBuffer window) throws IOException {
        var cursor = new BatchCursor(
                        segment.file(),
                        segment.path(),
                        range.start().position(),
                        range.end().position(),
                        window)
                .expecting(range.start().offset());
        try {
            boolean afterGap = false;
            while (cursor.next()) {
                cursor.requireIntact(inspection::epochAt);
                boolean isGap = cursor.header().sizeInBytes() == RecordBatch.HEADER_BYTES;
                if (isGap && afterGap) {
                    hasAdjacentGaps = true;
                }
                afterGap = isGap;
            }
        } catch (CorruptLogException e) {
            inspection.suspect(e);
            throw e;
        }
        verified = true;
    }

    @Override
    public long transferTo(WritableByteChannel target, long from) throws IOException {
        prefetch();
        return segment.transferTo(target, range.start().position() + from, range.length() - from);
    }

    @Override
    public void close() throws IOException {
        if (closed.compareAndSet(false, true)) {
            segment.release();
        }
    }
}
