package io.raftlog.broker.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.SplittableRandom;

/**
 * A file that only reserves disk space. On a full disk it is deleted, so that the node can start, serve reads and trim
 * topics.
 *
 * <p>Confined to one thread at a time.
 */
final class Ballast {
    static final String FILE = "ballast";
    private static final int CHUNK = 1 << 20;

    private final Path file;

    Ballast(Path dataDirectory) {
        this.file = dataDirectory.resolve(FILE);
    }

    long size() throws IOException {
        return Files.exists(file) ? Files.size(file) : 0;
    }

    /** Extends the file to this size. */
    void reserve(long bytes) throws IOException {
        // Random bytes: some file systems store zeros and repeated blocks without using space.
        var noise = new SplittableRandom(bytes);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (long at = channel.size(); at < bytes; ) {
                byte[] chunk = new byte[(int) Math.min(CHUNK, bytes - at)];
                noise.nextBytes(chunk);
                at += channel.write(ByteBuffer.wrap(chunk), at);
            }
            channel.force(true);
        }
    }

    /** Deletes the file. */
    void release() throws IOException {
        Files.deleteIfExists(file);
    }
}
