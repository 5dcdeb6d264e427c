package io.raftlog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.storage.DirectoryEpochs;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.raft.DirectoryEpoch;
import io.raftlog.raft.journal.SavedLog;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;

/** The files of a node in a test cluster, and ways to damage them. */
record NodeFiles(Path root) {
    /** A byte position inside a segment's first record, which follows the 61-byte batch header. */
    private static final long IN_FIRST_RECORD = 66;

    static UUID groupOf(PartitionId id) {
        return new io.raftlog.model.PartitionId(ByteStrings.uuid(id.getTopicId()), id.getPartition()).asUuid();
    }

    /** The lowest index in the Raft log of a group. */
    long firstEntry(UUID group) throws IOException {
        return SavedLog.read(new LocalDisk(), raft(group)).orElseThrow().startIndex();
    }

    /** Deletes the partition's checkpoint, so that the state from purged Raft entries is lost. */
    void loseCheckpoint(UUID group) throws IOException {
        Files.delete(partition(group).resolve("checkpoint"));
    }

    /** Makes a replica unusable even for a recovery: a truncation has begun, and its offset cannot be read. */
    void makeUnusable(UUID group) throws IOException {
        Files.writeString(partition(group).resolve("checkpoint.truncated"), "damaged");
    }

    void damageCheckpoint(UUID group) throws IOException {
        Files.writeString(partition(group).resolve("checkpoint"), "damaged");
    }

    /** Deletes all files of the replica of the metadata. */
    void loseMetadata() throws IOException {
        loseRaftLog(TestCluster.METADATA_GROUP);
        delete(root.resolve("metadata"));
    }

    void loseVotes(UUID group) throws IOException {
        Files.delete(raft(group).resolve("vote"));
    }

    void loseRaftLog(UUID group) throws IOException {
        delete(raft(group));
    }

    /**
     * Makes atomic writes of the file fail until the returned handle is closed, by occupying the path of its temporary
     * file.
     */
    Closeable blockWrites(String file) throws IOException {
        Path obstacle = root.resolve(file + ".tmp");
        Files.createDirectories(obstacle.resolve("not-empty"));
        return () -> delete(obstacle);
    }

    /** Deletes all files of a replica. */
    void loseReplica(UUID group) throws IOException {
        delete(raft(group));
        delete(partition(group));
    }

    /** Copies the files of a stopped node's replica, for {@link #putBack}. */
    void setAside(UUID group) throws IOException {
        copy(raft(group), root.resolve("aside-raft"));
        copy(partition(group), root.resolve("aside-partition"));
    }

    /** Restores the copied replica, as if it had received nothing since. */
    void putBack(UUID group) throws IOException {
        loseReplica(group);
        Files.move(root.resolve("aside-raft"), raft(group));
        Files.move(root.resolve("aside-partition"), partition(group));
        Files.delete(root.resolve("raft/clean-shutdown"));
    }

    /**
     * Copies the data directory of a stopped or idle node, for {@link #restoreSnapshot}. */
    void takeSnapshot() {
        copyTo(snapshot());
    }

    /** Copies the data directory of a stopped or idle node. The copy is repeated until the node has changed no file meanwhile, because
     * files of different moments would look damaged.
     */
    void copyTo(Path target) {
        TestCluster.eventually().ignoreExceptions().untilAsserted(() -> {
            if (Files.exists(target)) {
                delete(target);
            }
            copy(root, target);
            try (Stream<Path> files = Files.walk(root)) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    assertThat(Files.mismatch(file, target.resolve(root.relativize(file))))
                            .as("%s", file)
                            .isNegative();
                }
            }
        });
    }

    /** The epoch that this node has saved of another node's directory. */
    DirectoryEpoch epochOf(int nodeId) {
        return epochs().of(nodeId);
    }

    /** The saved epoch of this directory for a peer. */
    DirectoryEpoch ownEpoch(int peer) {
        return epochs().own(peer);
    }

    private DirectoryEpochs epochs() {
        return new DirectoryEpochs(new LocalDisk(), root.resolve("raft"), true);
    }

    /** The names of the Raft groups that are quarantined. */
    List<String> quarantined() {
        return Stream.ofNullable(root.resolve("raft/quarantined").toFile().list())
                .flatMap(Stream::of)
                .toList();
    }

    void restoreSnapshot() throws IOException {
        wipe();
        Files.move(snapshot(), root);
    }

    private Path snapshot() {
        return Path.of(root + ".snapshot");
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }

    /** Deletes the data directory, as if the disk had been replaced. */
    void wipe() throws IOException {
        delete(root);
    }

    /** The names of the partition directories. */
    List<String> partitions() {
        return List.of(
                Objects.requireNonNull(root.resolve("partitions").toFile().list()));
    }

    /** Changes one bit of the oldest records. */
    void flipBit(UUID group) throws IOException {
        flipBit(group, 0);
    }

    /** The content of the oldest segment. */
    byte[] records(UUID group) throws IOException {
        return Files.readAllBytes(oldestLog(group));
    }

    /** Changes one bit of a batch in the oldest segment. */
    void flipBit(UUID group, long baseOffset) throws IOException {
        long position = IN_FIRST_RECORD;
        for (RecordBatch batch : RecordBatches.in(ByteBuffer.wrap(records(group)))) {
            position += batch.baseOffset() < baseOffset ? batch.sizeInBytes() : 0;
        }
        try (FileChannel log = FileChannel.open(oldestLog(group), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            ByteBuffer one = ByteBuffer.allocate(1);
            log.read(one, position);
            log.write(ByteBuffer.wrap(new byte[] {(byte) (one.get(0) ^ 1)}), position);
        }
    }

    private Path oldestLog(UUID group) throws IOException {
        try (Stream<Path> files = Files.list(partition(group))) {
            return files.filter(file -> file.getFileName().toString().endsWith(".log"))
                    .min(Comparator.naturalOrder())
                    .orElseThrow();
        }
    }

    boolean wasSeeded(UUID group) {
        return Files.exists(partition(group).resolve("seeded"));
    }

    private Path partition(UUID group) {
        return root.resolve("partitions/" + group);
    }

    private Path raft(UUID group) {
        return root.resolve("raft/" + group);
    }

    private static void delete(Path tree) throws IOException {
        try (Stream<Path> files = Files.walk(tree)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
