package io.raftlog.tools.backup;

import io.raftlog.common.FileTree;
import io.raftlog.common.OwnerOnly;
import io.raftlog.protocol.Names;
import io.raftlog.tools.admin.output.CommandFailure;
import io.raftlog.tools.admin.output.Json;
import io.raftlog.tools.backup.Manifest.Partition;
import io.raftlog.tools.backup.Manifest.Topic;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The folder that holds the backups of a cluster. Each backup is a self-contained subfolder that is named after its
 * start time. Files that several backups share are hard-linked, so they are stored only once.
 *
 * <p>Topic and file names come from nodes and manifests, and are not trusted. Every path in a backup is built by
 * {@link #child}, which prevents path traversal through a name or a symbolic link.
 *
 * <p>Only one process at a time can open the folder for writing.
 */
final class BackupFolder implements AutoCloseable {
    private static final DateTimeFormatter NAME_FORMAT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss.SSS'Z'").withZone(ZoneOffset.UTC);
    private static final String INCOMPLETE = ".incomplete";
    /**
     * The name pattern of an incomplete backup. It is strict, so that a user's files are never mistaken for an
     * incomplete backup and deleted.
     */
    private static final Pattern INCOMPLETE_NAME =
            Pattern.compile("\\d{4}-\\d\\d-\\d\\dT\\d\\d-\\d\\d-\\d\\d\\.\\d{3}Z\\.incomplete");

    private static final String TOPICS = "topics";

    /**
     * The minimum size of a file that is linked from an earlier backup. Smaller files are copied again, because
     * frequent backups would otherwise accumulate many small files.
     */
    private static final long MIN_LINK_BYTES = 16 << 20;

    /** An earlier backup. If that backup was interrupted, its manifest lists only the finished files. */
    private record Previous(Path folder, Manifest manifest) {}

    private final Path folder;
    private final FileChannel lock;
    private final List<Previous> previous;

    private BackupFolder(Path folder, FileChannel lock, List<Previous> previous) {
        this.folder = folder;
        this.lock = lock;
        this.previous = previous;
    }

    /** Opens and locks the folder for a new backup. Creates the folder if necessary. */
    static BackupFolder open(Path folder) throws IOException {
        OwnerOnly.createDirectory(folder);
        FileChannel file = OwnerOnly.open(child(folder, ".lock"), StandardOpenOption.CREATE);
        try {
            if (!tryLock(file)) {
                throw CommandFailure.failed("another backup to " + folder + " is running");
            }
            removeUnfinished(folder);
            return new BackupFolder(folder, file, previous(folder));
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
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
            return Manifest.read(backup).topics().stream()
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
                found.add(new Previous(each, Manifest.read(each)));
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
            return entries.filter(each -> Files.exists(each.resolve(Manifest.NAME)))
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

    /** Returns {@code folder} if it is a complete backup itself, or else the newest complete backup in it. */
    static Path find(Path folder) throws IOException {
        if (Files.exists(folder.resolve(Manifest.NAME)) && !isIncomplete(folder)) {
            return folder;
        }
        if (!Files.isDirectory(folder)) {
            throw CommandFailure.failed("there is no folder " + folder);
        }
        return newestFirst(folder).stream()
                .filter(each -> !isIncomplete(each))
                .findFirst()
                .orElseThrow(() -> CommandFailure.failed(
                        "there is no complete backup in " + folder, "make one:  raftlog backup --to " + folder));
    }

    /** Creates the folder of a new backup. Its name ends in {@code .incomplete} until the backup is complete. */
    Path begin(Instant now) throws IOException {
        Path backup = child(folder, NAME_FORMAT.format(now) + INCOMPLETE);
        if (Files.exists(backup)) {
            throw new FileAlreadyExistsException(backup.toString());
        }
        return OwnerOnly.createDirectory(backup);
    }

    /** Creates the folder of a partition in a new backup. */
    static Path create(Path backup, String topic, int partition) throws IOException {
        OwnerOnly.createDirectory(child(backup, TOPICS));
        OwnerOnly.createDirectory(of(backup, topic));
        return OwnerOnly.createDirectory(of(backup, topic, partition));
    }

    /** Returns an entry of the directory. Throws if the name is not a plain file name, or names a symbolic link. */
    static Path child(Path directory, String name) {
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

    /**
     * Reuses the oldest files of a partition from an earlier backup. Creates hard links to them in {@code into}, so
     * that their records need not be copied again.
     *
     * @param first the partition's current log start offset
     * @return the linked files; empty if there are none
     */
    List<RecordFile> link(Topic topic, int partition, long first, Path into) throws IOException {
        for (Previous backup : previous) {
            List<RecordFile> files = backup.manifest().topics().stream()
                    // Files of compacted topics are not reused. A key may have been deleted since the earlier backup,
                    // and its tombstone compacted away. The old file would then resurrect the key.
                    .filter(known -> known.id().equals(topic.id()) && !known.compacted() && !topic.compacted())
                    .flatMap(known -> known.partitions().stream())
                    .filter(known -> known.partition() == partition)
                    .findFirst()
                    .map(Partition::files)
                    .orElse(List.of())
                    .stream()
                    .dropWhile(file -> file.end() <= first)
                    .takeWhile(file -> file.bytes() >= MIN_LINK_BYTES)
                    .toList();
            if (!files.isEmpty() && tryLink(files, backup.folder(), topic.name(), partition, into)) {
                return files;
            }
        }
        return List.of();
    }

    /**
     * Creates hard links in the folder {@code into} to the partition's files in the earlier {@code backup}. Returns
     * false, and leaves no links, if hard links are unsupported or if a file is missing or is a symbolic link.
     */
    private static boolean tryLink(List<RecordFile> files, Path backup, String topic, int partition, Path into)
            throws IOException {
        try {
            Path from = of(backup, topic, partition);
            for (RecordFile file : files) {
                Files.createLink(into.resolve(file.name()), child(from, file.name()));
            }
            return true;
        } catch (IOException | UnsupportedOperationException | CommandFailure e) {
            for (RecordFile file : files) {
                Files.deleteIfExists(into.resolve(file.name()));
            }
            return false;
        }
    }

    /** Replaces the manifest atomically. */
    static void write(Path backup, Manifest manifest) throws IOException {
        Path temporary = backup.resolve(Manifest.NAME + ".tmp");
        OwnerOnly.write(temporary, Json.indented(manifest) + "\n");
        force(temporary);
        Files.move(temporary, backup.resolve(Manifest.NAME), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Syncs a backup and renames it to its final name. Deletes the interrupted backups that it supersedes. */
    Path complete(Path backup, Manifest manifest) throws IOException {
        write(backup, manifest);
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
        return complete;
    }

    private static void force(Path path) throws IOException {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ)) {
            file.force(true);
        }
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
