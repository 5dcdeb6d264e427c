package io.raftlog.record;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.zip.Deflater;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** Compresses the records as a single gzip stream. */
final class GzipCompression extends Compression {
    private static final int BUFFER_BYTES = 8 << 10;

    GzipCompression() {
        super(CompressionCodec.GZIP);
    }

    @Override
    OutputStream bestEncoder(int expectedBytes, BoundedOutput target) throws IOException {
        return encoder(Deflater.BEST_COMPRESSION, expectedBytes, target);
    }

    @Override
    OutputStream encoder(int level, int expectedBytes, BoundedOutput target) throws IOException {
        return new GZIPOutputStream(target, BUFFER_BYTES) {
            {
                def.setLevel(level);
            }
        };
    }

    @Override
    Decoder decoder(byte[] source, int begin, int end) {
        try {
            return decoderOf(new GzipInput(new ByteArrayInputStream(source, begin, end - begin)));
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    /**
     * Limits the recursion of the JDK's {@code read}, which calls itself for each empty gzip member. A long run of
     * empty members would otherwise overflow the stack.
     */
    private static final class GzipInput extends GZIPInputStream {
        private static final int MAX_DEPTH = 100;

        private int depth;

        GzipInput(InputStream in) throws IOException {
            super(in, BUFFER_BYTES);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            if (depth == MAX_DEPTH) {
                throw new IOException("too many consecutive empty members");
            }
            depth++;
            try {
                return super.read(target, offset, length);
            } finally {
                depth--;
            }
        }
    }
}
