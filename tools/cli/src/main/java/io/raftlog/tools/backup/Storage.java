package io.raftlog.tools.backup;

import io.raftlog.tools.backup.Manifest.Topic;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * The layout and the locks of a folder or a bucket. It does not decide what is shared, complete or obsolete: {@link BackupStore} does, for
 * both. Its {@code toString} is its location.
 *
 * <p>Thread-safe.
 */
sealed interface Storage extends Closeable permits FolderStorage, BucketStorage {
    /** The regular expression of a backup's name. It is strict, so that a user's files are never mistaken for a backup and deleted. */
    String NAME = "\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\d\\.\\d{3}Z";

    /** The beginning of the warning of {@link #pin}. */
    String CANNOT_PIN = "a backup with --keep may delete this one during the restore, because it cannot be pinned: ";

    /** A complete backup, or else the checkpoint of one that is running or was interrupted. */
    record Entry(String name, boolean complete) {}

    /** A backup that is being written. Until it is closed, the files that it has or may share are not deleted. */
    interface Draft extends Closeable {
        PartitionWriter writer(Topic topic, int partition) throws IOException;

        void checkpoint(Manifest manifest) throws IOException;

        /** Atomically turns the draft into a complete backup with the files of this manifest. */
        void publish(Manifest manifest) throws IOException;
    }

    /** Writes the files of one partition. A file is known by its first offset. Confined to one thread at a time. */
    interface PartitionWriter {
        /** Makes a file of an earlier backup part of this one, without a copy. Returns false if that is impossible. */
        boolean share(Entry earlier, RecordFile file) throws IOException;

        /** Opens a new file. The caller closes it. */
        FileChannel create(long first) throws IOException;

        /** Makes a file of {@link #create} durable, and returns its entry for the manifest. */
        RecordFile persist(RecordFile file, FileChannel content) throws IOException;

        /** Frees the space of a file that is not persisted. */
        void discard(long first) throws IOException;
    }

    /** The backup that the location names; empty if it names a place with backups. */
    Optional<Entry> named();

    /** Returns the backups and checkpoints, newest first. */
    List<Entry> list() throws IOException;

    String locationOf(Entry entry);

    /** @throws java.nio.file.NoSuchFileException if it was deleted since it was listed */
    Manifest read(Entry entry) throws IOException;

    /** The files of a backup, by topic and partition. */
    BiFunction<Topic, Integer, PartitionFiles> files(Entry entry);

    Draft begin(String name) throws IOException;

    /** See {@link BackupStore#pin}. */
    void pin(Entry backup, Consumer<String> warnings) throws IOException;

    boolean isPinned(Entry backup) throws IOException;

    /** Can be interrupted at any point, and harms no other backup. It may leave files for {@link #deleteUnusedFiles}. */
    void delete(Entry entry) throws IOException;

    /**
     * Deletes the files that no manifest names.
     *
     * @param kept proves that a listing is not short
     * @return why files are left for a later call; empty if none are
     */
    Optional<String> deleteUnusedFiles(Entry kept) throws Exception;
}
