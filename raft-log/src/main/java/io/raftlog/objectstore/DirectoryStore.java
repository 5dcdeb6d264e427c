package io.raftlog.objectstore;

import com.google.common.io.ByteSource;
import com.google.common.io.ByteStreams;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.LocalDisk;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * An {@link ObjectStore} in a directory, such as a network file system that all nodes mount. The directory is never created, so that a
 * missing mount is an outage, and not an empty store.
 */
public final class DirectoryStore implements ObjectStore {
    /** Has the objects that are being written. */
    private static final String INCOMING = ".incoming";

    /** After this time an unfinished object is taken for that of a process that has crashed. */
    private static final Duration MAX_WRITE_TIME = Duration.ofDays(1);

    private final Path root;
    private final Disk disk = new LocalDisk();
    private final AtomicBoolean hasWritten = new AtomicBoolean();

    public DirectoryStore(Path root) {
        this.root = root.toAbsolutePath().normalize();
    }

    @Override
    public String urlOf(String key) {
        return "file://" + root.resolve(key);
    }

    @Override
    public void put(String key, ByteSource content) throws IOException {
        try {
            write(root.resolve(key), content);
        } catch (FileSystemException e) {
            requireRoot();
            throw e;
        }
    }

    private void write(Path file, ByteSource content) throws IOException {
        Path incoming = root.resolve(INCOMING);
        createBelowRoot(incoming);
        if (!hasWritten.getAndSet(true)) {
            deleteUnfinished();
        }
        Path temporary = incoming.resolve(UUID.randomUUID().toString());
        try {
            try (FileChannel out =
                    FileChannel.open(temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                content.copyTo(Channels.newOutputStream(out));
                out.force(true);
            }
            Path directory = Objects.requireNonNull(file.getParent());
            createBelowRoot(directory);
            disk.rename(temporary, file);
            disk.syncDirectory(directory);
        } finally {
            disk.delete(temporary);
        }
    }

    /** Durably creates one level after the other. So it fails if the root is gone, also if that happens meanwhile. */
    private void createBelowRoot(Path directory) throws IOException {
        if (directory.equals(root)) {
            return;
        }
        Path parent = Objects.requireNonNull(directory.getParent());
        createBelowRoot(parent);
        try {
            Files.createDirectory(directory);
        } catch (FileAlreadyExistsException exists) {
            // Its creator may not have synced the parent yet.
        }
        disk.syncDirectory(parent);
    }

    private void deleteUnfinished() throws IOException {
        Instant abandoned = Instant.now().minus(MAX_WRITE_TIME);
        for (Map.Entry<String, Metadata> object : list(INCOMING + "/").entrySet()) {
            if (object.getValue().modified().isBefore(abandoned)) {
                disk.delete(root.resolve(object.getKey()));
            }
        }
    }

    @Override
    public InputStream get(String key, long position, long end) throws IOException {
        try {
            FileChannel file = FileChannel.open(root.resolve(key)).position(position);
            return ByteStreams.limit(Channels.newInputStream(file), Math.max(0, end - position));
        } catch (NoSuchFileException e) {
            requireRoot();
            throw new NoSuchFileException(urlOf(key));
        }
    }

    @Override
    public NavigableMap<String, Metadata> list(String prefix) throws IOException {
        NavigableMap<String, Metadata> objects = new TreeMap<>();
        Files.walkFileTree(
                root.resolve(prefix.substring(0, prefix.lastIndexOf('/') + 1) + "."), new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                        String key = root.relativize(file.normalize()).toString();
                        if (key.startsWith(prefix) && key.startsWith(INCOMING) == prefix.startsWith(INCOMING)) {
                            objects.put(
                                    key,
                                    new Metadata(
                                            attributes.size(),
                                            attributes.lastModifiedTime().toInstant()));
                        }
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                        if (!(failure instanceof NoSuchFileException)) {
                            throw failure;
                        }
                        requireRoot();
                        return FileVisitResult.CONTINUE;
                    }
                });
        return objects;
    }

    @Override
    public void delete(String key) throws IOException {
        requireRoot();
        try {
            for (Path path = root.resolve(key); path != null && !path.equals(root); path = path.getParent()) {
                Files.deleteIfExists(path);
            }
        } catch (DirectoryNotEmptyException hasOtherObjects) {
            // Only empty directories are removed.
        }
    }

    private void requireRoot() throws IOException {
        if (!Files.isDirectory(root)) {
            throw new IOException("there is no directory " + root + "; create or mount it");
        }
    }

    @Override
    public void close() {}
}
