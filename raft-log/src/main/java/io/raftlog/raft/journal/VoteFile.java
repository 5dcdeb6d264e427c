package io.raftlog.raft.journal;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import io.raftlog.log.disk.NewerFormatException;
import io.raftlog.log.disk.SmallFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A replica's durable {@link Vote}. It is not in the journal, because a lost vote leaves no trace by which its loss could
 * be detected.
 *
 * <p>The file has two copies, each in a block of its own. They are overwritten in place and forced one after the other,
 * before the vote is sent. So whichever copy is torn or damaged, the other has every vote that was sent.
 *
 * <pre>
 *   magic 4 | format version 4 | term 8 | bytes of the name 4 | name | zeros | CRC-32C of all before 4
 * </pre>
 *
 * <p>Thread-safe.
 */
public final class VoteFile {
    public static final String FILE = "vote";
    public static final int COPY_BYTES = 4 << 10;

    /** The ASCII bytes {@code RLVO}. */
    private static final int MAGIC = 0x524C564F;

    private static final int VERSION = 1;
    private static final int NAME_AT = 3 * Integer.BYTES + Long.BYTES;
    private static final int CRC_AT = COPY_BYTES - Integer.BYTES;

    private final Disk disk;
    private final Path path;

    @GuardedBy("this")
    private Vote vote;

    private VoteFile(Disk disk, Path path, Vote vote) {
        this.disk = disk;
        this.path = path;
        this.vote = vote;
    }

    /**
     * Reads the vote in a group's existing directory; empty if there is no file.
     *
     * @throws CorruptLogException if both copies are damaged
     */
    public static Optional<Vote> read(Disk disk, Path directory) throws IOException {
        if (!disk.list(directory).contains(FILE)) {
            return Optional.empty();
        }
        Path path = directory.resolve(FILE);
        try (DiskFile file = disk.open(path)) {
            Optional<Vote> first = readCopy(file, path, 0);
            Optional<Vote> second = readCopy(file, path, 1);
            // The first copy is written first, so it is never the older one, unless the disk has lost a write.
            return Optional.of(first.filter(
                            vote -> second.filter(other -> other.follows(vote)).isEmpty())
                    .or(() -> second)
                    .orElseThrow(() -> new CorruptLogException(path, 0, "both copies of the vote are damaged")));
        }
    }

    private static Optional<Vote> readCopy(DiskFile file, Path path, int copy) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(COPY_BYTES);
        try {
            file.read(bytes, (long) copy * COPY_BYTES);
        } catch (CorruptLogException unreadable) {
            return Optional.empty();
        }
        if (bytes.rewind().getInt() != MAGIC || bytes.getInt(CRC_AT) != SmallFile.crcOf(bytes, CRC_AT)) {
            return Optional.empty();
        }
        int version = bytes.getInt();
        if (version > VERSION) {
            throw new NewerFormatException(path, version, VERSION);
        }
        long term = bytes.getLong();
        int nameBytes = bytes.getInt();
        return term < 0 || nameBytes < 0 || nameBytes > CRC_AT - NAME_AT
                ? Optional.empty()
                : Optional.of(new Vote(
                        term, UTF_8.decode(bytes.slice(NAME_AT, nameBytes)).toString()));
    }

    /** Opens the file in a group's existing directory, or creates it. Both copies are intact and durable afterwards. */
    public static VoteFile open(Disk disk, Path directory) throws IOException {
        Path path = directory.resolve(FILE);
        Optional<Vote> found = read(disk, directory);
        Vote vote = found.orElse(Vote.NONE);
        if (found.isEmpty()) {
            disk.replace(
                    path,
                    ByteBuffer.allocate(2 * COPY_BYTES)
                            .put(encode(vote))
                            .put(encode(vote))
                            .flip());
            return new VoteFile(disk, path, vote);
        }
        if (vote.equals(Vote.NONE)) {
            // A process that was killed while it created the file may have left its name in the page cache only.
            disk.syncDirectory(directory);
        }
        try (DiskFile file = disk.open(path)) {
            // A good copy may be in the page cache only. After a failed writeback its page even counts as clean, so a
            // force alone would not write it. Tearing this write does no harm, because it changes no byte of an intact
            // copy.
            List<Integer> others = new ArrayList<>();
            for (int copy = 0; copy < 2; copy++) {
                if (readCopy(file, path, copy).equals(found)) {
                    file.write(List.of(encode(vote)), (long) copy * COPY_BYTES);
                } else {
                    others.add(copy);
                }
            }
            file.force();
            for (int copy : others) {
                writeCopy(file, copy, vote);
            }
        }
        return new VoteFile(disk, path, vote);
    }

    /** The durable vote. */
    public synchronized Vote vote() {
        return vote;
    }

    /**
     * Makes a vote durable.
     *
     * @throws IllegalStateException if it would go back to an earlier term, or change the vote of its term
     * @throws IOException if a write fails. The node must then halt
     */
    public synchronized void save(Vote next) throws IOException {
        if (next.follows(vote)) {
            try (DiskFile file = disk.open(path)) {
                writeCopy(file, 0, next);
                writeCopy(file, 1, next);
            }
            vote = next;
        } else if (!next.equals(vote)) {
            throw new IllegalStateException(path + " has " + vote + ", which " + next + " must not replace");
        }
    }

    /**
     * Writes each copy again that differs from the vote on the device. Returns the damage; empty if there was none.
     *
     * @throws IOException if a write fails. The node must then halt
     */
    public synchronized Optional<String> scrub() throws IOException {
        Optional<String> damage = Optional.empty();
        for (int copy = 0; copy < 2; copy++) {
            if (isDamaged(copy)) {
                damage = Optional.of(path + " has a damaged copy at byte " + copy * COPY_BYTES);
                try (DiskFile file = disk.open(path)) {
                    writeCopy(file, copy, vote);
                }
            }
        }
        return damage;
    }

    @GuardedBy("this")
    private boolean isDamaged(int copy) {
        try (DiskFile device = disk.openUncached(path)) {
            return !readCopy(device, path, copy).equals(Optional.of(vote));
        } catch (IOException notChecked) {
            // The replica may have been removed just now, or the process may lack file descriptors.
            return false;
        }
    }

    private static void writeCopy(DiskFile file, int copy, Vote vote) throws IOException {
        file.write(List.of(encode(vote)), (long) copy * COPY_BYTES);
        file.force();
    }

    private static ByteBuffer encode(Vote vote) {
        byte[] name = vote.votedFor().getBytes(UTF_8);
        ByteBuffer bytes = ByteBuffer.allocate(COPY_BYTES)
                .putInt(MAGIC)
                .putInt(VERSION)
                .putLong(vote.term())
                .putInt(name.length)
                .put(name);
        return bytes.putInt(CRC_AT, SmallFile.crcOf(bytes, CRC_AT)).rewind();
    }
}
