package io.raftlog.record;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import net.jpountz.lz4.LZ4Compressor;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;
import net.jpountz.xxhash.StreamingXXHash32;
import net.jpountz.xxhash.XXHash32;
import net.jpountz.xxhash.XXHashFactory;

/**
 * Compresses the records as a single LZ4 frame of independent blocks. The encoder writes 64 KiB blocks and no
 * checksums, because the batch has its own CRC. The decoder verifies checksums if the frame has them.
 */
final class Lz4Compression extends Compression {
    private static final int MAGIC = 0x184D2204;
    private static final int VERSION_1 = 0x40;
    private static final int VERSION_BITS = 0xC0;
    private static final int INDEPENDENT_BLOCKS = 0x20;
    private static final int BLOCK_CHECKSUMS = 0x10;
    private static final int CONTENT_SIZE = 0x08;
    private static final int CONTENT_CHECKSUM = 0x04;
    private static final int RESERVED_OR_DICTIONARY = 0x03;
    private static final int BLOCKS_OF_64_KIB = 4 << 4;
    private static final int BLOCK_BYTES = 64 << 10;
    private static final int STORED_AS_IS = 0x8000_0000;
    private static final int END_MARK = 0;
    /** A bound for the compression ratio: one byte of a block expands to at most 255 bytes. */
    private static final int MAX_RATIO = 256;

    private final XXHash32 hash = XXHashFactory.fastestInstance().hash32();

    Lz4Compression() {
        super(CompressionCodec.LZ4);
    }

    @Override
    OutputStream encoder(int level, int expectedBytes, BoundedOutput target) {
        // As in Kafka, the default level selects the fast compressor.
        LZ4Compressor compressor =
                level == CodecAndLevel.of(CompressionCodec.LZ4).level()
                        ? LZ4Factory.fastestInstance().fastCompressor()
                        : LZ4Factory.fastestInstance().highCompressor(level);
        target.writeLittleEndian(MAGIC);
        int descriptor = target.size();
        target.write(VERSION_1 | INDEPENDENT_BLOCKS);
        target.write(BLOCKS_OF_64_KIB);
        target.write(headerChecksum(target.array(), descriptor, target.size()));
        return new BlockEncoder(BLOCK_BYTES) {
            @Override
            void writeBlock(byte[] source, int begin, int length) {
                target.reserve(4 + compressor.maxCompressedLength(length));
                int lengthAt = target.size();
                target.writeLittleEndian(0);
                int compressed = compressor.compress(source, begin, length, target.array(), target.size());
                int field = compressed;
                if (compressed >= length) {
                    System.arraycopy(source, begin, target.array(), target.size(), length);
                    compressed = length;
                    field = length | STORED_AS_IS;
                }
                littleEndian(target.array()).putInt(lengthAt, field);
                target.advance(compressed);
            }

            @Override
            public void close() throws IOException {
                super.close();
                target.writeLittleEndian(END_MARK);
            }
        };
    }

    @Override
    Decoder decoder(byte[] source, int begin, int end) {
        Source in = new Source(source, begin, end);
        if (in.int32() != MAGIC) {
            throw new CorruptBatchException("the records are not a valid LZ4 frame: its magic is missing");
        }
        int descriptor = in.position;
        int flags = in.int8();
        int maxBlock = maxBlockBytes(in.int8());
        if ((flags & VERSION_BITS) != VERSION_1 || (flags & RESERVED_OR_DICTIONARY) != 0) {
            throw new CorruptBatchException("LZ4 frame flags 0x" + Integer.toHexString(flags) + " are not supported");
        }
        if ((flags & INDEPENDENT_BLOCKS) == 0) {
            throw new CorruptBatchException("LZ4 blocks that depend on each other are not supported");
        }
        if ((flags & CONTENT_SIZE) != 0) {
            in.take(8);
        }
        int descriptorEnd = in.position;
        if (in.int8() != headerChecksum(source, descriptor, descriptorEnd)) {
            throw new CorruptBatchException("the LZ4 frame header's checksum is wrong");
        }
        LZ4SafeDecompressor decompressor = LZ4Factory.fastestInstance().safeDecompressor();
        StreamingXXHash32 content = (flags & CONTENT_CHECKSUM) == 0
                ? null
                : XXHashFactory.safeInstance().newStreamingHash32(0);
        return target -> {
            int field = in.int32();
            if (field == END_MARK) {
                if (content != null && in.int32() != content.getValue()) {
                    throw new CorruptBatchException("the LZ4 frame's checksum is wrong");
                }
                if (in.position != end) {
                    throw new CorruptBatchException((end - in.position) + " bytes follow the LZ4 frame");
                }
                return false;
            }
            int length = field & ~STORED_AS_IS;
            if (length == 0 || length > maxBlock) {
                throw new CorruptBatchException(
                        "an LZ4 block of " + length + " bytes, at least 1 and at most " + maxBlock);
            }
            int at = in.take(length);
            int first = target.size();
            if ((field & STORED_AS_IS) != 0) {
                target.write(source, at, length);
            } else {
                decompressBlock(decompressor, source, at, length, maxBlock, target);
            }
            if ((flags & BLOCK_CHECKSUMS) != 0 && in.int32() != hash.hash(source, at, length, 0)) {
                throw new CorruptBatchException("an LZ4 block's checksum is wrong");
            }
            if (content != null) {
                content.update(target.array(), first, target.size() - first);
            }
            return true;
        };
    }

    private static void decompressBlock(
            LZ4SafeDecompressor decompressor, byte[] source, int at, int length, int maxBlock, BoundedOutput target) {
        int largest = Math.min(maxBlock, MAX_RATIO * length);
        int room = Math.min(largest, target.room());
        target.reserve(room);
        try {
            target.advance(decompressor.decompress(source, at, length, target.array(), target.size(), room));
        } catch (LZ4Exception e) {
            // The library does not distinguish a malformed block from an output buffer that is too small. If the size
            // limit made the buffer smaller than a valid block may need, report that the limit is exceeded.
            throw room < largest
                    ? target.limitExceeded()
                    : new CorruptBatchException(
                            "an LZ4 block is malformed or expands to more than " + room + " bytes", e);
        }
    }

    private static int maxBlockBytes(int blockDescriptor) {
        int code = blockDescriptor >>> 4;
        if (code < 4 || code > 7 || (blockDescriptor & 0x0F) != 0) {
            throw new CorruptBatchException(
                    "LZ4 block descriptor 0x" + Integer.toHexString(blockDescriptor) + " is not defined");
        }
        return 1 << (8 + 2 * code);
    }

    private int headerChecksum(byte[] bytes, int begin, int end) {
        return (hash.hash(bytes, begin, end - begin, 0) >>> 8) & 0xFF;
    }

    private static ByteBuffer littleEndian(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** The compressed bytes, with bounds checks. */
    private static final class Source {
        private final ByteBuffer bytes;
        private final int end;
        private int position;

        Source(byte[] bytes, int begin, int end) {
            this.bytes = littleEndian(bytes);
            this.position = begin;
            this.end = end;
        }

        int take(int length) {
            if (length > end - position) {
                throw new CorruptBatchException(
                        "the LZ4 frame is truncated: " + length + " bytes expected, " + (end - position) + " left");
            }
            int at = position;
            position += length;
            return at;
        }

        int int8() {
            return bytes.get(take(1)) & 0xFF;
        }

        int int32() {
            return bytes.getInt(take(4));
        }
    }
}
