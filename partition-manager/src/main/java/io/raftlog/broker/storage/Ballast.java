package io.raftlog.broker.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.SplittableRandom;

/**
 * A file that only reserves disk space. The file is deleted when the disk is full, so that the node can start, serve
 * reads and trim topics.
 *
 * <p>Confined to one thread at a time.
 */
final class Ballast {
    static final String FILE = "ballast";
    private static final int CHUNK_BYTES = 1 << 20;

    private final Path file;

    Ballast(Path dataDirectory) {
        this.file = dataDirectory.resolve(FILE);
    }

    long size() throws IOException {
        return Files.exists(file) ? Files.size(file) : 0;
    }

    /** Extends the file to this size. */
    void reserve(long bytes) throws IOException {
        // Write random bytes, because some file systems allocate no space for zeros or repeated blocks.
        var noise = new SplittableRandom(bytes);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (long position = channel.size(); position < bytes; ) {
                byte[] chunk = new byte[(int) Math.min(CHUNK_BYTES, bytes - position)];
                noise.nextBytes(chunk);
                position += channel.write(ByteBuffer.wrap(chunk), position);
            }
            channel.force(true);
        }
    }

    /** Deletes the file. */
    void release() throws IOException {
        Files.deleteIfExists(file);
    }
}
