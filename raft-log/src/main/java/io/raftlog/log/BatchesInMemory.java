package io.raftlog.log;

import com.google.common.collect.Streams;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;

/** Batches that are held in a buffer. */
record BatchesInMemory(ByteBuffer bytes) implements StoredBatches {
    @Override
    public int sizeInBytes() {
        return bytes.remaining();
    }

    @Override
    public boolean isInMemory() {
        return true;
    }

    @Override
    public ByteBuffer read() {
        return bytes.duplicate();
    }

    @Override
    public void read(ByteBuffer target, int from) {
        target.put(bytes.slice(bytes.position() + from, target.remaining()));
    }

    @Override
    public void prefetch() {}

    @Override
    public boolean mayHaveAdjacentGaps() {
        return Streams.stream(RecordBatches.in(read()))
                        .filter(batch -> batch.count() == 0)
                        .count()
                > 1;
    }

    @Override
    public long transferTo(WritableByteChannel target, long from) throws IOException {
        return target.write(bytes.slice(bytes.position() + (int) from, bytes.remaining() - (int) from));
    }

    @Override
    public void close() {}
}
