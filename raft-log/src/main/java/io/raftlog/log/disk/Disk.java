package io.raftlog.log.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;

/**
 * The file operations of a partition log. Tests implement this interface with disks that fail, or that lose unforced
 * writes in a crash.
 *
 * <p>Thread-safe.
 */
public interface Disk {
    /** Returns the temporary path under which a file is written before it is renamed. */
    static Path temporary(Path file) {
        return file.resolveSibling(file.getFileName() + ".tmp");
    }

    /** Replaces a file's content; durable when this returns. After a failure the file has the old or the new content. */
    default void replace(Path file, ByteBuffer content) throws IOException {
        replace(file, List.of(content));
    }

    /** Like {@link #replace(Path, ByteBuffer)}, with the buffers one after the other. */
    default void replace(Path file, List<ByteBuffer> content) throws IOException {
        Path temporary = temporary(file);
        delete(temporary);
        try (DiskFile created = create(temporary)) {
            created.write(content, 0);
            created.force();
        }
        rename(temporary, file);
        syncDirectory(Objects.requireNonNull(file.getParent()));
    }

    /** Creates the directory and its missing parents, durably. Does nothing if it exists. */
    void createDirectories(Path directory) throws IOException;

    /**
     * Returns a view of this disk that reports the duration of each {@link DiskFile#force} in nanoseconds, on the forcing
     * thread. A simulated disk reports nothing.
     */
    default Disk timingForces(LongConsumer onForce) {
        return this;
    }

    boolean isDirectory(Path path);

    /** Names of the files in a directory, in no particular order. */
    List<String> list(Path directory) throws IOException;

    /** Creates an empty file. The file must not exist yet. Durable with the next {@link #syncDirectory}. */
    DiskFile create(Path file) throws IOException;

    /** Opens an existing file for reading and writing. */
    DiskFile open(Path file) throws IOException;

    /**
     * Opens an existing file for reads from the device, which show what would be there after a power cut. They use the page cache only if the
     * file system cannot bypass it.
     */
    default DiskFile openUncached(Path file) throws IOException {
        return open(file);
    }

    /** Renames a file and replaces an existing one. Durable with the next {@link #syncDirectory}. */
    void rename(Path from, Path to) throws IOException;

    /**
     * Deletes a file; a thread that has it open can still read it. Durable with the next {@link #syncDirectory}. Does
     * nothing if there is no such file.
     */
    void delete(Path file) throws IOException;

    /**
     * Returns the file's modification time in milliseconds since 1970, or -1 if the file does not exist or the
     * implementation does not track times.
     */
    default long lastModifiedMs(Path file) throws IOException {
        return -1;
    }

    /** Sets the file's modification time, as returned by {@link #lastModifiedMs}. */
    default void setLastModifiedMs(Path file, long timeMs) throws IOException {}

    /** Returns once all earlier creations, renames and deletions in the directory are durable. */
    void syncDirectory(Path directory) throws IOException;
}
