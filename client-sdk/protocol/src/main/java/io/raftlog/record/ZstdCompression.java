package io.raftlog.record;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;

/**
 * Compresses the records as Zstandard frames. The sender chooses the decoder's window size, up to the library's limit
 * of 128 MiB. The window is native memory, and only the part that holds decompressed data is touched.
 */
final class ZstdCompression extends Compression {
    private static final int DEFAULT_LEVEL =
            CodecAndLevel.of(CompressionCodec.ZSTD).level();
    private static final int MIN_TABLE_LOG = 10;
    private static final int MAX_TABLE_LOG = 21;
    /** The highest level that is used. Higher levels mainly add a larger window, with tables of hundreds of MiB. */
    private static final int BEST_LEVEL = 19;

    private static final int WHOLE_BATCH_WINDOW_LOG = Integer.numberOfTrailingZeros(RecordBatch.MAX_UNCOMPRESSED_BYTES);

    ZstdCompression() {
        super(CompressionCodec.ZSTD);
    }

    /** Compresses in a single call, which is faster than a stream for the small batches of producers. */
    @Override
    void compress(byte[] source, int begin, int end, BoundedOutput target) {
        int maxSize = (int) Zstd.compressBound(end - begin);
        target.reserve(maxSize);
        long written = Zstd.compressByteArray(
                target.array(), target.size(), maxSize, source, begin, end - begin, DEFAULT_LEVEL);
        if (Zstd.isError(written)) {
            throw new IllegalStateException("zstd: " + Zstd.getErrorName(written));
        }
        target.advance((int) written);
    }

    @Override
    OutputStream bestEncoder(int expectedBytes, BoundedOutput target) throws IOException {
        return new ZstdOutputStreamNoFinalizer(target, RecyclingBufferPool.INSTANCE, BEST_LEVEL)
                .setLong(WHOLE_BATCH_WINDOW_LOG);
    }

    @Override
    OutputStream encoder(int level, int expectedBytes, BoundedOutput target) throws IOException {
        var zstd = new ZstdOutputStreamNoFinalizer(target, RecyclingBufferPool.INSTANCE, level);
        if (level > DEFAULT_LEVEL) {
            // By default a stream sizes its tables for unbounded input, which takes more than 600 MiB at level 22.
            int sizeLog = Integer.SIZE - Integer.numberOfLeadingZeros(expectedBytes);
            int log = Math.max(MIN_TABLE_LOG, Math.min(sizeLog, MAX_TABLE_LOG));
            zstd.setWindowLog(log).setHashLog(log).setChainLog(log);
        }
        return zstd;
    }

    @Override
    Decoder decoder(byte[] source, int begin, int end) {
        try {
            return decoderOf(new ZstdInputStreamNoFinalizer(
                    new ByteArrayInputStream(source, begin, end - begin), RecyclingBufferPool.INSTANCE));
        } catch (IOException e) {
            throw unreadable(e);
        }
    }
}
