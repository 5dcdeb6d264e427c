package io.raftlog.tools.input;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads a stream line by line, as bytes without the line feed. Gzip input is decompressed, and only one line is held in
 * memory.
 *
 * <p>Confined to one thread.
 */
public final class Lines implements Closeable {
    /**
     * The maximum line length, which is far above any record size limit. It keeps a file without line feeds from
     * exhausting the heap.
     */
    static final int MAX_LINE_BYTES = 64 * 1024 * 1024;

    private static final int BUFFER_BYTES = 128 * 1024;

    private final InputStream in;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int position;
    private int limit;
    private byte[] line = new byte[1024];
    private int lineLength;
    private long number;

    public Lines(InputStream raw) throws IOException {
        this.in = Gzip.maybeDecompress(raw);
    }

    public static Lines of(Path file) throws IOException {
        InputStream raw = Files.newInputStream(file);
        try {
            return new Lines(raw);
        } catch (IOException e) {
            raw.close();
            throw e;
        }
    }

    /** Returns the next line, or null at the end of the input. The last line does not need a line feed. */
    public byte @Nullable [] next() throws IOException {
        lineLength = 0;
        boolean any = false;
        while (position < limit || fill()) {
            any = true;
            int end = position;
            while (end < limit && buffer[end] != '\n') {
                end++;
            }
            append(end);
            if (end < limit) {
                position = end + 1;
                number++;
                return Arrays.copyOf(line, lineLength);
            }
            position = limit;
        }
        if (!any) {
            return null;
        }
        number++;
        return Arrays.copyOf(line, lineLength);
    }

    /** Whether the whole next line is available, so that {@link #next} does not block. */
    public boolean hasBufferedLine() {
        for (int i = position; i < limit; i++) {
            if (buffer[i] == '\n') {
                return true;
            }
        }
        return false;
    }

    /** The number of the last line that was read, from 1. */
    public long number() {
        return number;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }

    private boolean fill() throws IOException {
        position = 0;
        limit = Math.max(0, in.read(buffer));
        return limit > 0;
    }

    private void append(int end) throws IOException {
        int more = end - position;
        if (lineLength + more > MAX_LINE_BYTES) {
            throw new IOException("line " + (number + 1) + " is longer than " + MAX_LINE_BYTES + " bytes");
        }
        if (lineLength + more > line.length) {
            line = Arrays.copyOf(line, Math.max(line.length * 2, lineLength + more));
        }
        System.arraycopy(buffer, position, line, lineLength, more);
        lineLength += more;
    }
}
