package io.raftlog.tools.cli.output;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.function.BooleanSupplier;

/**
 * Standard output as bytes, buffered until {@link #flush()}. Unlike {@link java.io.PrintStream}, it reports write
 * errors, and distinguishes a closed pipe from a full disk.
 *
 * <p>Output for a reader that is gone is dropped: the work and the exit code of a command do not depend on its reader.
 * Commands that print endlessly use {@link #flushToReader()}, so that {@code raftlog consume T | head} ends. All other
 * errors end the command.
 *
 * <p>Confined to the main thread.
 */
public final class Stdout extends OutputStream {
    private static final int BUFFER_BYTES = 64 * 1024;

    /** The reader of standard output has closed the pipe. Not a failure. */
    public static final class ReaderGone extends RuntimeException {
        private static final long serialVersionUID = 1L;

        ReaderGone() {
            super("the reader of standard output is gone");
        }
    }

    private interface Writing {
        void run() throws IOException;
    }

    private final OutputStream buffered;
    private final BooleanSupplier abandoned;
    private boolean readerGone;
    private boolean failed;

    public Stdout(OutputStream raw) {
        this(raw, () -> false);
    }

    /** @param abandoned whether the reader is known to be gone, without writing */
    Stdout(OutputStream raw, BooleanSupplier abandoned) {
        this.buffered = new BufferedOutputStream(raw, BUFFER_BYTES);
        this.abandoned = abandoned;
    }

    /** The standard output of this process. */
    public static Stdout ofProcess() {
        return new Stdout(new FileOutputStream(FileDescriptor.out), new Pipe(FileDescriptor.out)::isAbandoned);
    }

    @Override
    public void write(int b) {
        attempt(() -> buffered.write(b));
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        attempt(() -> buffered.write(bytes, offset, length));
    }

    @Override
    public void write(byte[] bytes) {
        write(bytes, 0, bytes.length);
    }

    /** Writes the text and a line feed on every platform. */
    public void line(String text) {
        write(text.getBytes(StandardCharsets.UTF_8));
        write('\n');
    }

    @Override
    public void flush() {
        attempt(buffered::flush);
    }

    /** Flushes; throws {@link ReaderGone} if the reader is gone, even if there was nothing to write. */
    public void flushToReader() {
        flush();
        readerGone |= abandoned.getAsBoolean();
        if (readerGone) {
            throw new ReaderGone();
        }
    }

    @Override
    public void close() {
        flush();
    }

    /** Reports a failure only once: the buffered bytes are lost, and every later flush would fail again. */
    private void attempt(Writing writing) {
        if (readerGone || failed) {
            return;
        }
        try {
            writing.run();
        } catch (IOException e) {
            readerGone = isBrokenPipe(e);
            failed = !readerGone;
            if (failed) {
                throw CommandFailure.failed("cannot write standard output: " + e.getMessage());
            }
        }
    }

    /** Java reports EPIPE only by its text. */
    private static boolean isBrokenPipe(IOException failure) {
        return String.valueOf(failure.getMessage()).toLowerCase(Locale.ROOT).contains("broken pipe");
    }
}
