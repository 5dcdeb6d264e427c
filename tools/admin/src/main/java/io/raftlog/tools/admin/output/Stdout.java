package io.raftlog.tools.admin.output;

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
 * <p>Output to a broken pipe is discarded, so that a closed pipe affects neither a command's work nor its exit code.
 * Commands that print endlessly use {@link #flushToReader()}, so that {@code raftlog consume T | head} ends. All other
 * errors end the command.
 *
 * <p>Confined to the main thread.
 */
public final class Stdout extends OutputStream {
    private static final int BUFFER_BYTES = 64 * 1024;

    /** Signals that the reader of standard output has closed the pipe. The command then ends successfully. */
    public static final class BrokenPipeException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        BrokenPipeException() {
            super("standard output is a broken pipe");
        }
    }

    private interface IoAction {
        void run() throws IOException;
    }

    private final OutputStream buffered;
    private final BooleanSupplier pipeBroken;
    private boolean broken;
    private boolean failed;

    public Stdout(OutputStream raw) {
        this(raw, () -> false);
    }

    /**
     * Wraps an output stream.
     *
     * @param pipeBroken detects a broken pipe without writing
     */
    Stdout(OutputStream raw, BooleanSupplier pipeBroken) {
        this.buffered = new BufferedOutputStream(raw, BUFFER_BYTES);
        this.pipeBroken = pipeBroken;
    }

    /** The standard output of this process. */
    public static Stdout ofProcess() {
        return new Stdout(new FileOutputStream(FileDescriptor.out), new Pipe(FileDescriptor.out)::isBroken);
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

    /** Writes the text, followed by LF whatever the platform's line separator is. */
    public void line(String text) {
        write(text.getBytes(StandardCharsets.UTF_8));
        write('\n');
    }

    @Override
    public void flush() {
        attempt(buffered::flush);
    }

    /** Flushes; throws {@link BrokenPipeException} if the pipe is broken, even if there was nothing to write. */
    public void flushToReader() {
        flush();
        broken |= pipeBroken.getAsBoolean();
        if (broken) {
            throw new BrokenPipeException();
        }
    }

    @Override
    public void close() {
        flush();
    }

    /** Runs an I/O action. Only the first failure is reported, because every later flush would fail in the same way. */
    private void attempt(IoAction action) {
        if (broken || failed) {
            return;
        }
        try {
            action.run();
        } catch (IOException e) {
            broken = isBrokenPipe(e);
            failed = !broken;
            if (failed) {
                throw CommandFailure.failed("cannot write standard output: " + e.getMessage());
            }
        }
    }

    /** Detects EPIPE by the exception's message, because Java reports it in no other way. */
    private static boolean isBrokenPipe(IOException failure) {
        return String.valueOf(failure.getMessage()).toLowerCase(Locale.ROOT).contains("broken pipe");
    }
}
