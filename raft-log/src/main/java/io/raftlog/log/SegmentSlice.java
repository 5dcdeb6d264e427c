package io.raftlog.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.concurrent.atomic.AtomicBoolean;

/** A range of batches in a segment file. The slice holds a reference to the segment until it is closed. */
final class SegmentSlice implements StoredBatches {
    private final Segment segment;
    private final int position;
    private final int length;
    private final AtomicBoolean closed = new AtomicBoolean();

    /** @param segment retained by the caller; {@link #close} releases it */
    SegmentSlice(Segment segment, int position, int length) {
        this.segment = segment;
        this.position = position;
        this.length = length;
    }

    @Override
    public int sizeInBytes() {
        return length;
    }

    @Override
    public ByteBuffer read() throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(length);
        read(bytes, 0);
        return bytes.flip();
    }

    @Override
    public void read(ByteBuffer target, int from) throws IOException {
        segment.readBytes(target, position + from);
    }

    @Override
    public void prefetch() throws IOException {
        segment.prefetch(position, length);
    }

    @Override
    public long transferTo(WritableByteChannel target, long from) throws IOException {
        return segment.transferTo(target, position + from, length - from);
    }

    @Override
    public void close() throws IOException {
        if (closed.compareAndSet(false, true)) {
            segment.release();
        }
    }
}
