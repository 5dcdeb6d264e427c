package io.raftlog.log.disk;

import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * The local file system.
 *
 * <p>Thread-safe.
 */
public final class LocalDisk implements Disk {
    private final LongConsumer onForce;

    public LocalDisk() {
        this(nanos -> {});
    }

    /** @param onForce receives the duration of each {@link DiskFile#force} in nanoseconds, on the forcing thread */
    public LocalDisk(LongConsumer onForce) {
        this.onForce = onForce;
    }

    @Override
    public Disk timingForces(LongConsumer observer) {
        return new LocalDisk(observer);
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent == null) {
            return;
        }
        if (!Files.isDirectory(directory)) {
            createDirectories(parent);
            Files.createDirectories(directory);
        }
        // Sync even if the directory existed: the process that created it may have been killed before its own sync.
        syncDirectory(parent);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        List<String> names = new ArrayList<>();
        try (var entries = Files.newDirectoryStream(directory)) {
            for (Path entry : entries) {
                names.add(String.valueOf(entry.getFileName()));
            }
        }
        return names;
    }

    @Override
    public DiskFile create(Path file) throws IOException {
        return new LocalFile(file, onForce, StandardOpenOption.CREATE_NEW);
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        return new LocalFile(file, onForce);
    }

    @Override
    public DiskFile openUncached(Path file) throws IOException {
        return LocalFile.uncached(file, onForce);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public void delete(Path file) throws IOException {
        Files.deleteIfExists(file);
    }

    @Override
    public long lastModifiedMs(Path file) throws IOException {
        try {
            return Files.getLastModifiedTime(file).toMillis();
        } catch (NoSuchFileException e) {
            return -1;
        }
    }

    @Override
    public void setLastModifiedMs(Path file, long timeMs) throws IOException {
        Files.setLastModifiedTime(file, FileTime.fromMillis(timeMs));
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        // Use an AsynchronousFileChannel, because an interrupt closes a FileChannel and could thereby hide a failed
        // sync.
        try (AsynchronousFileChannel channel = AsynchronousFileChannel.open(directory, StandardOpenOption.READ)) {
            Forces.run(channel, /* metadata= */ true);
        }
    }

    @Override
    public boolean isDirectory(Path path) {
        return Files.isDirectory(path);
    }
}
