package io.raftlog.record;

import java.io.ByteArrayInputStream;
import java.io.IOException;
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
    void compressBest(byte[] source, int begin, int end, BoundedOutput target) {
        compress(Deflater.BEST_COMPRESSION, source, begin, end, target);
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
            return decoderOf(new GZIPInputStream(new ByteArrayInputStream(source, begin, end - begin), BUFFER_BYTES));
        } catch (IOException e) {
            throw unreadable(e);
        }
    }
}
