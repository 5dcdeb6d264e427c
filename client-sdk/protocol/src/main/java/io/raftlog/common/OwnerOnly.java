package io.raftlog.common;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Creates files and directories that only their owner can access, whatever the umask. The mode is set at creation, so
 * there is no window in which another user can open them. Existing files and directories keep their mode, because they
 * may be shared on purpose.
 */
public final class OwnerOnly {
    private static final FileAttribute<?> DIRECTORY = mode("rwx------");
    private static final FileAttribute<?> FILE = mode("rw-------");

    private OwnerOnly() {}

    /** Creates the directory with mode 0700, unless it exists. Missing parents get the default mode. */
    public static Path createDirectory(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            Path parent = directory.toAbsolutePath().getParent();
            if (parent != null && !Files.isDirectory(parent)) {
                Files.createDirectories(parent);
            }
            Files.createDirectories(directory, DIRECTORY);
        }
        return directory;
    }

    /** Opens a file for writing, and fails if it is a symbolic link. A new file gets mode 0600. */
    public static FileChannel open(Path file, OpenOption... options) throws IOException {
        Set<OpenOption> all = new HashSet<>(List.of(options));
        all.addAll(List.of(WRITE, NOFOLLOW_LINKS));
        return FileChannel.open(file, all, FILE);
    }

    /**
     * Writes the text to the file, replacing any content. The file is opened with {@link #open}, so a new file gets
     * mode 0600.
     */
    public static void write(Path file, String text) throws IOException {
        try (var out =
                Channels.newOutputStream(open(file, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING))) {
            out.write(text.getBytes(StandardCharsets.UTF_8));
        }
    }

    private static FileAttribute<?> mode(String permissions) {
        return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions));
    }
}
