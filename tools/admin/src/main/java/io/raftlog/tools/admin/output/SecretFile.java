package io.raftlog.tools.admin.output;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** Writes files that hold passwords or keys. */
public final class SecretFile {
    private SecretFile() {}

    /**
     * Writes a file with mode 0600, and returns its path. An existing file is replaced rather than overwritten, because
     * others may be able to read it.
     */
    public static Path write(Path file, String text) throws IOException {
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw CommandFailure.usage(file + " is not a regular file");
        }
        // The JDK creates temporary files with mode 0600.
        Path temporary = Files.createTempFile(file.toAbsolutePath().resolveSibling(""), ".raftlog", ".tmp");
        try {
            return Files.move(Files.writeString(temporary, text), file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }
}
