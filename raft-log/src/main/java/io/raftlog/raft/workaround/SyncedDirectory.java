package io.raftlog.raft.workaround;

import io.raftlog.log.disk.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Makes files durable that Ratis created or renamed in a directory. If nothing changed, it only reads the directory's
 * modification time.
 *
 * <p>Defect: votes and log files are renamed into place without a sync of the directory.
 * Ratis 3.3.0 · Upstream: none found · Test: {@code SyncedDirectoryTest}
 *
 * <p>Thread-safe.
 */
public final class SyncedDirectory {
    /** Upper limit for the resolution of file systems' modification times. */
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final Disk disk;
    private final Path directory;
    /**
     * The modification time at the last check, and when that was. The two use different clocks and must not be
     * compared.
     */
    private @Nullable FileTime seen;

    private long seenNanos;
    /** Whether everything was durable at that modification time, and any later change will alter it. */
    private boolean settled;

    public SyncedDirectory(Disk disk, Path directory) {
        this.disk = disk;
        this.directory = directory;
    }

    /** Returns once all earlier changes of the directory's entries are durable. */
    public synchronized void settle() throws IOException {
        long nowNanos = System.nanoTime();
        FileTime changedAt = Files.getLastModifiedTime(directory);
        boolean unchanged = changedAt.equals(seen);
        if (unchanged && settled) {
            return;
        }
        disk.syncDirectory(directory);
        // A change within the same clock tick would not alter the modification time, so until the tick is over every
        // call syncs.
        settled = unchanged && nowNanos - seenNanos > TICK_NANOS;
        if (!unchanged) {
            seen = changedAt;
            seenNanos = nowNanos;
        }
    }
}
