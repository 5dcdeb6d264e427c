package io.raftlog.tools.input;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;

/** Detects gzip streams by their magic bytes. */
public final class Gzip {
    private static final int BUFFER_BYTES = 128 * 1024;
    private static final int MAGIC_1 = 0x1f;
    private static final int MAGIC_2 = 0x8b;

    private Gzip() {}

    /** The decompressed stream, or the stream itself if it is not compressed. */
    public static InputStream maybeDecompress(InputStream raw) throws IOException {
        BufferedInputStream buffered = new BufferedInputStream(raw, BUFFER_BYTES);
        buffered.mark(2);
        boolean compressed = buffered.read() == MAGIC_1 && buffered.read() == MAGIC_2;
        buffered.reset();
        return compressed ? new GZIPInputStream(buffered, BUFFER_BYTES) : buffered;
    }
}
