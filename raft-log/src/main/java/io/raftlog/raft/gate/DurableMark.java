package io.raftlog.raft.gate;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.log.disk.SmallFile;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.gate.DurableMarkContent.At;
import io.raftlog.raft.journal.Vote;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * A file that names an entry which is committed and on this replica's disk, the last journal record that was forced, and
 * the last vote. After a restart, the replica's files must reach at least these. A committed entry is never truncated,
 * and a truncation is a later record, so the mark only increases. A stale mark is therefore still valid, and writes
 * need no fsync. The mark is forced only so that a power failure leaves a recent value.
 *
 * <p>Two slots in different sectors get the same value, so that either one survives damage to the other:
 *
 * <pre>
 *   magic 8 | format version 4 | sequence 8 | term 8 | index 8 | log id 8 | record 8 | vote 8
 *   | CRC-32C of all before 4
 * </pre>
 *
 * <p>Thread-safe. Writes do not wait for a force in progress.
 */
public final class DurableMark implements AutoCloseable {
    static final String FILE = "durable.mark";

    private static final byte[] MAGIC = "RLogMark".getBytes(US_ASCII);
    private static final int VERSION = 1;
    private static final int SLOT_SPACING = 512;
    private static final int CRC_AT = 8 + Integer.BYTES + 6 * Long.BYTES;
    private static final int SLOT_BYTES = CRC_AT + Integer.BYTES;

    private static final ByteBuffer PADDING =
            ByteBuffer.allocate(SLOT_SPACING - SLOT_BYTES).asReadOnlyBuffer();
    private static final Slot NO_SLOT = new Slot(-1, new At(EntryPosition.NONE));

    private final Disk disk;
    private final Path path;
    /** Held while the file is forced, closed or replaced. If both locks are needed, this one is taken first. */
    private final Object forceLock = new Object();
    /** Replaced only while holding both {@link #forceLock} and {@code this}. */
    private DiskFile file;

    private final AtomicReference<At> latest;
    private volatile Consumer<DurableMark> onAdvance = mark -> {};
    /** The last value written to the file. */
    @GuardedBy("this")
    private At written;

    @GuardedBy("this")
    private long sequence;

    @GuardedBy("this")
    private boolean closed;
    /** The sequence number of the last write that is known to be durable. */
    @GuardedBy("forceLock")
    private long forcedThrough;

    private record Slot(long sequence, At content) {}

    private DurableMark(Disk disk, Path path, DiskFile file, Slot newest) {
        this.disk = disk;
        this.path = path;
        this.file = file;
        this.latest = new AtomicReference<>(newest.content());
        this.written = newest.content();
        this.sequence = newest.sequence();
        this.forcedThrough = newest.sequence();
    }

    /** Reads the mark in a directory without modifying it. */
    static DurableMarkContent read(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(FILE);
        if (!exists(disk, path)) {
            return new DurableMarkContent.Absent();
        }
        Slot newest = newest(path, readSlots(disk, path));
        return newest.sequence() < 0 ? new DurableMarkContent.Unreadable(path + " is damaged") : newest.content();
    }

    /**
     * Opens the mark in an existing directory. If the mark is missing or unreadable, creates a new mark at
     * {@link EntryPosition#NONE}. An existing mark is written again, because after a failed writeback it is in the page cache
     * only, and counts as clean there. It is durable after the next {@link #force}.
     */
    static DurableMark open(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(FILE);
        Slot newest = exists(disk, path) ? newest(path, readSlots(disk, path)) : NO_SLOT;
        if (newest.sequence() < 0) {
            disk.delete(path);
        }
        var mark = new DurableMark(disk, path, newest.sequence() < 0 ? disk.create(path) : disk.open(path), newest);
        synchronized (mark) {
            mark.writeSlot(newest.content());
        }
        if (newest.sequence() < 0) {
            mark.force();
            disk.syncDirectory(directory);
        }
        return mark;
    }

    private static boolean exists(Disk disk, Path path) throws IOException {
        Path directory = Objects.requireNonNull(path.getParent());
        return disk.isDirectory(directory) && disk.list(directory).contains(FILE);
    }

    /** Reads the bytes of both slots, ignoring anything after them. Returns none if they are unreadable. */
    private static ByteBuffer readSlots(Disk disk, Path path) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(2 * SLOT_SPACING);
        try (DiskFile file = disk.open(path)) {
            return bytes.slice(0, file.read(bytes, 0));
        } catch (CorruptLogException unreadable) {
            return bytes.limit(0);
        }
    }

    private static Slot newest(Path path, ByteBuffer bytes) throws NewerFormatException {
        Slot newest = NO_SLOT;
        for (int at = 0; at <= SLOT_SPACING && at + SLOT_BYTES <= bytes.limit(); at += SLOT_SPACING) {
            ByteBuffer slot = bytes.slice(at, SLOT_BYTES);
            boolean valid = slot.slice(0, MAGIC.length).equals(ByteBuffer.wrap(MAGIC))
                    && SmallFile.crcOf(slot, CRC_AT) == slot.getInt(CRC_AT);
            if (valid && slot.getInt(8) > VERSION) {
                throw new NewerFormatException(path, slot.getInt(8), VERSION);
            }
            if (valid && slot.getLong(12) > newest.sequence()) {
                newest = new Slot(
                        slot.getLong(12),
                        new At(
                                new EntryPosition(slot.getLong(20), slot.getLong(28)),
                                slot.getLong(36),
                                slot.getLong(44),
                                slot.getLong(52)));
            }
        }
        return newest;
    }

    /** @param listener called whenever the mark has a new value to write */
    void onAdvance(Consumer<DurableMark> listener) {
        onAdvance = listener;
    }

    /** The last entry that is known to be committed and on this disk. */
    public EntryPosition committed() {
        return Objects.requireNonNull(latest.get()).entry();
    }

    /** Raises the mark to an applied entry, in memory only. */
    public void advance(EntryPosition applied) {
        latest.updateAndGet(at ->
                applied.index() > at.entry().index() ? new At(applied, at.logId(), at.sequence(), at.vote()) : at);
        onAdvance.accept(this);
    }

    /**
     * Raises the mark to a journal record up to which all appends are durable, and writes it without a force. Must be called
     * before the appends are acknowledged, so that after a kill their damage cannot pass for a torn write.
     */
    public void flushed(long logId, long record) {
        raise(logId, record, 0);
    }

    /** Raises the mark to a durable vote, so that an older vote file is detected. */
    public void voted(long logId, Vote vote) {
        raise(logId, 0, vote.ordinal());
    }

    private void raise(long logId, long record, long vote) {
        latest.updateAndGet(at -> at.raised(logId, record, vote));
        try {
            write();
        } catch (IOException e) {
            // The background writer repeats the write, and halts the node.
        }
        onAdvance.accept(this);
    }

    /**
     * Writes the latest value, without forcing it. The value survives a process crash, but
     * not necessarily a power failure.
     */
    synchronized void write() throws IOException {
        At current = Objects.requireNonNull(latest.get());
        if (!closed && !current.equals(written)) {
            writeSlot(current);
        }
    }

    /** Writes and forces the latest value even if it has not changed, which repairs any damage. That is cheaper than a check. */
    public void refresh() throws IOException {
        synchronized (this) {
            if (!closed) {
                writeSlot(Objects.requireNonNull(latest.get()));
            }
        }
        force();
    }

    /** Forces the last written slot to disk, unless it is already durable. */
    void force() throws IOException {
        synchronized (forceLock) {
            long through;
            synchronized (this) {
                if (closed) {
                    return;
                }
                through = sequence;
            }
            if (forcedThrough < through) {
                file.force();
                forcedThrough = through;
            }
        }
    }

    /**
     * Recreates the mark durably after a seed has replaced the replica's directory, and advances the mark to the seed's
     * checkpoint. A crash before this call leaves no mark; the start gate then relies on the checkpoint and the Raft
     * log.
     */
    public void directoryReplaced(EntryPosition checkpoint) throws IOException {
        synchronized (forceLock) {
            synchronized (this) {
                if (closed) {
                    return;
                }
                file.close();
                advance(checkpoint);
                file = exists(disk, path) ? disk.open(path) : disk.create(path);
                writeSlot(Objects.requireNonNull(latest.get()));
            }
            force();
            disk.syncDirectory(Objects.requireNonNull(path.getParent()));
        }
    }

    @GuardedBy("this")
    private void writeSlot(At content) throws IOException {
        sequence++;
        var slot = ByteBuffer.allocate(SLOT_BYTES)
                .put(MAGIC)
                .putInt(VERSION)
                .putLong(sequence)
                .putLong(content.entry().term())
                .putLong(content.entry().index())
                .putLong(content.logId())
                .putLong(content.sequence())
                .putLong(content.vote());
        slot.putInt(SmallFile.crcOf(slot, CRC_AT)).flip();
        file.write(List.of(slot, PADDING, slot), 0);
        written = content;
    }

    /** Writes and forces the latest value, and closes the file. Idempotent. */
    @Override
    public void close() throws IOException {
        synchronized (forceLock) {
            try {
                write();
                force();
            } finally {
                synchronized (this) {
                    closed = true;
                    file.close();
                }
            }
        }
    }
}
