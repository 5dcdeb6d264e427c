package io.raftlog.partition.seed;

import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A file that marks a directory as a complete, durable seed and records the seed's last Raft entry. The file is kept
 * after the installation. It tells recovery that this entry may be missing from the replica's Raft log.
 *
 * <p>Its content is the entry's term, 8 bytes, and index, 8 bytes.
 */
public final class SeedMarker {
    private static final String NAME = "seeded";
    /** {@code RLSD}: raftlog seed. */
    private static final int MAGIC = 0x524C5344;

    private static final int VERSION = 1;
    private static final int BYTES = 2 * Long.BYTES;

    private SeedMarker() {}

    private static ChecksummedFile in(Disk disk, Path directory) {
        return new ChecksummedFile(disk, directory.resolve(NAME), MAGIC, VERSION);
    }

    /** Writes the marker. On return, the marker and all earlier changes to the directory are durable. */
    public static void write(Disk disk, Path directory, EntryPosition position) throws IOException {
        in(disk, directory)
                .write(ByteBuffer.allocate(BYTES)
                        .putLong(position.term())
                        .putLong(position.index())
                        .flip());
    }

    /** Durably removes the marker. Must be called before the directory's content is changed. */
    static void remove(Disk disk, Path directory) throws IOException {
        disk.delete(directory.resolve(NAME));
        disk.syncDirectory(directory);
    }

    /**
     * Whether an installed seed ends with this entry. False if the marker is damaged, which only makes the start gate
     * stricter.
     */
    public static boolean marks(Disk disk, Path directory, EntryPosition entry) throws IOException {
        try {
            return read(disk, directory).equals(Optional.of(entry));
        } catch (CorruptLogException damaged) {
            return false;
        }
    }

    /** The last Raft entry that the seed includes; empty if the directory has no marker. */
    public static Optional<EntryPosition> read(Disk disk, Path directory) throws IOException {
        Optional<ByteBuffer> content = in(disk, directory).read();
        if (content.isEmpty()) {
            return Optional.empty();
        }
        if (content.get().remaining() != BYTES) {
            throw new CorruptLogException(directory.resolve(NAME), 0, "does not hold a term and an index");
        }
        return Optional.of(
                new EntryPosition(content.get().getLong(), content.get().getLong()));
    }
}
