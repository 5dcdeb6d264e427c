package io.raftlog.broker.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * The file {@code audit.log}, which only its owner can read. A full file is renamed to {@code audit.log.1}, and so on up
 * to {@link #OLD_FILES}. The file is opened for each write, so other tools may move it away at any time.
 *
 * <p>Confined to one thread at a time.
 */
public final class AuditFile implements AuditLog.Sink {
    static final String NAME = "audit.log";
    static final int OLD_FILES = 4;
    private static final long MAX_BYTES = 16 << 20;

    private final Path file;
    private final long maxBytes;

    public AuditFile(Path directory) {
        this(directory, MAX_BYTES);
    }

    AuditFile(Path directory, long maxBytes) {
        this.file = directory.resolve(NAME);
        this.maxBytes = maxBytes;
    }

    @Override
    public void append(String lines) throws IOException {
        if (Files.exists(file) && Files.size(file) >= maxBytes) {
            for (int number = OLD_FILES - 1; number >= 0; number--) {
                if (Files.exists(numbered(number))) {
                    Files.move(numbered(number), numbered(number + 1), REPLACE_EXISTING);
                }
            }
        }
        var ownerOnly = PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));
        try (FileChannel channel = FileChannel.open(file, Set.of(CREATE, READ, WRITE), ownerOnly)) {
            ByteBuffer bytes = UTF_8.encode(endsInTornLine(channel) ? "\n" + lines : lines);
            channel.position(channel.size());
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
        }
    }

    /** A crash or a full disk can leave half a line, which must not spoil the next one. */
    private static boolean endsInTornLine(FileChannel channel) throws IOException {
        ByteBuffer last = ByteBuffer.allocate(1);
        return channel.size() > 0 && channel.read(last, channel.size() - 1) == 1 && last.get(0) != '\n';
    }

    private Path numbered(int number) {
        return number == 0 ? file : file.resolveSibling(NAME + "." + number);
    }
}
