package io.raftlog.partition.seed;

import io.raftlog.log.LogSplice;
import io.raftlog.log.disk.Disk;
import io.raftlog.raft.EntryPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Replaces a replica's directory by a complete seed. A crash at any moment leaves the old files or the new ones. Each
 * row below shows the directories that exist after a step, and what a crash at that point means:
 *
 * <pre>
 *   UUID   UUID.seed (complete)                 nothing has happened
 *          UUID.seed (complete)  UUID.replaced  recover() completes the installation
 *   UUID                         UUID.replaced  recover() completes the installation
 *   UUID                                        done; the old files are retired, see {@link Retirement}
 * </pre>
 *
 * Each step is durable before the next. A seed that has only the tail of the log gets the replica's earlier segments
 * between the second and the third row.
 *
 * <p>Used by one thread at a time.
 */
public final class SeedInstallation {
    private static final String SEED = ".seed";
    private static final String REPLACED = ".replaced";

    private final Disk disk;
    private final Path replica;

    /** @param replica the replica's directory; seeding also uses its {@link #siblings} */
    public SeedInstallation(Disk disk, Path replica) {
        this.disk = disk;
        this.replica = replica.toAbsolutePath();
    }

    /** Returns the temporary directories that seeding may create next to the replica's directory. */
    public static List<Path> siblings(Path replica) {
        return List.of(sibling(replica, SEED), sibling(replica, REPLACED));
    }

    /** Directory into which a seed is received. */
    public Path incoming() {
        return sibling(replica, SEED);
    }

    private Path replaced() {
        return sibling(replica, REPLACED);
    }

    private static Path sibling(Path replica, String suffix) {
        return replica.resolveSibling(replica.getFileName() + suffix);
    }

    private Path parent() {
        Path parent = replica.getParent();
        if (parent == null) {
            throw new IllegalStateException(replica + " cannot be a replica's directory");
        }
        return parent;
    }

    /** Installs the seed. No file of the replica may be open. */
    public void install() throws IOException {
        recover();
        if (completed().isEmpty()) {
            throw new IOException(incoming() + " holds no complete seed");
        }
        if (Files.isDirectory(replica)) {
            disk.rename(replica, replaced());
            disk.syncDirectory(parent());
        }
        moveIntoPlace();
    }

    /** Completes an installation that a crash interrupted. Must be called before the replica's files are read. */
    public void recover() throws IOException {
        if (!Files.isDirectory(replaced())) {
            return;
        }
        if (Files.isDirectory(replica)) {
            retireReplaced();
        } else if (completed().isPresent()) {
            moveIntoPlace();
        } else {
            throw new IOException(replica + " is missing, and the seed in " + incoming()
                    + " is incomplete; the old files are in " + replaced());
        }
    }

    private void moveIntoPlace() throws IOException {
        LogSplice.join(disk, replaced(), incoming());
        disk.rename(incoming(), replica);
        disk.syncDirectory(parent());
        retireReplaced();
    }

    /** Takes away the files that a seed has replaced, if there are any. The seed may have damaged batches that are intact in them. */
    public void retireReplaced() throws IOException {
        if (!Retirement.retire(disk, replaced(), replica)) {
            discard(replaced());
        }
    }

    /** The last Raft entry included in the complete seed; empty if there is none. */
    public Optional<EntryPosition> completed() throws IOException {
        return Files.isDirectory(incoming()) ? SeedMarker.read(disk, incoming()) : Optional.empty();
    }

    /** Deletes the seed, complete or not. */
    void discardIncoming() throws IOException {
        discard(incoming());
    }

    private void discard(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return;
        }
        for (String name : disk.list(directory)) {
            disk.delete(directory.resolve(name));
        }
        disk.delete(directory);
        disk.syncDirectory(parent());
    }
}
