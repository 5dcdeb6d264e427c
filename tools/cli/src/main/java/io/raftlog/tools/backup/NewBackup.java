package io.raftlog.tools.backup;

import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Manifest.Topic;
import io.raftlog.tools.backup.Storage.Entry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;

/**
 * A backup that is being written. If it is closed or killed before {@link #complete}, the next backup resumes from its last
 * {@link #checkpoint}.
 *
 * <p>Partitions may be written in parallel. The caller serializes the other methods.
 */
final class NewBackup implements Closeable {
    private final Storage storage;
    private final Entry entry;
    private final Storage.Draft draft;
    private final List<StoredBackup> predecessors;
    private final long maxFileBytes;

    NewBackup(Storage storage, Entry entry, Storage.Draft draft, List<StoredBackup> predecessors, long maxFileBytes) {
        this.storage = storage;
        this.entry = entry;
        this.draft = draft;
        this.predecessors = predecessors;
        this.maxFileBytes = maxFileBytes;
    }

    /** The backups and checkpoints whose files may be shared, newest first. */
    List<StoredBackup> predecessors() {
        return predecessors;
    }

    long maxFileBytes() {
        return maxFileBytes;
    }

    /** Smaller files are copied again, because frequent backups would otherwise accumulate many of them. */
    long minSharedBytes() {
        return maxFileBytes / 4;
    }

    Storage.PartitionWriter writer(Topic topic, int partition) throws IOException {
        return draft.writer(topic, partition);
    }

    /** @param manifest lists the files that are persisted so far */
    void checkpoint(Manifest manifest) throws IOException {
        draft.checkpoint(manifest);
    }

    /** Makes the backup visible, reads it back, and only then deletes the checkpoints that it supersedes. */
    StoredBackup complete(Manifest manifest) throws IOException {
        try {
            StoredBackup.of(storage, entry, manifest).requireFiles();
        } catch (CommandFailure lost) {
            throw notStored(lost);
        }
        draft.publish(manifest);
        var complete = new Entry(entry.name(), true);
        StoredBackup stored;
        try {
            stored = StoredBackup.of(storage, complete, storage.read(complete));
        } catch (NoSuchFileException | CommandFailure lost) {
            // A damaged manifest would be the newest, and so keep a restore from the intact ones.
            storage.delete(complete);
            throw notStored(lost);
        }
        for (Entry other : storage.list()) {
            if (!other.complete() && other.name().compareTo(entry.name()) <= 0 && supersedes(manifest, other)) {
                storage.delete(other);
            }
        }
        return stored;
    }

    private CommandFailure notStored(Exception cause) {
        return CommandFailure.failed(
                "no backup was made, because " + storage + " does not have what was written to it: "
                        + (cause instanceof NoSuchFileException ? "its manifest is missing" : cause.getMessage()),
                "the earlier backups are unchanged; check the storage, and run the command again");
    }

    private boolean supersedes(Manifest manifest, Entry checkpoint) throws IOException {
        try {
            return manifest.covers(storage.read(checkpoint).selection());
        } catch (NoSuchFileException | CommandFailure _) {
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        draft.close();
    }
}
