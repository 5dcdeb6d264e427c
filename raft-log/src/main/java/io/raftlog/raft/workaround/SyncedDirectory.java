package io.raftlog.raft.workaround;

import io.raftlog.log.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Syncs a directory after Ratis has created or renamed files in it. The sync is skipped if the directory's modification
 * time is unchanged.
 *
 * <p>Defect: votes and members are renamed into place without a sync of the directory.
 * Ratis 3.3.0 · Upstream: none found · Test: {@code SyncedDirectoryTest}
 *
 * <p>Thread-safe.
 */
public final class SyncedDirectory {
    /** The longest clock tick that a file system is assumed to use for modification times. */
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final Disk disk;
    private final Path directory;
    /**
     * The directory's last observed modification time. {@link #seenNanos} is the {@code System.nanoTime()} at which
     * this value was first observed.
     */
    private @Nullable FileTime seen;

    private long seenNanos;
    /**
     * Whether the directory was synced at least one clock tick after its modification time {@link #seen}. If so, any
     * later change gets a different modification time and is detected.
     */
    private boolean settled;

    public SyncedDirectory(Disk disk, Path directory) {
        this.disk = disk;
        this.directory = directory;
    }

    /** Makes all earlier changes to the directory's entries durable. */
    public synchronized void settle() throws IOException {
        long nowNanos = System.nanoTime();
        FileTime changedAt = Files.getLastModifiedTime(directory);
        boolean unchanged = changedAt.equals(seen);
        if (unchanged && settled) {
            return;
        }
        disk.syncDirectory(directory);
        // A second change within one tick of the file system's clock would not alter the modification time. So let
        // every call sync until that tick has passed.
        settled = unchanged && nowNanos - seenNanos > TICK_NANOS;
        if (!unchanged) {
            seen = changedAt;
            seenNanos = nowNanos;
        }
    }
}
