package io.raftlog.tools.backup;

import io.raftlog.common.FileTree;
import io.raftlog.common.OwnerOnly;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.backup.Manifest.Topic;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The folder that holds the backups of a cluster. Each backup is a self-contained subfolder that is named after its
 * start time. Files that several backups share are hard-linked, so they are stored only once.
 *
 * <p>Topic and file names come from nodes and manifests, and are not trusted. Every path in a backup is built by
 * {@link #child}, which prevents path traversal through a name or a symbolic link.
 *
 * <p>Only one process at a time can make a backup in the folder.
 */
final class FolderStorage implements Storage {
    private static final String MANIFEST = "backup.json";
    private static final String INCOMPLETE = ".incomplete";
    private static final Pattern INCOMPLETE_NAME = Pattern.compile(NAME + Pattern.quote(INCOMPLETE));
    private static final String TOPICS = "topics";

    /** The backup whose folder is the location itself. */
    private static final Entry ITSELF = new Entry("", true);

    private final Path folder;
    private volatile @Nullable FileChannel pinned;

    FolderStorage(Path folder) {
        this.folder = folder;
    }

    /** Locks the folder, and creates it if necessary. The new backup's name ends in {@code .incomplete} until it is complete. */
    @Override
    public Draft begin(String name) throws IOException {
        OwnerOnly.createDirectory(folder);
        FileChannel lock = lock();
        try {
            deleteUnfinishedFiles();
            Path backup = child(folder, name + INCOMPLETE);
            if (Files.exists(backup)) {
                throw new FileAlreadyExistsException(backup.toString());
            }
            return new Incomplete(lock, name, OwnerOnly.createDirectory(backup));
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    private FileChannel lock() throws IOException {
        FileChannel file = OwnerOnly.open(child(folder, ".lock"), StandardOpenOption.CREATE);
        if (!tryLock(file)) {
            file.close();
            throw CommandFailure.failed("another backup to " + folder + " is running");
        }
        return file;
    }

    private static boolean tryLock(FileChannel file) {
        try {
            return file.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false;
        } catch (IOException e) {
            // Some network file systems do not support locks. Proceed without the lock, so that backups to them still
            // work.
            return true;
        }
    }

    /** The files that interrupted backups have not finished cannot be shared, and may have filled the disk. */
    private void deleteUnfinishedFiles() throws IOException {
        for (Entry entry : subfolders()) {
            if (!entry.complete()) {
                try {
                    retain(pathOf(entry), read(entry));
                } catch (NoSuchFileException | CommandFailure _) {
                    FileTree.delete(pathOf(entry));
                }
            }
        }
    }

    /** Deletes the topics and files of a backup that its manifest does not name. */
    private static void retain(Path backup, Manifest manifest) throws IOException {
        Set<Path> named = new HashSet<>(Set.of(backup, backup.resolve(MANIFEST), backup.resolve(TOPICS)));
        for (Topic topic : manifest.topics()) {
            named.add(of(backup, topic.name()));
            for (Manifest.Partition partition : topic.partitions()) {
                Path directory = of(backup, topic.name(), partition.partition());
                named.add(directory);
                partition.files().forEach(file -> named.add(child(directory, file.name())));
            }
        }
        try (Stream<Path> all = Files.walk(backup)) {
            for (Path other : all.filter(path -> !named.contains(path)).toList()) {
                FileTree.delete(other);
            }
        }
    }

    @Override
    public Optional<Entry> named() {
        return Files.exists(folder.resolve(MANIFEST)) && entryOf(folder).complete()
                ? Optional.of(ITSELF)
                : Optional.empty();
    }

    @Override
    public List<Entry> list() throws IOException {
        if (!Files.isDirectory(folder)) {
            throw CommandFailure.failed("there is no folder " + folder);
        }
        return subfolders().stream()
                .filter(entry -> Files.exists(pathOf(entry).resolve(MANIFEST)))
                .toList();
    }

    /** Lists the directories in the folder, without symbolic links, newest first. */
    private List<Entry> subfolders() throws IOException {
        try (Stream<Path> all = Files.list(folder)) {
            return all.filter(each -> Files.isDirectory(each, LinkOption.NOFOLLOW_LINKS))
                    .sorted(Comparator.reverseOrder())
                    .map(FolderStorage::entryOf)
                    .toList();
        }
    }

    private static Entry entryOf(Path backup) {
        String name = String.valueOf(backup.getFileName());
        return INCOMPLETE_NAME.matcher(name).matches()
                ? new Entry(name.substring(0, name.length() - INCOMPLETE.length()), false)
                : new Entry(name, true);
    }

    private Path pathOf(Entry entry) {
        return folder.resolve(entry.complete() ? entry.name() : entry.name() + INCOMPLETE);
    }

    @Override
    public String locationOf(Entry entry) {
        return pathOf(entry).toString();
    }

    @Override
    public Manifest read(Entry entry) throws IOException {
        Path file = child(pathOf(entry), MANIFEST);
        return Manifest.parse(Files.readAllBytes(file), file.toString());
    }

    @Override
    public BiFunction<Topic, Integer, PartitionFiles> files(Entry entry) {
        return (topic, partition) -> new Directory(of(pathOf(entry), topic.name(), partition));
    }

    /** Takes a shared lock on the manifest, which also works on a read-only volume. */
    @Override
    public void pin(Entry backup, Consumer<String> warnings) throws IOException {
        FileChannel manifest = FileChannel.open(child(pathOf(backup), MANIFEST));
        pinned = manifest;
        try {
            manifest.lock(0, Long.MAX_VALUE, /* shared= */ true);
        } catch (IOException e) {
            warnings.accept(CANNOT_PIN + e.getMessage());
        }
    }

    @Override
    public boolean isPinned(Entry backup) throws IOException {
        try (FileChannel manifest = FileChannel.open(child(pathOf(backup), MANIFEST), StandardOpenOption.WRITE)) {
            return !tryLock(manifest);
        } catch (AccessDeniedException writeProtected) {
            // The lock cannot be tested, and sparing such backups would fill the disk.
            return false;
        }
    }

    @Override
    public void delete(Entry entry) throws IOException {
        // A backup that is partly deleted must look neither complete nor resumable.
        Path doomed = Files.move(pathOf(entry), pathOf(new Entry(entry.name(), false)));
        Files.deleteIfExists(doomed.resolve(MANIFEST));
        FileTree.delete(doomed);
    }

    /** The file system frees a file with its last link. */
    @Override
    public Optional<String> deleteUnusedFiles(Entry kept) {
        return Optional.empty();
    }

    /** Returns an entry of the directory. Throws if the name is not a plain file name, or names a symbolic link. */
    private static Path child(Path directory, String name) {
        if (!Names.isName(name)) {
            throw CommandFailure.failed(
                    "\"" + Names.printable(name) + "\" is not a valid name in " + directory,
                    "the node or the manifest that gave this name is damaged or forged");
        }
        Path child = directory.resolve(name);
        if (Files.isSymbolicLink(child)) {
            throw CommandFailure.failed(
                    child + " is a symbolic link, and links in a backup are not followed",
                    "replace it with what it points to, if you trust that");
        }
        return child;
    }

    /**
     * Returns the folder of a topic. Topics are kept in a subfolder, so that a topic name cannot collide with the
     * manifest.
     */
    static Path of(Path backup, String topic) {
        return child(child(backup, TOPICS), topic);
    }

    static Path of(Path backup, String topic, int partition) {
        return child(of(backup, topic), Integer.toString(partition));
    }

    private static void force(Path path) throws IOException {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ)) {
            file.force(true);
        }
    }

    @Override
    public void close() throws IOException {
        if (pinned != null) {
            pinned.close();
        }
    }

    @Override
    public String toString() {
        return folder.toString();
    }

    private record Directory(Path directory) implements PartitionFiles {
        @Override
        public String locationOf(RecordFile file) {
            return directory.resolve(file.name()).toString();
        }

        @Override
        public Object fileKey(RecordFile file) throws IOException {
            Path path = directory.resolve(file.name());
            Object inode = Files.exists(path)
                    ? Files.readAttributes(path, BasicFileAttributes.class).fileKey()
                    : null;
            return inode == null ? path : inode;
        }

        @Override
        public OptionalLong bytesOf(RecordFile file) throws IOException {
            Path path = child(directory, file.name());
            return Files.exists(path) ? OptionalLong.of(Files.size(path)) : OptionalLong.empty();
        }

        @Override
        public InputStream open(RecordFile file, long position) throws IOException {
            return Channels.newInputStream(
                    FileChannel.open(child(directory, file.name())).position(position));
        }
    }

    private final class Incomplete implements Draft {
        private final FileChannel lock;
        private final String name;
        private final Path backup;

        Incomplete(FileChannel lock, String name, Path backup) {
            this.lock = lock;
            this.name = name;
            this.backup = backup;
        }

        @Override
        public PartitionWriter writer(Topic topic, int partition) throws IOException {
            OwnerOnly.createDirectory(child(backup, TOPICS));
            OwnerOnly.createDirectory(of(backup, topic.name()));
            return new Writer(OwnerOnly.createDirectory(of(backup, topic.name(), partition)), topic, partition);
        }

        @Override
        public void checkpoint(Manifest manifest) throws IOException {
            Path temporary = backup.resolve(MANIFEST + ".tmp");
            try (FileChannel file =
                    OwnerOnly.open(temporary, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING)) {
                Channels.newOutputStream(file).write(manifest.toBytes());
                file.force(true);
            }
            Files.move(temporary, backup.resolve(MANIFEST), StandardCopyOption.ATOMIC_MOVE);
        }

        @Override
        public void publish(Manifest manifest) throws IOException {
            checkpoint(manifest);
            retain(backup, manifest);
            try (Stream<Path> all = Files.walk(backup)) {
                for (Path each : all.filter(Files::isDirectory).toList()) {
                    force(each);
                }
            }
            Files.move(backup, folder.resolve(name), StandardCopyOption.ATOMIC_MOVE);
            force(folder);
        }

        @Override
        public void close() throws IOException {
            lock.close();
        }
    }

    private final class Writer implements PartitionWriter {
        private final Path directory;
        private final Topic topic;
        private final int partition;

        Writer(Path directory, Topic topic, int partition) {
            this.directory = directory;
            this.topic = topic;
            this.partition = partition;
        }

        /** Some file systems have no hard links. */
        @Override
        public boolean share(Entry earlier, RecordFile file) {
            try {
                Files.createLink(
                        directory.resolve(file.name()),
                        child(of(pathOf(earlier), topic.name(), partition), file.name()));
                return true;
            } catch (IOException | UnsupportedOperationException _) {
                return false;
            }
        }

        /** A file with this name may be a hard link into an earlier backup, so it is replaced, and never written to. */
        @Override
        public FileChannel create(long first) throws IOException {
            discard(first);
            return OwnerOnly.open(directory.resolve(RecordFile.nameOf(first)), StandardOpenOption.CREATE_NEW);
        }

        @Override
        public RecordFile persist(RecordFile file, FileChannel content) throws IOException {
            content.force(true);
            return file;
        }

        @Override
        public void discard(long first) throws IOException {
            Files.deleteIfExists(directory.resolve(RecordFile.nameOf(first)));
        }
    }
}
