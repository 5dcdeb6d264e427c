package io.raftlog.broker.storage;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.common.FileTree;
import io.raftlog.common.OwnerOnly;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.metadata.MetadataSnapshotFile;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.RetiredCopy;
import io.raftlog.partition.seed.Retirement;
import io.raftlog.partition.seed.SeedInstallation;
import io.raftlog.protocol.ErrorCode;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The directory for all data of a node. It belongs to one node of one cluster, and to one process at a time.
 *
 * <pre>
 * node.identity      which node and cluster it belongs to; written once, at the first start
 * lock               locked while a node runs
 * halted             why the node halted the last times
 * founding           which founding of the cluster it belongs to, see {@link Founding}
 * founded            exists if this node was a founding member of the metadata group
 * joined             exists if this node was added to the metadata group later, or again
 * observer           exists while this node has no replica of the metadata group on purpose
 * voters             the addresses of the metadata group's voters; exists if this node was ever an observer
 * new-replicas       the replicas of new partitions that were opened, see {@link NewReplicas}
 * generation         exists after a recovery from a lost majority, see {@link Generation}
 * fenced             exists if the cluster was recovered without this node
 * security-mode      the security mode in which the node starts; exists if that ever was other than open
 * raft/              the Raft logs, and their journal
 * metadata/          the latest snapshot of the metadata
 * partitions/UUID/   the log of a partition and its checkpoint; with a suffix: a copy that will replace it, or a retired one
 * scrub.progress     how far the scrub has come
 * abandoned/         the files of replicas that a recovery from a lost majority could not use; never deleted
 * diverged/          the files of replicas whose committed entries the others lack; only an operator deletes them
 * trash/             partitions of deleted topics, until their files are deleted
 * </pre>
 *
 * <p>The directories are created with mode 0700. The mode of the files in them comes from the umask, which the launchers
 * set to 077.
 *
 * <p>Thread-safe.
 */
public final class DataDirectory implements AutoCloseable {
    private static final String FOUNDED = "founded";
    private static final String JOINED = "joined";
    private static final String OBSERVER = "observer";
    private static final String METADATA = "metadata";
    private static final String ABANDONED = "abandoned";
    private static final String DIVERGED = "diverged";
    private static final String NEW_REPLICAS = "new-replicas";

    private final Disk disk;
    private final Path root;
    private final FileChannel lock;
    private final NodeIdentity identity;

    private DataDirectory(Disk disk, Path root, FileChannel lock, NodeIdentity identity) {
        this.disk = disk;
        this.root = root;
        this.lock = lock;
        this.identity = identity;
    }

    /** Opens a node's directory, or creates it. Refuses one that belongs to another node or is in use. */
    public static DataDirectory open(NodeConfig config) throws NodeStartException {
        return open(config, new LocalDisk());
    }

    /** Like {@link #open(NodeConfig)}, on the given disk. */
    public static DataDirectory open(NodeConfig config, Disk disk) throws NodeStartException {
        Path root = config.dataDirectory();
        FileChannel lock = null;
        try {
            OwnerOnly.createDirectory(root);
            lock = lock(root);
            NodeIdentity identity = NodeIdentity.readOrWrite(disk, root, config);
            DataDirectory directory = new DataDirectory(disk, root, lock, identity);
            OwnerOnly.createDirectory(directory.raft());
            NodeIdentity.writeCopy(disk, root);
            OwnerOnly.createDirectory(directory.metadata());
            OwnerOnly.createDirectory(directory.partitions());
            OwnerOnly.createDirectory(directory.trash());
            directory.emptyTrash();
            OpenFileLimit.now().requireRoomFor(directory.partitionsOnDisk().size());
            sync(root);
            return directory;
        } catch (IOException e) {
            closeQuietly(lock, e);
            throw new NodeStartException(
                    ErrorCode.STORAGE_FAILED,
                    "cannot use the data directory " + root + ": " + e,
                    "check the path, its permissions, and the free space",
                    e);
        } catch (NodeStartException e) {
            closeQuietly(lock, e);
            throw e;
        }
    }

    /** Returns the random id of this directory, which lets the cluster detect that a node's directory was replaced. */
    public UUID directoryId() {
        return identity.directoryId();
    }

    /** The disk that all parts of the node use for the files in this directory. */
    public Disk disk() {
        return disk;
    }

    public Path root() {
        return root;
    }

    public Path raft() {
        return root.resolve("raft");
    }

    /**
     * Returns the directory into which codecs unpack their native libraries if {@code java.io.tmpdir} is not usable.
     */
    public Path nativeLibraries() {
        return root.resolve("native");
    }

    public Path metadata() {
        return root.resolve(METADATA);
    }

    public NewReplicas newReplicas() {
        return new NewReplicas(disk, root.resolve(NEW_REPLICAS));
    }

    /** Makes the next start treat no replica as new, because a stale directory has forgotten which ones were opened. */
    public void forgetNewReplicas() throws IOException {
        Files.deleteIfExists(root.resolve(NEW_REPLICAS));
        sync(root);
    }

    /** Whether this node was added to an existing cluster. */
    public boolean hasJoined() {
        return Files.exists(root.resolve(JOINED));
    }

    /** Records durably that this node was added to an existing cluster. */
    public void markJoined() throws IOException {
        mark(JOINED);
    }

    /** Whether this node has no replica of the metadata group on purpose. Otherwise a missing replica is lost. */
    public boolean isObserver() {
        return Files.exists(root.resolve(OBSERVER));
    }

    public void markObserver() throws IOException {
        if (!isObserver()) {
            markJoined();
            mark(OBSERVER);
        }
    }

    /** Must be called before a replica of the metadata group is created. */
    public void unmarkObserver() throws IOException {
        Files.deleteIfExists(root.resolve(OBSERVER));
        sync(root);
    }

    /** Whether this node has opened the metadata group as a founding member. */
    public boolean hasFounded() {
        return Files.exists(root.resolve(FOUNDED));
    }

    public void markFounded() throws IOException {
        if (!hasFounded()) {
            mark(FOUNDED);
        }
    }

    private void mark(String what) throws IOException {
        try (FileChannel channel =
                FileChannel.open(root.resolve(what), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
        sync(root);
    }

    /** Whether the {@code metadata} directory contains a snapshot or any other file. */
    public boolean hasMetadata() {
        return hasMetadata(root);
    }

    private static boolean hasMetadata(Path root) {
        String[] files = root.resolve(METADATA).toFile().list();
        return files != null && files.length > 0;
    }

    /** Whether this node has ever opened or observed the metadata group, which it does before it opens a partition. */
    public boolean hasData() {
        return hasData(root);
    }

    /** Like {@link #hasData()}, for a directory that is not open and need not exist. */
    public static boolean hasData(Path root) {
        return Files.exists(root.resolve(FOUNDED)) || Files.exists(root.resolve(JOINED)) || hasMetadata(root);
    }

    /** Deletes the contents of the {@code metadata} directory. The metadata group must be closed. */
    public void discardMetadata() throws IOException {
        Path trashed = trash().resolve("metadata-" + UUID.randomUUID());
        Files.move(metadata(), trashed, StandardCopyOption.ATOMIC_MOVE);
        OwnerOnly.createDirectory(metadata());
        sync(root);
        FileTree.delete(trashed);
    }

    /** Like {@link #discardMetadata}, but keeps the snapshot, and the seed that is about to replace it atomically. */
    public void discardMetadataBesideSnapshot() throws IOException {
        for (String name : disk.list(metadata())) {
            if (!name.startsWith(MetadataSnapshotFile.NAME)) {
                disk.delete(metadata().resolve(name));
            }
        }
        disk.syncDirectory(metadata());
    }

    public Path partition(PartitionId id) {
        return partitions().resolve(id.asUuid().toString());
    }

    Set<PartitionId> partitionsOnDisk() throws IOException {
        Set<PartitionId> ids = new HashSet<>();
        try (DirectoryStream<Path> directories = Files.newDirectoryStream(partitions())) {
            for (Path directory : directories) {
                partitionId(directory.getFileName().toString()).ifPresent(ids::add);
            }
        }
        return ids;
    }

    /**
     * Parses the name of a partition directory. Returns empty for any other name, so that foreign files are ignored.
     */
    private static Optional<PartitionId> partitionId(String name) {
        try {
            return Optional.of(PartitionId.fromUuid(UUID.fromString(name)));
        } catch (IllegalArgumentException notOurs) {
            return Optional.empty();
        }
    }

    /**
     * Refuses a Raft log that belongs neither to a partition nor to the metadata group, such as the metadata of another
     * cluster. Ratis would open it, because it treats every directory whose name is a UUID as a group.
     */
    public void requireOwnGroups(UUID metadataGroupId) throws NodeStartException {
        for (Path parent : List.of(raft(), raft().resolve("quarantined"))) {
            File[] groups = parent.toFile().listFiles(File::isDirectory);
            for (File group : groups == null ? new File[0] : groups) {
                if (isForeignGroup(group.getName(), metadataGroupId)) {
                    throw new NodeStartException(
                            ErrorCode.WRONG_DATA_DIRECTORY,
                            group
                                    + " is named like a Raft group, but is neither a partition nor this cluster's metadata",
                            "move it out of the data directory");
                }
            }
        }
    }

    private static boolean isForeignGroup(String name, UUID metadataGroupId) {
        try {
            return !UUID.fromString(name).equals(metadataGroupId)
                    && partitionId(name).isEmpty();
        } catch (IllegalArgumentException notAGroup) {
            return false;
        }
    }

    /** Whether a Raft group has a log that is not quarantined. */
    public boolean hasRaftLog(UUID groupId) {
        return Files.exists(raft().resolve(groupId.toString()));
    }

    /** Returns the path, relative to the data directory, where a recovery keeps an abandoned replica's files. */
    public static Path abandoned(PartitionId id, long term) {
        return Path.of(ABANDONED, id.asUuid() + "-" + term);
    }

    /**
     * Durably creates hard links to a replica's files in {@link #abandoned}, so that they outlive the replica. The
     * replica does not change, and the call can be repeated.
     */
    public void keep(PartitionId id, long term) throws IOException {
        link(partition(id), root.resolve(abandoned(id, term)));
    }

    /**
     * Like {@link #keep}, for a replica that has diverged, and for its Raft log if that is quarantined.
     *
     * @param id empty for the metadata
     * @param index the replica's last Raft index, which tells two such events apart
     */
    public void keepDiverged(UUID group, Optional<PartitionId> id, long index) throws IOException {
        String name = id.map(partition -> partition.asUuid().toString()).orElse(METADATA);
        Path kept = diverged().resolve(name + "-" + index);
        link(id.map(this::partition).orElse(metadata()), kept);
        link(raft().resolve("quarantined").resolve(group.toString()), kept);
    }

    /** The directory with the copies of {@link #keepDiverged}. It need not exist. */
    public Path diverged() {
        return root.resolve(DIVERGED);
    }

    private void link(Path replica, Path kept) throws IOException {
        Path parent = Objects.requireNonNull(kept.getParent());
        OwnerOnly.createDirectory(parent);
        OwnerOnly.createDirectory(kept);
        if (Files.exists(replica)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(replica, Files::isRegularFile)) {
                for (Path file : files) {
                    Path link = kept.resolve(file.getFileName());
                    if (!Files.exists(link)) {
                        Files.createLink(link, file);
                    }
                }
            }
        }
        sync(kept);
        sync(parent);
        sync(root);
    }

    /** Takes the files of a closed replica out of use. They are {@linkplain Retirement retired} if they have batches, and else deleted. */
    void discard(PartitionId id) throws IOException {
        new SeedInstallation(disk(), partition(id)).retireReplaced();
        if (!Retirement.retire(disk(), partition(id), partition(id))) {
            discard(partition(id));
        }
        // These sibling directories exist if a seed (a copy of another replica's files) was being received or
        // installed.
        for (Path beside : SeedInstallation.siblings(partition(id))) {
            discard(beside);
        }
    }

    /** Lists the retired copies of all partitions. */
    ListMultimap<PartitionId, RetiredCopy> retired() throws IOException {
        ListMultimap<PartitionId, RetiredCopy> copies = ArrayListMultimap.create();
        for (String name : disk().list(partitions())) {
            Retirement.replicaOf(name)
                    .flatMap(DataDirectory::partitionId)
                    .ifPresent(id ->
                            copies.put(id, new RetiredCopy(disk(), partitions().resolve(name))));
        }
        return copies;
    }

    /** Only {@link RetiredCopies} decides that. */
    void delete(RetiredCopy copy) throws IOException {
        discard(copy.directory());
    }

    /** Moves a retired copy to where it is never deleted, and returns that directory. */
    Path abandon(RetiredCopy copy) throws IOException {
        Path kept = root.resolve(ABANDONED).resolve(copy.directory().getFileName());
        OwnerOnly.createDirectory(root.resolve(ABANDONED));
        sync(root);
        disk().rename(copy.directory(), kept);
        sync(root.resolve(ABANDONED));
        return kept;
    }

    Path scrubProgress() {
        return root.resolve("scrub.progress");
    }

    /** The files are moved to the trash first, so that a crash cannot leave a part of them behind. */
    private void discard(Path files) throws IOException {
        if (Files.exists(files)) {
            Path trashed = trash().resolve(files.getFileName() + "-" + UUID.randomUUID());
            Files.move(files, trashed, StandardCopyOption.ATOMIC_MOVE);
            sync(partitions());
            FileTree.delete(trashed);
        }
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }

    /** Makes created, renamed and deleted directory entries durable. */
    static void sync(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    private Path partitions() {
        return root.resolve("partitions");
    }

    private Path trash() {
        return root.resolve("trash");
    }

    private void emptyTrash() throws IOException {
        FileTree.delete(trash());
        OwnerOnly.createDirectory(trash());
    }

    private static FileChannel lock(Path root) throws IOException, NodeStartException {
        FileChannel channel =
                FileChannel.open(root.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock lock;
        try {
            lock = channel.tryLock();
        } catch (OverlappingFileLockException e) {
            lock = null; // Locked by this process already.
        } catch (IOException e) {
            closeQuietly(channel, e);
            throw e;
        }
        if (lock == null) {
            channel.close();
            throw new NodeStartException(
                    ErrorCode.DATA_DIRECTORY_IN_USE,
                    "another process holds the data directory " + root,
                    "stop that node, or give this one a data.dir of its own");
        }
        return channel;
    }

    private static void closeQuietly(@Nullable FileChannel channel, Exception reason) {
        if (channel != null) {
            try {
                channel.close();
            } catch (IOException e) {
                reason.addSuppressed(e);
            }
        }
    }
}
