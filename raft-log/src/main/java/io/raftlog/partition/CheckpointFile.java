package io.raftlog.partition;

import io.raftlog.format.Format;
import io.raftlog.log.disk.ChecksummedFile;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Reads and writes a replica's checkpoint file, which is stored next to its segments.
 *
 * <p>Not thread-safe: callers must serialize writes.
 */
public final class CheckpointFile {
    public static final String NAME = "checkpoint";

    /** The ASCII bytes {@code RLCP}, for "raftlog checkpoint". */
    private static final int MAGIC = 0x524C4350;

    private final ChecksummedFile file;

    public CheckpointFile(Disk disk, Path directory) {
        this(disk, directory, NAME);
    }

    CheckpointFile(Disk disk, Path directory, String name) {
        this.file = new ChecksummedFile(disk, directory.resolve(name), MAGIC, Format.PARTITION_CHECKPOINT.newest());
    }

    /**
     * Replaces the checkpoint, durably. The segments must already be durable up to its offset: recovery relies on that.
     *
     * <p>After a failure the file holds either the new or the previous checkpoint.
     *
     * @param clusterLevel the latest cluster level that this node knows, which selects the file format
     */
    public void write(PartitionCheckpoint checkpoint, int clusterLevel) throws IOException {
        file.write(formatOf(checkpoint, clusterLevel), PartitionCheckpointCodec.encode(checkpoint));
    }

    /** The node's metadata may lag behind the partition, and an older version must not take a tiered log for a damaged one. */
    private static int formatOf(PartitionCheckpoint checkpoint, int clusterLevel) {
        return Format.PARTITION_CHECKPOINT.at(
                checkpoint.remote().hasUploaded() ? Math.max(clusterLevel, ReplicaTiering.LEVEL) : clusterLevel);
    }

    /** Serializes a checkpoint in the file format, to send it as part of a seed. */
    static byte[] bytesOf(PartitionCheckpoint checkpoint, int clusterLevel) {
        return ChecksummedFile.framed(
                        MAGIC, formatOf(checkpoint, clusterLevel), PartitionCheckpointCodec.encode(checkpoint))
                .array();
    }

    /**
     * Reads the checkpoint; empty if none was written yet.
     *
     * @throws CorruptLogException if the file is damaged
     * @throws io.raftlog.log.disk.NewerFormatException if a newer version of raftlog wrote it
     */
    public Optional<PartitionCheckpoint> read() throws IOException {
        return file.read(content -> PartitionCheckpointCodec.decode(content));
    }

    /** See {@link ChecksummedFile#damage}. */
    Optional<String> damage() throws IOException {
        return file.damage();
    }
}
