package io.raftlog.broker.storage;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reports the free and total space of a disk. Tests provide a simulated implementation.
 *
 * <p>Thread-safe.
 */
public interface DiskUsage {
    /** Bytes that this process can still write. */
    long free() throws IOException;

    /** Size of the file system. */
    long total() throws IOException;

    /** Returns the usage of the file system that contains the directory. */
    static DiskUsage of(Path directory) throws IOException {
        FileStore store = Files.getFileStore(directory);
        return new DiskUsage() {
            @Override
            public long free() throws IOException {
                return store.getUsableSpace();
            }

            @Override
            public long total() throws IOException {
                return store.getTotalSpace();
            }
        };
    }
}
