package io.raftlog.log;

import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;

/** The concatenation of two ranges of batches. */
record JoinedBatches(StoredBatches first, StoredBatches second) implements StoredBatches {
    @Override
    public int sizeInBytes() {
        return first.sizeInBytes() + second.sizeInBytes();
    }

    @Override
    public ByteBuffer read() throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(sizeInBytes());
        read(bytes, 0);
        return bytes.flip();
    }

    @Override
    public void read(ByteBuffer target, int from) throws IOException {
        int inFirst = Math.min(from, first.sizeInBytes());
        int length = Math.min(target.remaining(), first.sizeInBytes() - inFirst);
        first.read(target.slice(target.position(), length), inFirst);
        second.read(target.position(target.position() + length), from - inFirst);
    }

    @Override
    public void prefetch() throws IOException {
        first.prefetch();
        second.prefetch();
    }

    @Override
    public boolean mayHaveAdjacentGaps() throws IOException {
        // The first range has the empty batches that a read has passed.
        return second.mayHaveAdjacentGaps()
                || first.sizeInBytes() > RecordBatch.HEADER_BYTES
                || second.sizeInBytes() % RecordBatch.HEADER_BYTES == 0;
    }

    @Override
    public long transferTo(WritableByteChannel target, long from) throws IOException {
        return from < first.sizeInBytes()
                ? first.transferTo(target, from)
                : second.transferTo(target, from - first.sizeInBytes());
    }

    @Override
    public void close() throws IOException {
        try (second) {
            first.close();
        }
    }
}
