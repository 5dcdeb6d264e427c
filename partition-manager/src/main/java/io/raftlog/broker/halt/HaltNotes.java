package io.raftlog.broker.halt;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code halted} in a data directory, which records the node's most recent halts as text.
 *
 * <p>The file is preallocated with a fixed number of slots, which are overwritten in rotation. Writing a note therefore
 * needs no free disk space, and a torn write damages only one note.
 *
 * <p>Thread-safe.
 */
public final class HaltNotes {
    static final String FILE = "halted";
    /** The number of notes that are kept. */
    static final int SLOTS = 4;

    static final int SLOT_BYTES = 4096;

    private final Path file;
    private final int nodeId;

    private HaltNotes(Path file, int nodeId) {
        this.file = file;
        this.nodeId = nodeId;
    }

    /** Creates the file if it does not exist. */
    public static HaltNotes open(Path dataDirectory, int nodeId) throws IOException {
        Path file = dataDirectory.resolve(FILE);
        if (!Files.exists(file) || Files.size(file) < SLOTS * SLOT_BYTES) {
            byte[] blank = new byte[SLOTS * SLOT_BYTES];
            Arrays.fill(blank, (byte) '\n');
            Path temporary = file.resolveSibling(FILE + ".new");
            try (FileChannel channel = FileChannel.open(
                    temporary,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.WRITE)) {
                writeAt(channel, 0, ByteBuffer.wrap(blank));
            }
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
            try (FileChannel directory = FileChannel.open(dataDirectory, StandardOpenOption.READ)) {
                directory.force(true);
            }
        }
        return new HaltNotes(file, nodeId);
    }

    /** Reads the notes in a data directory, oldest first, and skips unreadable ones. The node may be running. */
    public static List<HaltNote> in(Path dataDirectory) {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(dataDirectory.resolve(FILE))) {
            bytes = in.readNBytes(SLOTS * SLOT_BYTES);
        } catch (IOException e) {
            // The file is missing or unreadable, so no halts are known.
            return List.of();
        }
        List<HaltNote> notes = new ArrayList<>();
        for (int at = 0; at + SLOT_BYTES <= bytes.length; at += SLOT_BYTES) {
            HaltNoteFormat.parse(new String(bytes, at, SLOT_BYTES, UTF_8)).ifPresent(notes::add);
        }
        notes.sort(Comparator.comparingLong(HaltNote::number));
        return List.copyOf(notes);
    }

    /** Deletes the notes of a stopped node, so that the crash loop guard lets it start again. */
    public static void forget(Path dataDirectory) throws IOException {
        Files.deleteIfExists(dataDirectory.resolve(FILE));
    }

    /** All notes, the oldest first. */
    public List<HaltNote> all() {
        return in(directory());
    }

    /** The latest note. */
    public Optional<HaltNote> last() {
        List<HaltNote> notes = all();
        return notes.isEmpty() ? Optional.empty() : Optional.of(notes.getLast());
    }

    Path file() {
        return file;
    }

    Path directory() {
        return file.resolveSibling("");
    }

    /** Writes a note over the oldest one; returns once it is on disk. */
    public HaltNote write(@Nullable UUID group, String reason, Throwable cause) throws IOException {
        long number = last().map(HaltNote::number)
                        .filter(last -> last > 0 && last < Long.MAX_VALUE)
                        .orElse(0L)
                + 1;
        HaltNote note = HaltNote.of(
                number, Instant.now(), nodeId, ProcessHandle.current().pid(), group, reason, cause);
        byte[] slot = new byte[SLOT_BYTES];
        Arrays.fill(slot, (byte) '\n');
        byte[] text = HaltNoteFormat.print(note).getBytes(UTF_8);
        System.arraycopy(text, 0, slot, 0, Math.min(text.length, SLOT_BYTES));
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            writeAt(channel, number % SLOTS * SLOT_BYTES, ByteBuffer.wrap(slot));
        }
        return note;
    }

    private static void writeAt(FileChannel channel, long position, ByteBuffer bytes) throws IOException {
        long at = position;
        while (bytes.hasRemaining()) {
            at += channel.write(bytes, at);
        }
        channel.force(true);
    }
}
