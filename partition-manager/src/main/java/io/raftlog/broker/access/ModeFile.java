package io.raftlog.broker.access;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.model.SecurityMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The file {@code security-mode} in a node's data directory, with the mode in which the node starts.
 *
 * <pre>
 * long  metadata version
 * ...   name of the mode, in ASCII
 * </pre>
 *
 * <p>Callers must serialize writes.
 */
final class ModeFile {
    /** {@code RLSM}: raftlog security mode. */
    private static final int MAGIC = 0x524C534D;

    private static final int VERSION = 1;

    /** @param version the version of the metadata in which the node saw the mode; 0 if it has not seen any yet */
    record Content(SecurityMode mode, long version) {
        boolean isLearnt() {
            return version > 0;
        }
    }

    private final ChecksummedFile file;

    ModeFile(Path dataDirectory) {
        this.file = new ChecksummedFile(new LocalDisk(), dataDirectory.resolve("security-mode"), MAGIC, VERSION);
    }

    Path path() {
        return file.path();
    }

    Optional<Content> read() throws IOException {
        // The data directory does not exist yet before a node's first start.
        return !Files.exists(path())
                ? Optional.empty()
                : file.read(bytes -> {
                    long version = bytes.getLong();
                    return new Content(
                            SecurityMode.valueOf(US_ASCII.decode(bytes).toString()), version);
                });
    }

    void write(Content content) throws IOException {
        byte[] name = content.mode().name().getBytes(US_ASCII);
        file.write(ByteBuffer.allocate(Long.BYTES + name.length)
                .putLong(content.version())
                .put(name)
                .flip());
    }
}
