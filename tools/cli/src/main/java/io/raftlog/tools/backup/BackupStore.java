package io.raftlog.tools.backup;

import io.raftlog.objectstore.ObjectStore;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Storage.Entry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The backups in a folder or a bucket. Its {@code toString} is its location. A backup is named after its start time, so names sort by age.
 *
 * <p>Thread-safe. Methods throw a {@link CommandFailure} that names a damaged manifest.
 */
public final class BackupStore implements Closeable {
    /** A file for a bucket is staged on the local disk, and uploaded in one request. */
    private static final long MAX_FILE_BYTES = 64 << 20;

    /** A backup may share the files of this many complete ones. The second is needed if a clone backs up to the same place. */
    private static final int MAX_PREDECESSORS = 2;

    /** Opens the object store at a URL. */
    public interface Connector {
        ObjectStore open(String url) throws IOException;
    }

    private final Storage storage;
    private final long maxFileBytes;

    BackupStore(Storage storage, long maxFileBytes) {
        this.storage = storage;
        this.maxFileBytes = maxFileBytes;
    }

    /** @param folder a backup, or a folder of backups */
    public static BackupStore inFolder(Path folder) {
        return new BackupStore(new FolderStorage(folder), MAX_FILE_BYTES);
    }

    /** @param url of a prefix, or of a manifest in it */
    public static BackupStore inBucket(String url, Connector connector, InstantSource clock) throws IOException {
        return new BackupStore(BucketStorage.at(url, connector, clock), MAX_FILE_BYTES);
    }

    static String nameOf(Instant begun) {
        return DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss.SSS'Z'").format(begun.atOffset(ZoneOffset.UTC));
    }

    /** Returns the backup that the location names, or else the newest complete backup in it. Throws if there is none. */
    public StoredBackup find() throws IOException {
        Optional<Entry> named = storage.named();
        return read(
                named.isPresent()
                        ? named.get()
                        : storage.list().stream()
                                .filter(Entry::complete)
                                .findFirst()
                                .orElseThrow(() -> CommandFailure.failed(
                                        "there is no complete backup in " + this,
                                        "make one:  "
                                                + ShellCommand.of("backup").with("--to", this))));
    }

    /** Returns the complete backups, newest first. One that the user has renamed is left out, and so never deleted. */
    public List<StoredBackup> list() throws IOException {
        List<StoredBackup> backups = new ArrayList<>();
        for (Entry entry : storage.list()) {
            try {
                if (entry.complete() && entry.name().matches(Storage.NAME)) {
                    backups.add(read(entry));
                }
            } catch (NoSuchFileException _) {
                // Another process has pruned it.
            }
        }
        return backups;
    }

    /** Returns the locations of the backups that are still here, and that this one has found to be of another history. */
    public List<String> otherHistoriesOf(StoredBackup backup) throws IOException {
        Set<String> names = backup.manifest()
                .coverage()
                .map(Manifest.Coverage::otherHistories)
                .orElse(Set.of());
        return names.isEmpty()
                ? List.of()
                : storage.list().stream()
                        .filter(entry -> entry.complete() && names.contains(entry.name()))
                        .map(storage::locationOf)
                        .toList();
    }

    private StoredBackup read(Entry entry) throws IOException {
        return StoredBackup.of(storage, entry, storage.read(entry));
    }

    /** @param selection see {@link Manifest#selection} */
    NewBackup begin(Instant now, Set<String> selection) throws IOException {
        if (storage.named().isPresent()) {
            throw CommandFailure.usage("this location names one backup", "name the place that holds the backups");
        }
        var entry = new Entry(nameOf(now), false);
        // The draft comes first, so that no file is deleted that the backup decides to share.
        Storage.Draft draft = storage.begin(entry.name());
        try {
            return new NewBackup(storage, entry, draft, predecessors(selection), maxFileBytes);
        } catch (IOException | RuntimeException e) {
            draft.close();
            throw e;
        }
    }

    /** Returns the newest complete backups that include a selection, and all that followed them, newest first. */
    private List<StoredBackup> predecessors(Set<String> selection) throws IOException {
        List<StoredBackup> found = new ArrayList<>();
        int complete = 0;
        for (Entry entry : storage.list()) {
            try {
                StoredBackup backup = read(entry);
                if (backup.manifest().hasChecksum()) {
                    found.add(backup);
                }
                if (entry.complete() && backup.manifest().covers(selection) && ++complete == MAX_PREDECESSORS) {
                    break;
                }
            } catch (NoSuchFileException | CommandFailure _) {
                // The records of a deleted or damaged backup are copied again.
            }
        }
        return found;
    }

    /**
     * Tells other processes that a restore reads this backup, at least until this store is closed. Call it once at most.
     *
     * @param warnings gets the reason if that fails, as with credentials that may only read
     */
    public void pin(StoredBackup backup, Consumer<String> warnings) throws IOException {
        storage.pin(backup.entry(), warnings);
    }

    Storage storage() {
        return storage;
    }

    @Override
    public void close() throws IOException {
        storage.close();
    }

    @Override
    public String toString() {
        return storage.toString();
    }
}
