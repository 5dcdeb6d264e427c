package io.raftlog.raft.gate;

import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The clean-shutdown marker file, which records the last entry of each Raft log. It is deleted before any log is
 * reopened, so its presence proves that nothing was written since the shutdown.
 *
 * <p>Confined to one thread.
 */
final class CleanShutdown {
    private static final Logger LOG = LoggerFactory.getLogger(CleanShutdown.class);
    /** The magic number: the ASCII bytes {@code RLST}. */
    static final int MAGIC = 0x524C5354;

    static final int VERSION = 1;
    static final String FILE = "clean-shutdown";
    private static final int GROUP_BYTES = 4 * Long.BYTES;

    private final Disk disk;
    private final Path raftDirectory;
    private final ChecksummedFile file;

    CleanShutdown(Disk disk, Path raftDirectory) {
        this.disk = disk;
        this.raftDirectory = raftDirectory;
        this.file = new ChecksummedFile(disk, raftDirectory.resolve(FILE), MAGIC, VERSION);
    }

    /** Writes the file and makes it durable. */
    void write(Map<UUID, EntryPosition> groups) throws IOException {
        var content = ByteBuffer.allocate(groups.size() * GROUP_BYTES);
        groups.forEach((group, last) -> content.putLong(group.getMostSignificantBits())
                .putLong(group.getLeastSignificantBits())
                .putLong(last.term())
                .putLong(last.index()));
        file.write(content.flip());
    }

    /** Reads the file and durably deletes it. Returns an empty map if the node was not shut down cleanly. */
    Map<UUID, EntryPosition> readAndDelete() throws IOException {
        Map<UUID, EntryPosition> groups = new HashMap<>();
        try {
            file.read(CleanShutdown::decode).ifPresent(groups::putAll);
        } catch (CorruptLogException e) {
            LOG.warn(
                    "the record of the clean shutdown cannot be read; Raft logs are checked without it: {}",
                    e.toString());
        }
        disk.delete(file.path());
        disk.syncDirectory(raftDirectory);
        return groups;
    }

    private static Map<UUID, EntryPosition> decode(ByteBuffer content) {
        var groups = new HashMap<UUID, EntryPosition>();
        while (content.hasRemaining()) {
            groups.put(
                    new UUID(content.getLong(), content.getLong()),
                    new EntryPosition(content.getLong(), content.getLong()));
        }
        return groups;
    }
}
