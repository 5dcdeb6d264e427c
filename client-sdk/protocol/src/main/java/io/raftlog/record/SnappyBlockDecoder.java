package io.raftlog.record;

import java.nio.ByteBuffer;

/**
 * Decompresses one snappy block piece by piece. The library decompresses a block only as a whole, and librdkafka makes
 * one block of a whole batch, which may then need more heap than a thread is budgeted for.
 *
 * <p>A block is its uncompressed length as a varint, followed by elements. Each element is either a literal, or a copy
 * of earlier output. Confined to one thread.
 */
final class SnappyBlockDecoder implements Compression.Decoder {
    /** How far back a copy may reach; a power of two. The usual compressors reach 64 KiB. */
    static final int HISTORY_BYTES = 16 << 20;

    /** Divides {@link #HISTORY_BYTES}, so that no piece wraps around. */
    private static final int PIECE_BYTES = 32 << 10;

    private static final int MASK = HISTORY_BYTES - 1;

    /** A literal's tag holds lengths below this. From here on, it counts the bytes that hold the length. */
    private static final int LONG_LITERAL = 60;

    private final ByteBuffer block;
    private final int plainBytes;

    /** A ring buffer of the latest output. */
    private final byte[] history;

    private int written;

    /** The bytes of the current element that are not written yet. */
    private long left;

    /** How far back the current element copies from; 0 for a literal. */
    private int distance;

    /** @param plainBytes the length with which the block begins */
    SnappyBlockDecoder(ByteBuffer block, int plainBytes) {
        this.block = block;
        this.plainBytes = plainBytes;
        this.history = new byte[Math.min(plainBytes, HISTORY_BYTES)];
        boolean withinLength = true;
        while (withinLength) {
            withinLength = read(1) >= 0x80;
        }
    }

    @Override
    public boolean next(BoundedOutput target) {
        int begin = written;
        int end = begin + Math.min(PIECE_BYTES, plainBytes - begin);
        for (; written < end; written++, left--) {
            if (left == 0) {
                beginElement();
            }
            history[written & MASK] = distance == 0 ? (byte) read(1) : history[(written - distance) & MASK];
        }
        if (written == plainBytes && (left > 0 || block.hasRemaining())) {
            throw new CorruptBatchException("a snappy block holds more than the " + plainBytes + " bytes it claims");
        }
        target.write(history, begin & MASK, end - begin);
        return written < plainBytes;
    }

    private void beginElement() {
        long tag = read(1);
        long upper = tag >> 2;
        switch ((int) (tag & 3)) {
            case 0 -> {
                left = 1 + (upper < LONG_LITERAL ? upper : read((int) upper - LONG_LITERAL + 1));
                distance = 0;
            }
            case 1 -> beginCopy(4 + (upper & 7), ((upper >> 3) << 8) | read(1));
            case 2 -> beginCopy(1 + upper, read(2));
            default -> beginCopy(1 + upper, read(4));
        }
    }

    private void beginCopy(long length, long offset) {
        int reach = Math.min(written, HISTORY_BYTES);
        if (offset == 0 || offset > reach) {
            throw new CorruptBatchException("a snappy block copies from " + offset + " bytes back, where at most "
                    + reach + " are allowed; send smaller batches, or use another codec");
        }
        left = length;
        distance = (int) offset;
    }

    /** Reads an unsigned little-endian number. */
    private long read(int bytes) {
        if (block.remaining() < bytes) {
            throw new CorruptBatchException("a snappy block is truncated");
        }
        long value = 0;
        for (int i = 0; i < bytes; i++) {
            value |= (block.get() & 0xFFL) << (8 * i);
        }
        return value;
    }
}
