package io.raftlog.tools.backup;

import io.raftlog.tools.backup.Manifest.Topic;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.List;

/**
 * A backup that is being written. If it is closed or killed before {@link #complete}, the next backup resumes from its last
 * {@link #checkpoint}.
 *
 * <p>Partitions may be written in parallel. The caller serializes the other methods.
 */
interface NewBackup extends AutoCloseable {
    /** Writes the files of one partition. A file is known by its first offset. */
    interface PartitionWriter extends PartitionFiles {
        /** Takes over the files of an earlier backup that {@link Manifest#reusableFiles} allows, and returns them. */
        List<RecordFile> reuse(long logStartOffset) throws IOException;

        long maxFileBytes();

        /** Opens a new file. The caller closes it. */
        FileChannel create(long first) throws IOException;

        /** Makes a file of {@link #create} durable, and returns its entry for the manifest. */
        RecordFile persist(RecordFile file, FileChannel content) throws IOException;

        /** Takes an unfinished or reused file out of this backup. */
        void remove(long first) throws IOException;
    }

    PartitionWriter writer(Topic topic, int partition) throws IOException;

    /** Takes the files of a topic out of this backup. */
    void remove(Topic topic) throws IOException;

    /** @param manifest lists the files that are persisted so far */
    void checkpoint(Manifest manifest) throws IOException;

    /** Makes the backup visible, and deletes the checkpoints of the interrupted backups that it supersedes. */
    StoredBackup complete(Manifest manifest) throws IOException;

    @Override
    void close() throws IOException;
}
