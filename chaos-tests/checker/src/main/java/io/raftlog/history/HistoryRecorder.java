package io.raftlog.history;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Appends events to a history file as they occur. Each event is written to the operating system before the call
 * returns: if this process dies, at most the last line is incomplete. Keeps no events in memory.
 *
 * <p>Thread-safe. Events get their number and time in the order in which they are written: call {@link #invoke} before
 * the operation, and {@link #ok}, {@link #fail} or {@link #info} after it has returned.
 */
public final class HistoryRecorder implements Closeable {
    /** The process number of nemesis events. */
    public static final long NEMESIS = -1;

    private final Path file;
    private final OutputStream out;
    private final LongSupplier clock;
    private long nextIndex;
    private @Nullable IOException failure;

    private HistoryRecorder(Path file, LongSupplier clock) throws IOException {
        this.file = file;
        this.clock = clock;
        // Write without a buffer, because buffered events would be lost if the process died.
        this.out = Files.newOutputStream(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    }

    /** Creates a new file, and uses this machine's monotonic clock. Fails if the file exists. */
    public static HistoryRecorder create(Path file) throws IOException {
        return create(file, System::nanoTime);
    }

    /** Like {@link #create(Path)}, but uses the given clock, which must be monotonic. */
    public static HistoryRecorder create(Path file, LongSupplier clock) throws IOException {
        return new HistoryRecorder(file, clock);
    }

    /** Records that the process is about to begin an operation. */
    public long invoke(long process, String function, EventPayload payload, Details details) {
        return record(process, EventType.INVOKE, function, payload, details);
    }

    /** Records that the operation succeeded. */
    public long ok(long process, String function, EventPayload payload, Details details) {
        return record(process, EventType.OK, function, payload, details);
    }

    /**
     * Records that the operation failed and will never take effect. For timeouts, lost connections and server errors,
     * use {@link #info}.
     */
    public long fail(long process, String function, EventPayload payload, Details details) {
        return record(process, EventType.FAIL, function, payload, details);
    }

    /**
     * Records that the outcome of the operation is unknown. The caller must continue with a new process number and a
     * new client.
     */
    public long info(long process, String function, EventPayload payload, Details details) {
        return record(process, EventType.INFO, function, payload, details);
    }

    /** Records that a fault was injected or healed, or an observation about the cluster. */
    public long nemesis(String function, EventPayload payload, Details details) {
        return record(NEMESIS, EventType.NEMESIS, function, payload, details);
    }

    /**
     * Writes an event and returns its number.
     *
     * @throws UncheckedIOException if writing fails. Every later call then fails too, because a history must not have
     *     gaps
     */
    public long record(long process, EventType type, String function, EventPayload payload, Details details) {
        String fields = EventWriter.fields(process, type, function, payload, details);
        synchronized (this) {
            if (failure != null) {
                throw new UncheckedIOException("recording to " + file + " has failed before", failure);
            }
            long index = nextIndex;
            String line = EventWriter.recorded(index, clock.getAsLong(), fields) + "\n";
            try {
                out.write(line.getBytes(StandardCharsets.UTF_8));
            } catch (IOException e) {
                failure = e;
                throw new UncheckedIOException("cannot record to " + file, e);
            }
            nextIndex++;
            return index;
        }
    }

    /** The number of events written. */
    public synchronized long size() {
        return nextIndex;
    }

    @Override
    public synchronized void close() throws IOException {
        if (failure == null) {
            failure = new IOException("the recorder is closed");
        }
        out.close();
    }
}
