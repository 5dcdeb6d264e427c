package io.raftlog.objectstore;

import com.google.common.collect.Comparators;
import com.google.common.io.ByteSource;
import com.google.common.io.ByteStreams;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.LocalDisk;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * An {@link ObjectStore} in a directory, such as a network file system that all nodes mount. The directory is never created, so that a
 * missing mount is an outage, and not an empty store.
 */
public final class DirectoryStore implements ObjectStore {
    /** Has the objects that are being written. */
    private static final String INCOMING = ".incoming";

    /** After this time an unfinished object is taken for that of a process that has crashed. */
    private static final Duration MAX_WRITE_TIME = Duration.ofDays(1);

    private static final int PAGE_SIZE = 50_000;

    private final Path root;
    private final int pageSize;
    private final Disk disk = new LocalDisk();
    private final AtomicBoolean hasWritten = new AtomicBoolean();

    public DirectoryStore(Path root) {
        this(root, PAGE_SIZE);
    }

    DirectoryStore(Path root, int pageSize) {
        this.root = root.toAbsolutePath().normalize();
        this.pageSize = pageSize;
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
        forEach(INCOMING + "/", (key, object) -> {
            if (object.modified().isBefore(abandoned)) {
                disk.delete(root.resolve(key));
            }
        });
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
    public void forEach(String prefix, Visitor visitor) throws IOException {
        String folder = prefix.substring(0, prefix.lastIndexOf('/') + 1);
        String after = "";
        while (true) {
            List<String> page = page(folder, prefix, after);
            for (String key : page) {
                visit(key, visitor);
            }
            if (page.size() < pageSize) {
                return;
            }
            after = page.getLast();
        }
    }

    /** The first entries of a folder that follow a key. A directory has no order, so each page reads all its names. */
    private List<String> page(String folder, String prefix, String after) throws IOException {
        try (Stream<Path> entries = Files.list(root.resolve(folder))) {
            return entries.map(entry -> folder + entry.getFileName())
                    .filter(key -> key.startsWith(prefix) && key.compareTo(after) > 0 && !key.equals(INCOMING))
                    .collect(Comparators.least(pageSize, Comparator.<String>naturalOrder()));
        } catch (NoSuchFileException e) {
            requireRoot();
            return List.of();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private void visit(String key, Visitor visitor) throws IOException {
        BasicFileAttributes entry;
        try {
            entry = Files.readAttributes(root.resolve(key), BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        } catch (NoSuchFileException deletedMeanwhile) {
            requireRoot();
            return;
        }
        if (entry.isDirectory()) {
            forEach(key + "/", visitor);
        } else {
            visitor.visit(
                    key, new Metadata(entry.size(), entry.lastModifiedTime().toInstant()));
        }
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
