package io.raftlog.raft.workaround;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.log.disk.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * A backup copy of a replica's vote and of its group's membership.
 *
 * <p>Defect: Ratis replaces the vote file and the members file even if the new file could not be written. And a replica
 * can vote twice in a term, because an election does not hold its replica's lock.
 * Ratis 3.3.0 · Upstream: none found for the files, second vote caused by RATIS-1995 · Test: {@code TornVotesTest},
 * {@code VoteBackupProperties}
 *
 * <p>A vote is written to the backup before it is sent to any other node. So if the backup has an older term than the
 * Raft log, this replica has sent no vote in the later terms. Within a term, a vote in the backup never changes. A vote
 * is sent only if it matches the backup, so at most one vote is sent per term (Raft, section 5.2).
 *
 * <p>The file is preallocated, so writes succeed on a full disk. It has two slots of 8 KiB, which are written in turn.
 * A slot has these fields, with sizes in bytes:
 *
 * <pre>
 *   magic 8 | format version 4 | sequence 8 | term 8 | bytes of the vote 4
 *   | bytes of the members 4 (-1 none, -2 left out)
 *   | the vote, a member's name | the members, a LogEntryProto | zeros | CRC-32C of all before 4
 * </pre>
 *
 * <p>A torn write leaves the other slot intact and loses nothing: the new vote was not sent yet, Ratis' own files were
 * complete, and the next start writes both slots again. However, a torn slot looks the same as a slot that was damaged
 * after its vote was sent. So a backup with only one intact slot is just a lower bound for the vote, and nothing is
 * restored from it.
 *
 * <p>The file is in the group's directory, and is moved and deleted with the Raft log. Thread-safe.
 */
public final class VoteBackup {
    public static final String FILE = "votes.copy";
    public static final int SLOT_BYTES = 8 << 10;

    private static final byte[] MAGIC = "RLogVote".getBytes(US_ASCII);
    private static final int VERSION = 1;
    private static final int VERSION_AT = 8;
    private static final int SEQUENCE_AT = VERSION_AT + Integer.BYTES;
    private static final int CONTENT_AT = SEQUENCE_AT + Long.BYTES;
    private static final int CRC_AT = SLOT_BYTES - Integer.BYTES;
    private static final int MAX_BYTES = CRC_AT - CONTENT_AT;
    private static final Slot NO_SLOT = new Slot(-1, SavedVote.NOTHING);

    private final Disk disk;
    private final Path directory;
    private Slot newest;
    /** Whether both slots have been written, which means that the file is fully allocated. */
    private boolean allocated;

    private record Slot(long sequence, SavedVote content) {}

    private VoteBackup(Disk disk, Path directory, Slot newest, boolean allocated) {
        this.disk = disk;
        this.directory = directory;
        this.newest = newest;
        this.allocated = allocated;
    }

    /** Reads the backup in a group's directory without modifying it. */
    public static VoteBackupContent read(Disk disk, Path directory) throws IOException {
        Optional<ByteBuffer> bytes = bytes(disk, directory);
        Path path = directory.resolve(FILE);
        if (bytes.isEmpty()) {
            return new VoteBackupContent.Unreadable(path + " is missing");
        }
        List<Slot> valid = validSlots(path, bytes.get());
        if (valid.isEmpty()) {
            return new VoteBackupContent.Unreadable(path + " is damaged");
        }
        return new VoteBackupContent.Of(
                newest(valid).content(),
                valid.size() == 2 ? Optional.empty() : Optional.of("one half of " + path + " is damaged"));
    }

    /**
     * Opens the backup in a group's existing directory and updates it from the original files. A missing or unreadable
     * backup is recreated. The start gate must already have checked the original files.
     */
    public static VoteBackup open(Disk disk, Path directory) throws IOException {
        VoteBackup copy = at(disk, directory);
        copy.settle();
        return copy;
    }

    /** Opens the backup in a group's directory, but does not update it from Ratis' own files. */
    static VoteBackup at(Disk disk, Path directory) throws IOException {
        List<Slot> valid =
                validSlots(directory.resolve(FILE), bytes(disk, directory).orElse(ByteBuffer.allocate(0)));
        return new VoteBackup(disk, directory, newest(valid), valid.size() == 2);
    }

    /** Reads the bytes of both slots, or fewer if the file is short. Returns empty if there is no file. */
    private static Optional<ByteBuffer> bytes(Disk disk, Path directory) throws IOException {
        if (!disk.list(directory).contains(FILE)) {
            return Optional.empty();
        }
        var bytes = ByteBuffer.allocate(2 * SLOT_BYTES);
        try (DiskFile file = disk.open(directory.resolve(FILE))) {
            file.read(bytes, 0);
        }
        return Optional.of(bytes.flip());
    }

    private static Slot newest(List<Slot> valid) {
        return valid.stream().max(Comparator.comparingLong(Slot::sequence)).orElse(NO_SLOT);
    }

    private static List<Slot> validSlots(Path path, ByteBuffer bytes) throws NewerFormatException {
        var valid = new ArrayList<Slot>();
        for (int at = 0; at + SLOT_BYTES <= bytes.limit(); at += SLOT_BYTES) {
            ByteBuffer slot = bytes.slice(at, SLOT_BYTES);
            if (!slot.slice(0, MAGIC.length).equals(ByteBuffer.wrap(MAGIC))
                    || SmallFile.crcOf(slot, CRC_AT) != slot.getInt(CRC_AT)) {
                continue;
            }
            if (slot.getInt(VERSION_AT) > VERSION) {
                throw new NewerFormatException(path, slot.getInt(VERSION_AT), VERSION);
            }
            SavedVote.readFrom(slot.slice(CONTENT_AT, MAX_BYTES))
                    .ifPresent(content -> valid.add(new Slot(slot.getLong(SEQUENCE_AT), content)));
        }
        return valid;
    }

    /**
     * Durably updates the backup from the originals, Ratis' vote file and members file, if they have changed. A
     * different vote in the same term does not replace the one in the backup.
     *
     * @throws IOException if I/O fails, or if the original files are damaged or have an older term than the backup. The
     *     caller must then send no vote
     */
    public synchronized void settle() throws IOException {
        Path current = VoteFiles.current(directory);
        VoteFiles files = VoteFiles.read(current);
        if (files.problem().isPresent()) {
            throw new IOException(files.problem().get());
        }
        Vote saved = newest.content().vote();
        if (files.vote().term() < saved.term()) {
            throw new IOException("raft-meta in " + current + " has " + files.vote() + ", but its backup has " + saved);
        }
        Vote vote = saved.isForgottenBy(files.vote()) ? saved : files.vote();
        save(SavedVote.of(vote, files.members(), MAX_BYTES));
    }

    /**
     * Updates the backup with {@link #settle}, then returns whether this replica voted for {@code votedFor} in
     * {@code term}. The vote may be sent only if the result is true. Returns false if the replica has moved on to a
     * later term.
     */
    public synchronized boolean confirms(long term, String votedFor) throws IOException {
        if (term < newest.content().vote().term()) {
            // The vote is obsolete. Skip settle(), which could fail on a stale vote file: Ratis writes that file
            // without a lock, so an older term may overwrite a newer one.
            return false;
        }
        settle();
        return newest.content().vote().equals(new Vote(term, votedFor));
    }

    /** Writes the vote, and forces it to disk before returning. */
    public synchronized void save(SavedVote content) throws IOException {
        if (!allocated) {
            writeBoth(content);
        } else if (!content.equals(newest.content())) {
            write(content);
        }
    }

    private void writeBoth(SavedVote content) throws IOException {
        Path path = directory.resolve(FILE);
        var next = new Slot(newest.sequence() + 1, content);
        var slots = new ByteBuffer[2];
        slots[at(next)] = bytesOf(next);
        var last = new Slot(next.sequence() + 1, content);
        slots[at(last)] = bytesOf(last);
        try (DiskFile file = disk.list(directory).contains(FILE) ? disk.open(path) : disk.create(path)) {
            file.write(List.of(slots), 0);
            file.force();
        }
        disk.syncDirectory(directory);
        newest = last;
        allocated = true;
    }

    private void write(SavedVote content) throws IOException {
        var next = new Slot(newest.sequence() + 1, content);
        try (DiskFile file = disk.open(directory.resolve(FILE))) {
            file.write(List.of(bytesOf(next)), (long) at(next) * SLOT_BYTES);
            file.force();
        }
        newest = next;
    }

    private static int at(Slot slot) {
        return (int) (slot.sequence() & 1);
    }

    private static ByteBuffer bytesOf(Slot slot) {
        var bytes = ByteBuffer.allocate(SLOT_BYTES).put(MAGIC).putInt(VERSION).putLong(slot.sequence());
        slot.content().writeTo(bytes);
        return bytes.putInt(CRC_AT, SmallFile.crcOf(bytes, CRC_AT)).rewind();
    }

    /** Whether the backup holds this configuration, regardless of the term and index of its entry. */
    public synchronized boolean hasMembers(RaftConfigurationProto members) {
        try {
            return newest.content().members().isPresent()
                    && LogEntryProto.parseFrom(newest.content().members().get())
                            .getConfigurationEntry()
                            .equals(members);
        } catch (InvalidProtocolBufferException e) {
            return false;
        }
    }
}
