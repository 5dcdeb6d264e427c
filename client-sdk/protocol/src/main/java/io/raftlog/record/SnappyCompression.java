package io.raftlog.record;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.xerial.snappy.Snappy;

/**
 * Compresses the records in snappy-java's framing: 8 bytes of magic, two version numbers, then length-prefixed blocks,
 * all big endian. The decoder also accepts a single unframed block, which some clients write.
 */
final class SnappyCompression extends Compression {
    private static final byte[] MAGIC = {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
    private static final int VERSION = 1;
    private static final int FRAME_HEADER_BYTES = MAGIC.length + 8;
    private static final int BLOCK_BYTES = 32 << 10;
    /** A bound for the compression ratio: at best, a 3-byte element of a block expands to 64 bytes. */
    private static final int MAX_RATIO = 22;

    SnappyCompression() {
        super(CompressionCodec.SNAPPY);
    }

    @Override
    OutputStream encoder(int level, int expectedBytes, BoundedOutput target) {
        target.write(MAGIC, 0, MAGIC.length);
        target.writeBigEndian(VERSION);
        target.writeBigEndian(VERSION);
        return new BlockEncoder(BLOCK_BYTES) {
            @Override
            void writeBlock(byte[] source, int begin, int length) throws IOException {
                target.reserve(4 + Snappy.maxCompressedLength(length));
                int lengthAt = target.size();
                target.writeBigEndian(0);
                int compressed = Snappy.compress(source, begin, length, target.array(), target.size());
                ByteBuffer.wrap(target.array()).putInt(lengthAt, compressed);
                target.advance(compressed);
            }
        };
    }

    @Override
    Decoder decoder(byte[] source, int begin, int end) {
        int magicEnd = begin + MAGIC.length;
        if (magicEnd > end || !Arrays.equals(source, begin, magicEnd, MAGIC, 0, MAGIC.length)) {
            return new Blocks(source, ByteBuffer.wrap(source, begin, end - begin), ByteBuffer::remaining);
        }
        if (begin + FRAME_HEADER_BYTES > end) {
            throw new CorruptBatchException("the snappy frame header is truncated");
        }
        ByteBuffer blocks = ByteBuffer.wrap(source, begin + FRAME_HEADER_BYTES, end - begin - FRAME_HEADER_BYTES);
        if (blocks.getInt(magicEnd) < VERSION) {
            // Reject this frame version, because Kafka's consumer uses snappy-java, which cannot read it.
            throw new CorruptBatchException("snappy frame version " + blocks.getInt(magicEnd) + " is not defined");
        }
        return new Blocks(source, blocks, SnappyCompression::readBlockLength);
    }

    private static int readBlockLength(ByteBuffer blocks) {
        int length = blocks.remaining() < 4 ? -1 : blocks.getInt();
        if (length < 0 || length > blocks.remaining()) {
            throw new CorruptBatchException(
                    "a snappy block of " + length + " bytes, but " + blocks.remaining() + " are left");
        }
        return length;
    }

    /** Decodes consecutive blocks. */
    private final class Blocks implements Decoder {
        private final byte[] source;
        private final ByteBuffer blocks;
        private final ToIntFunction<ByteBuffer> nextLength;
        private @Nullable SnappyBlockDecoder unfinished;

        /** @param blocks the part of {@code source} that has the blocks */
        Blocks(byte[] source, ByteBuffer blocks, ToIntFunction<ByteBuffer> nextLength) {
            this.source = source;
            this.blocks = blocks;
            this.nextLength = nextLength;
        }

        @Override
        public boolean next(BoundedOutput target) {
            if (unfinished != null) {
                unfinished = unfinished.next(target) ? unfinished : null;
            } else if (blocks.hasRemaining()) {
                int length = nextLength.applyAsInt(blocks);
                beginBlock(blocks.position(), length, target);
                blocks.position(blocks.position() + length);
            }
            return unfinished != null || blocks.hasRemaining();
        }

        private void beginBlock(int begin, int length, BoundedOutput target) {
            try {
                int plain = Snappy.uncompressedLength(source, begin, length);
                if (plain < 0 || plain / MAX_RATIO > length) {
                    throw new CorruptBatchException("a snappy block of " + length + " bytes cannot hold " + plain);
                }
                if (plain > target.room()) {
                    throw target.limitExceeded();
                }
                if (plain > SnappyBlockDecoder.HISTORY_BYTES) {
                    unfinished = new SnappyBlockDecoder(ByteBuffer.wrap(source, begin, length), plain);
                } else {
                    target.reserve(plain);
                    target.advance(Snappy.uncompress(source, begin, length, target.array(), target.size()));
                }
            } catch (IOException e) {
                throw unreadable(e);
            }
        }
    }
}
