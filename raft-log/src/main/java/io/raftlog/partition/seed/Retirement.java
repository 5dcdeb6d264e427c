package io.raftlog.partition.seed;

import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * The first half of "verify, then delete". A directory with records is never deleted when something takes its place. It is renamed to
 * {@code REPLICA.retired-ID}, and deleted only once the partition's leader has been verified to have all that it has.
 */
public final class Retirement {

    private static final String INFIX = ".retired-";

    private Retirement() {}

    /**
     * Durably renames a closed log's directory, unless it has no batches.
     *
     * @param replica the directory of the replica that the files belonged to, which may be {@code files} itself
     * @return false if there are no batches; the caller may then delete the files
     */
    public static boolean retire(Disk disk, Path files, Path replica) throws IOException {
        if (!disk.isDirectory(files) || !hasBatches(disk, files)) {
            return false;
        }
        disk.rename(files, replica.resolveSibling(replica.getFileName() + INFIX + UUID.randomUUID()));
        disk.syncDirectory(Objects.requireNonNull(replica.getParent()));
        return true;
    }

    /** Durably stores batches that a replica cannot take yet as a retired copy of their own. Replaces one with the same offset. */
    public static void keep(Disk disk, Path replica, long baseOffset, ByteBuffer batches) throws IOException {
        Path directory = replica.resolveSibling(replica.getFileName() + INFIX + baseOffset);
        disk.createDirectories(directory);
        disk.replace(directory.resolve("%020d.log".formatted(baseOffset)), batches);
    }

    /** The name of the replica's directory, from that of a retired one; empty for other names. */
    public static Optional<String> replicaOf(String name) {
        int end = name.indexOf(INFIX);
        return end < 0 ? Optional.empty() : Optional.of(name.substring(0, end));
    }

    /** Whether a retired directory was a whole replica, and not only the batches of {@link #keep}. */
    public static boolean isReplica(Path retired) {
        String name = retired.getFileName().toString();
        return name.indexOf('-', name.indexOf(INFIX) + INFIX.length()) > 0;
    }

    /** Durably makes a retired directory the replica's again, which must not exist. */
    public static void reinstate(Disk disk, Path retired, Path replica) throws IOException {
        disk.rename(retired, replica);
        disk.syncDirectory(Objects.requireNonNull(replica.getParent()));
    }

    private static boolean hasBatches(Disk disk, Path directory) throws IOException {
        for (String name : disk.list(directory)) {
            if (name.endsWith(".log") || name.endsWith(".log.swap")) {
                try (DiskFile file = disk.open(directory.resolve(name))) {
                    if (file.size() > 0) {
                        return true;
                    }
                }
            }
        }
        return false;
    }
}
