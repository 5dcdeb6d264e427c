package io.raftlog.record;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/**
 * Compresses and decompresses the records of a batch. Each codec has its own subclass, so that its native library is
 * loaded only if the codec is used.
 */
abstract class Compression {
    /** The codecs that are known to work in this process. */
    private static final Set<CompressionCodec> USABLE =
            Collections.synchronizedSet(EnumSet.noneOf(CompressionCodec.class));

    /** How many bytes an {@link #encoder} may reserve in its output buffer, in addition to the bytes that it writes. */
    static final int MAX_RESERVE_BYTES = 128 << 10;

    /** Decompresses its input incrementally. Confined to one thread. */
    interface Decoder extends AutoCloseable {
        /**
         * Appends the next piece of decompressed data, which may be empty, to {@code target}.
         *
         * @return false at the end of the input
         * @throws CorruptBatchException if the bytes are invalid, or the result exceeds the target's bound
         */
        boolean next(BoundedOutput target);

        @Override
        default void close() {}
    }

    private final CompressionCodec codec;

    Compression(CompressionCodec codec) {
        this.codec = codec;
    }

    /** @throws CodecUnavailableException if the codec's native library cannot be loaded */
    static Compression of(CompressionCodec codec) {
        try {
            Compression compression = create(codec);
            if (!USABLE.contains(codec)) {
                compression.compress(new byte[1], 0, 1, new BoundedOutput(0, Integer.MAX_VALUE));
                USABLE.add(codec);
            }
            return compression;
        } catch (LinkageError e) {
            throw new CodecUnavailableException(codec, e);
        }
    }

    private static Compression create(CompressionCodec codec) {
        return switch (codec) {
            case NONE -> throw new IllegalArgumentException("nothing to compress with");
            case GZIP -> new GzipCompression();
            case SNAPPY -> new SnappyCompression();
            case LZ4 -> new Lz4Compression();
            case ZSTD -> new ZstdCompression();
        };
    }

    /**
     * Returns a stream that compresses its input and appends it to {@code target}. The output is complete only after
     * the stream is closed.
     *
     * @param expectedBytes an estimate of the uncompressed size
     */
    abstract OutputStream encoder(int level, int expectedBytes, BoundedOutput target) throws IOException;

    /** @throws CorruptBatchException if {@code source[begin, end)} does not begin with a valid header of this codec */
    abstract Decoder decoder(byte[] source, int begin, int end);

    /** Appends {@code source[begin, end)}, compressed at the default level, to {@code target}. */
    void compress(byte[] source, int begin, int end, BoundedOutput target) {
        compress(CodecAndLevel.of(codec).level(), source, begin, end, target);
    }

    /** Returns an {@link #encoder} that uses the codec's highest compression level. */
    OutputStream bestEncoder(int expectedBytes, BoundedOutput target) throws IOException {
        return encoder(CodecAndLevel.of(codec).level(), expectedBytes, target);
    }

    final void compress(int level, byte[] source, int begin, int end, BoundedOutput target) {
        try (OutputStream encoder = encoder(level, end - begin, target)) {
            encoder.write(source, begin, end - begin);
        } catch (IOException e) {
            throw new UncheckedIOException("compressing in memory", e);
        }
    }

    /** A decoder for the bytes from 0 to the buffer's limit. */
    final Decoder decoder(ByteBuffer compressed) {
        if (compressed.hasArray()) {
            int begin = compressed.arrayOffset();
            return decoder(compressed.array(), begin, begin + compressed.limit());
        }
        byte[] copy = new byte[compressed.limit()];
        compressed.get(0, copy);
        return decoder(copy, 0, copy.length);
    }

    /** Decompresses the bytes from 0 to the buffer's limit, to at most {@code maxBytes}. */
    final ByteBuffer decompress(ByteBuffer compressed, int maxBytes) {
        BoundedOutput target = new BoundedOutput(4 * compressed.limit(), maxBytes);
        if (compressed.limit() > 0) {
            try (Decoder decoder = decoder(compressed)) {
                boolean more = true;
                while (more) {
                    more = decoder.next(target);
                }
            }
        }
        return target.toBuffer();
    }

    /** Adapts a library's decompressing stream to a {@link Decoder}. */
    final Decoder decoderOf(InputStream in) {
        return new Decoder() {
            @Override
            public boolean next(BoundedOutput target) {
                try {
                    return target.readFrom(in);
                } catch (IOException e) {
                    throw unreadable(e);
                }
            }

            @Override
            public void close() {
                try {
                    in.close();
                } catch (IOException e) {
                    throw new UncheckedIOException("closing a stream in memory", e);
                }
            }
        };
    }

    final CorruptBatchException unreadable(IOException e) {
        return new CorruptBatchException(
                e instanceof EOFException
                        ? "the records are a " + codec + " stream that is truncated"
                        : "the records are not a valid " + codec + " stream: " + e.getMessage(),
                e);
    }
}
