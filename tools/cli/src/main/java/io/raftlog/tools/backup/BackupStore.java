package io.raftlog.tools.backup;

import io.raftlog.tools.admin.output.CommandFailure;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A place that holds backups: a {@link BackupFolder} or a {@link BackupBucket}. Its {@code toString} is its location. A backup is named after
 * its start time, so names sort by age.
 *
 * <p>Thread-safe. Methods throw a {@link CommandFailure} that names a damaged manifest.
 */
public interface BackupStore extends AutoCloseable {
    /** The regular expression of a backup's name. It is strict, so that a user's files are never mistaken for a backup and deleted. */
    String NAME = "\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\d\\.\\d{3}Z";

    /** The beginning of the warning of {@link #pin}. */
    String CANNOT_PIN = "a backup with --keep may delete this one during the restore, because it cannot be pinned: ";

    static String nameOf(Instant begun) {
        return DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss.SSS'Z'").format(begun.atOffset(ZoneOffset.UTC));
    }

    /** Returns the backup that the location names, or else the newest complete backup in it. Throws if there is none. */
    StoredBackup find() throws IOException;

    /** Returns the complete backups, newest first. */
    List<StoredBackup> list() throws IOException;

    /** @param selection see {@link Manifest#selection} */
    NewBackup begin(Instant now, Set<String> selection) throws IOException;

    /**
     * Tells other processes that a restore reads this backup, at least until this store is closed. Call it once at most.
     *
     * @param warnings gets the reason if that fails, as with credentials that may only read
     */
    void pin(StoredBackup backup, Consumer<String> warnings) throws IOException;

    /** Whether a restore may be reading a backup of {@link #list}. */
    boolean isPinned(StoredBackup backup) throws IOException;

    /**
     * Deletes backups of {@link #list}, and the files that no other backup has. It can be interrupted at any point, and harms no running
     * backup.
     *
     * @return why files are left for a later call; empty if none are
     */
    Optional<String> delete(List<StoredBackup> backups) throws Exception;

    @Override
    void close() throws IOException;
}
