package io.raftlog.partition;

import io.raftlog.log.LogSettings;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.PinnedLog;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.seed.ReplicaSeeding;
import io.raftlog.partition.seed.ReplicaSpace;
import io.raftlog.partition.seed.SeedManifest;
import io.raftlog.partition.seed.SeedRejectedException;
import io.raftlog.partition.seed.SeedUnavailableException;
import io.raftlog.raft.EntryPosition;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Downloads the files of another replica and opens them in place of this replica's.
 *
 * <p>Thread-safe.
 */
final class ReplicaSeed implements Closeable {
    private final Disk disk = new LocalDisk();
    private final Path directory;
    private final LogSettings settings;
    private final ReplicaSeeding seeding;
    private final ReplicaSpace space;

    ReplicaSeed(PartitionId id, Path directory, LogSettings settings, PartitionReplica.Seeds seeds) {
        this.directory = directory;
        this.settings = settings;
        this.space = seeds.space();
        this.seeding = new ReplicaSeeding(
                id.asUuid(), directory, seeds.source(), seeds.space(), seeds.executor(), this::check);
    }

    ReplicaSpace space() {
        return space;
    }

    /** See {@link ReplicaSeeding#ready}. */
    Optional<EntryPosition> ready(List<Integer> nodeIds, long atLeastIndex) {
        return seeding.ready(nodeIds, atLeastIndex);
    }

    /**
     * Replaces the replica's files with the downloaded seed, and opens the new files. The old files must be closed.
     *
     * @param committed the end offset of this replica's committed records. A seed that ends below this offset is not
     *     installed
     */
    OpenFiles install(long committed) throws IOException {
        PartitionCheckpoint checkpoint = checkpointIn(seeding.incoming());
        if (checkpoint.nextOffset() < committed) {
            throw new IllegalStateException("the seed in " + seeding.incoming() + " ends at offset "
                    + checkpoint.nextOffset() + ", but records up to " + committed + " were committed");
        }
        seeding.install();
        return OpenFiles.open(directory, settings, disk);
    }

    private PartitionCheckpoint checkpointIn(Path received) throws IOException {
        return new CheckpointFile(disk, received)
                .read()
                .orElseThrow(() -> new CorruptLogException(received.resolve(CheckpointFile.NAME), 0, "is missing"));
    }

    /**
     * Opens the received files as a log, which also builds the indexes, and verifies every CRC. The source may have
     * sent damaged data from its disk. Opening the log would not detect that, because it reads only headers.
     */
    private void check(Path received, SeedManifest manifest, BooleanSupplier wanted) throws IOException {
        if (manifest.files().size() < 2) {
            throw new SeedRejectedException("the seed of a partition needs at least one segment");
        }
        PartitionCheckpoint checkpoint = checkpointIn(received);
        if (!checkpoint.applied().equals(manifest.position()) || checkpoint.nextOffset() != manifest.endOffset()) {
            throw new CorruptLogException(
                    received.resolve(CheckpointFile.NAME),
                    0,
                    "ends with " + checkpoint.applied() + " and offset " + checkpoint.nextOffset()
                            + ", unlike the manifest, " + manifest.position() + " and " + manifest.endOffset());
        }
        try (PartitionLog log = PartitionLog.open(received, settings, disk, checkpoint.extent())) {
            if (log.endOffset() != checkpoint.nextOffset() || log.startOffset() > checkpoint.logStartOffset()) {
                throw new CorruptLogException(
                        received,
                        0,
                        "holds offsets " + log.startOffset() + " to " + log.endOffset() + ", the checkpoint says "
                                + checkpoint.logStartOffset() + " to " + checkpoint.nextOffset());
            }
            try (PinnedLog all = log.pin(log.endOffset())) {
                if (!all.verify(bytes -> wanted.getAsBoolean())) {
                    throw new SeedUnavailableException("the seed in " + received + " is no longer needed");
                }
            }
        }
    }

    @Override
    public void close() throws IOException {
        seeding.close();
    }
}
