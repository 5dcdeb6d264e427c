package io.raftlog.tools.console.records;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The body of a response, which another thread can abort while the client does not read. An interrupt fails the write, and
 * the server then closes the connection.
 *
 * <p>One thread writes, and any may call {@link #abortIfStalled}.
 */
final class AbortableOutput extends FilterOutputStream {
    /** Larger writes are split, so that a slow client differs from one that has stopped. */
    private static final int MAX_WRITE_BYTES = 16 << 10;

    private final LongSupplier nanoTime;

    // The write in progress, if any.
    @GuardedBy("this")
    private @Nullable Thread writer;

    @GuardedBy("this")
    private long startNanos;

    AbortableOutput(OutputStream out, LongSupplier nanoTime) {
        super(out);
        this.nanoTime = nanoTime;
    }

    private interface Write {
        void run() throws IOException;
    }

    @Override
    public void write(int value) throws IOException {
        track(() -> out.write(value));
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        for (int sent = 0; sent < length; sent += MAX_WRITE_BYTES) {
            int from = offset + sent;
            int count = Math.min(MAX_WRITE_BYTES, length - sent);
            track(() -> out.write(bytes, from, count));
        }
    }

    @Override
    public void flush() throws IOException {
        track(out::flush);
    }

    private void track(Write write) throws IOException {
        setWriter(Thread.currentThread());
        try {
            write.run();
        } finally {
            setWriter(null);
        }
    }

    private synchronized void setWriter(@Nullable Thread thread) {
        writer = thread;
        startNanos = nanoTime.getAsLong();
    }

    /** Closes the connection if a write has been blocked for at least this long. */
    synchronized void abortIfStalled(Duration timeout) {
        if (writer != null && nanoTime.getAsLong() - startNanos >= timeout.toNanos()) {
            writer.interrupt();
        }
    }
}
