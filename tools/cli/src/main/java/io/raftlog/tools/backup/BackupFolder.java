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
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The folder that holds the backups of a cluster. Each backup is a self-contained subfolder that is named after its
 * start time. Files that several backups share are hard-linked, so they are stored only once.
 *
 * <p>Topic and file names come from nodes and manifests, and are not trusted. Every path in a backup is built by
 * {@link #child}, which prevents path traversal through a name or a symbolic link.
 *
 * <p>Only one process at a time can change the folder.
 */
public final class BackupFolder implements BackupStore {
    private static final String MANIFEST = "backup.json";
    private static final String INCOMPLETE = ".incomplete";
    private static final Pattern INCOMPLETE_NAME = Pattern.compile(NAME + Pattern.quote(INCOMPLETE));
    private static final String TOPICS = "topics";
    private static final long MAX_FILE_BYTES = 1 << 30;

    /** An earlier backup. If that backup was interrupted, its manifest lists only the finished files. */
    private record Previous(Path folder, Manifest manifest) {}

    private final Path folder;
    private volatile @Nullable FileChannel pinned;

    /** @param folder a backup, or a folder of backups */
    public BackupFolder(Path folder) {
        this.folder = folder;
    }

    /** Locks the folder, and creates it if necessary. The new backup's name ends in {@code .incomplete} until it is complete. */
    @Override
    public NewBackup begin(Instant now, Set<String> selection) throws IOException {
        OwnerOnly.createDirectory(folder);
        FileChannel lock = lock();
        try {
            removeUnfinished(folder);
            Path backup = child(folder, BackupStore.nameOf(now) + INCOMPLETE);
            if (Files.exists(backup)) {
                throw new FileAlreadyExistsException(backup.toString());
            }
            return new Incomplete(lock, previous(folder), OwnerOnly.createDirectory(backup));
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

    /**
     * Deletes the partially written files of interrupted backups. These files cannot be reused, and may have filled the
     * disk.
     */
    private static void removeUnfinished(Path folder) throws IOException {
        try (Stream<Path> entries = subfolders(folder)) {
            for (Path backup : entries.filter(BackupFolder::isIncomplete).toList()) {
                Set<Path> finished = finished(backup);
                if (finished.isEmpty()) {
                    FileTree.delete(backup);
                    continue;
                }
                try (Stream<Path> files = Files.walk(backup.resolve(TOPICS))) {
                    for (Path file : files.filter(Files::isRegularFile).toList()) {
                        if (!finished.contains(file)) {
                            Files.delete(file);
                        }
                    }
                }
            }
        }
    }

    private static Set<Path> finished(Path backup) throws IOException {
        try {
            return read(backup).topics().stream()
                    .flatMap(topic -> topic.partitions().stream()
                            .flatMap(partition -> partition.files().stream()
                                    .map(file -> child(of(backup, topic.name(), partition.partition()), file.name()))))
                    .collect(Collectors.toSet());
        } catch (NoSuchFileException | CommandFailure missingOrDamaged) {
            return Set.of();
        }
    }

    /** Returns the newest complete backup and any interrupted backups that followed it, newest first. */
    private static List<Previous> previous(Path folder) throws IOException {
        List<Previous> found = new ArrayList<>();
        for (Path each : newestFirst(folder)) {
            try {
                found.add(new Previous(each, read(each)));
            } catch (CommandFailure damaged) {
                // Skip the damaged backup and try an older one. If there is no usable earlier backup, the new backup
                // copies all records from the cluster.
                continue;
            }
            if (!isIncomplete(each)) {
                break;
            }
        }
        return found;
    }

    private static List<Path> newestFirst(Path folder) throws IOException {
        try (Stream<Path> entries = subfolders(folder)) {
            return entries.filter(each -> Files.exists(each.resolve(MANIFEST)))
                    .sorted(Comparator.reverseOrder())
                    .toList();
        }
    }

    /** Lists the directories in the folder, without symbolic links. The caller closes the stream. */
    @SuppressWarnings("StreamResourceLeak")
    private static Stream<Path> subfolders(Path folder) throws IOException {
        return Files.list(folder).filter(each -> Files.isDirectory(each, LinkOption.NOFOLLOW_LINKS));
    }

    private static boolean isIncomplete(Path backup) {
        return INCOMPLETE_NAME.matcher(String.valueOf(backup.getFileName())).matches();
    }

    @Override
    public StoredBackup find() throws IOException {
        if (Files.exists(folder.resolve(MANIFEST)) && !isIncomplete(folder)) {
            return stored(folder, read(folder));
        }
        Path newest = completeBackups().stream()
                .findFirst()
                .orElseThrow(() -> CommandFailure.failed(
                        "there is no complete backup in " + folder, "make one:  raftlog backup --to " + folder));
        return stored(newest, read(newest));
    }

    /** A backup that the user has renamed is left out, and so never deleted. */
    @Override
    public List<StoredBackup> list() throws IOException {
        List<StoredBackup> backups = new ArrayList<>();
        for (Path backup : completeBackups()) {
            if (String.valueOf(backup.getFileName()).matches(NAME)) {
                backups.add(stored(backup, read(backup)));
            }
        }
        return backups;
    }

    private List<Path> completeBackups() throws IOException {
        if (!Files.isDirectory(folder)) {
            throw CommandFailure.failed("there is no folder " + folder);
        }
        return newestFirst(folder).stream().filter(each -> !isIncomplete(each)).toList();
    }

    private static Manifest read(Path backup) throws IOException {
        Path file = child(backup, MANIFEST);
        return Manifest.parse(Files.readAllBytes(file), file.toString());
    }

    private static StoredBackup stored(Path backup, Manifest manifest) {
        return new StoredBackup(
                backup.toString(), manifest, (topic, partition) -> new Directory(of(backup, topic.name(), partition)));
    }

    /** Takes a shared lock on the manifest, which also works on a read-only volume. */
    @Override
    public void pin(StoredBackup backup, Consumer<String> warnings) throws IOException {
        FileChannel manifest = FileChannel.open(child(Path.of(backup.location()), MANIFEST));
        pinned = manifest;
        try {
            manifest.lock(0, Long.MAX_VALUE, /* shared= */ true);
        } catch (IOException e) {
            warnings.accept(CANNOT_PIN + e.getMessage());
        }
    }

    @Override
    public boolean isPinned(StoredBackup backup) throws IOException {
        try (FileChannel manifest =
                FileChannel.open(child(Path.of(backup.location()), MANIFEST), StandardOpenOption.WRITE)) {
            return !tryLock(manifest);
        } catch (AccessDeniedException writeProtected) {
            // The lock cannot be tested, and sparing such backups would fill the disk.
            return false;
        }
    }

    @Override
    public Optional<String> delete(List<StoredBackup> backups) throws IOException {
        try (FileChannel lock = lock()) {
            for (StoredBackup backup : backups) {
                // A backup that is partly deleted must look neither complete nor resumable.
                Path doomed = Files.move(Path.of(backup.location()), Path.of(backup.location() + INCOMPLETE));
                Files.delete(doomed.resolve(MANIFEST));
                FileTree.delete(doomed);
            }
        }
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

    private static class Directory implements PartitionFiles {
        final Path directory;

        Directory(Path directory) {
            this.directory = directory;
        }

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

    private final class Incomplete implements NewBackup {
        private final FileChannel lock;
        private final List<Previous> previous;
        private final Path backup;

        Incomplete(FileChannel lock, List<Previous> previous, Path backup) {
            this.lock = lock;
            this.previous = previous;
            this.backup = backup;
        }

        @Override
        public PartitionWriter writer(Topic topic, int partition) throws IOException {
            OwnerOnly.createDirectory(child(backup, TOPICS));
            OwnerOnly.createDirectory(of(backup, topic.name()));
            return new Writer(
                    OwnerOnly.createDirectory(of(backup, topic.name(), partition)), topic, partition, previous);
        }

        @Override
        public void remove(Topic topic) throws IOException {
            FileTree.delete(of(backup, topic.name()));
        }

        @Override
        public void checkpoint(Manifest manifest) throws IOException {
            Path temporary = backup.resolve(MANIFEST + ".tmp");
            OwnerOnly.write(temporary, manifest.json());
            force(temporary);
            Files.move(temporary, backup.resolve(MANIFEST), StandardCopyOption.ATOMIC_MOVE);
        }

        @Override
        public StoredBackup complete(Manifest manifest) throws IOException {
            checkpoint(manifest);
            try (Stream<Path> all = Files.walk(backup)) {
                for (Path each : all.filter(Files::isDirectory).toList()) {
                    force(each);
                }
            }
            String name = String.valueOf(backup.getFileName());
            Path complete = backup.resolveSibling(name.substring(0, name.length() - INCOMPLETE.length()));
            Files.move(backup, complete, StandardCopyOption.ATOMIC_MOVE);
            force(folder);
            try (Stream<Path> entries = subfolders(folder)) {
                for (Path each : entries.filter(BackupFolder::isIncomplete).toList()) {
                    FileTree.delete(each);
                }
            }
            return stored(complete, manifest);
        }

        @Override
        public void close() throws IOException {
            lock.close();
        }
    }

    private static final class Writer extends Directory implements NewBackup.PartitionWriter {
        private final Topic topic;
        private final int partition;
        private final List<Previous> previous;

        Writer(Path directory, Topic topic, int partition, List<Previous> previous) {
            super(directory);
            this.topic = topic;
            this.partition = partition;
            this.previous = previous;
        }

        @Override
        public List<RecordFile> reuse(long logStartOffset) throws IOException {
            for (Previous backup : previous) {
                List<RecordFile> files = backup.manifest().reusableFiles(topic, partition, logStartOffset);
                if (!files.isEmpty() && tryLink(files, backup.folder())) {
                    return files;
                }
            }
            return List.of();
        }

        /**
         * Creates hard links to the partition's files in an earlier backup. Returns false, and leaves no links, if hard links are
         * unsupported or if a file is missing or is a symbolic link.
         */
        private boolean tryLink(List<RecordFile> files, Path backup) throws IOException {
            try {
                Path from = of(backup, topic.name(), partition);
                for (RecordFile file : files) {
                    Files.createLink(directory.resolve(file.name()), child(from, file.name()));
                }
                return true;
            } catch (IOException | UnsupportedOperationException | CommandFailure e) {
                for (RecordFile file : files) {
                    remove(file.first());
                }
                return false;
            }
        }

        @Override
        public long maxFileBytes() {
            return MAX_FILE_BYTES;
        }

        /** Fails if the file exists. It would be a hard link to a file of an earlier backup, so writing to it would damage that backup. */
        @Override
        public FileChannel create(long first) throws IOException {
            return OwnerOnly.open(directory.resolve(RecordFile.nameOf(first)), StandardOpenOption.CREATE_NEW);
        }

        @Override
        public RecordFile persist(RecordFile file, FileChannel content) throws IOException {
            content.force(true);
            return file;
        }

        @Override
        public void remove(long first) throws IOException {
            Files.deleteIfExists(directory.resolve(RecordFile.nameOf(first)));
        }
    }
}
