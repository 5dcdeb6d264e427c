package io.raftlog.record;

import java.io.IOException;
import java.io.OutputStream;

/**
 * Splits a stream into blocks, for codecs that compress each block independently.
 *
 * <p>Confined to one thread.
 */
abstract class BlockEncoder extends OutputStream {
    private final BoundedOutput block;

    BlockEncoder(int blockBytes) {
        this.block = new BoundedOutput(0, blockBytes);
    }

    abstract void writeBlock(byte[] source, int begin, int length) throws IOException;

    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] source, int begin, int length) throws IOException {
        for (int at = begin; at < begin + length; ) {
            int step = Math.min(block.room(), begin + length - at);
            block.write(source, at, step);
            at += step;
            if (block.room() == 0) {
                endBlock();
            }
        }
    }

    private void endBlock() throws IOException {
        if (block.size() > 0) {
            writeBlock(block.array(), 0, block.size());
            block.clear();
        }
    }

    @Override
    public void close() throws IOException {
        endBlock();
    }
}
