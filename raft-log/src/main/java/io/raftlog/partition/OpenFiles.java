package io.raftlog.partition;

import io.raftlog.log.CheckpointedExtent;
import io.raftlog.log.LogSettings;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.StoredBatches;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import io.raftlog.partition.seed.SeedInstallation;
import io.raftlog.partition.seed.SeedMarker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A replica's open files, together with its applied state. Installing a seed (a copy of another replica's files)
 * replaces this whole object.
 *
 * @param seeded whether the checkpoint came from another node. If so, the local Raft log may end before the
 *     checkpoint's last entry
 * @param remoteOnlyLimit the {@link PartitionCheckpoint#remoteOnlyLimit} of the last durable checkpoint
 */
record OpenFiles(
        PartitionLog log,
        WriteQueue writes,
        CheckpointFile checkpointFile,
        AppliedCommands applied,
        boolean seeded,
        AtomicLong remoteOnlyLimit) {

    /**
     * @param restored the checkpoint read from {@code checkpointFile}. {@code log} must have all records below the
     *     checkpoint's end offset
     */
    static OpenFiles of(
            PartitionLog log, CheckpointFile checkpointFile, Optional<PartitionCheckpoint> restored, boolean seeded) {
        AppliedCommands applied = restored.map(AppliedCommands::upTo).orElseGet(AppliedCommands::none);
        log.inspection().expectEpochs(applied::epochOf);
        return new OpenFiles(
                log,
                new WriteQueue(log),
                checkpointFile,
                applied,
                seeded,
                new AtomicLong(
                        restored.map(PartitionCheckpoint::remoteOnlyLimit).orElse(0L)));
    }

    /** Opens or creates the files, after completing any seed installation or truncation that a crash interrupted. */
    static OpenFiles open(Path directory, LogSettings settings, Disk disk) throws IOException {
        try {
            return recover(directory, settings, disk);
        } catch (CorruptLogException corrupt) {
            // The replica is quarantined now, and the journal must not remain the only durable copy of its last
            // records.
            try {
                PartitionLog.forceFiles(disk, directory);
            } catch (IOException e) {
                corrupt.addSuppressed(e);
            }
            throw corrupt;
        }
    }

    private static OpenFiles recover(Path directory, LogSettings settings, Disk disk) throws IOException {
        new SeedInstallation(disk, directory).recover();
        disk.createDirectories(directory);
        LogTruncation.complete(disk, directory, settings);
        var checkpointFile = new CheckpointFile(disk, directory);
        Optional<PartitionCheckpoint> checkpoint = checkpointFile.read();
        boolean seeded = checkpoint.isPresent()
                && SeedMarker.marks(disk, directory, checkpoint.get().applied());
        var log = PartitionLog.open(
                directory,
                settings,
                disk,
                checkpoint.map(PartitionCheckpoint::extent).orElse(CheckpointedExtent.NONE));
        OpenFiles files = of(log, checkpointFile, checkpoint, seeded);
        checkLastBatch(log, files.applied().nextOffset());
        return files;
    }

    /**
     * An older copy of a segment may end with valid batches that were truncated since, and only their epochs show that. They must be known
     * as damage before compaction reads them. Closes the log if it throws.
     */
    private static void checkLastBatch(PartitionLog log, long endOffset) throws IOException {
        try {
            if (endOffset > log.startOffset() && !isReadable(log, endOffset - 1)) {
                log.inspection().inspectSuspects(endOffset);
            }
        } catch (IOException e) {
            log.close();
            throw e;
        }
    }

    private static boolean isReadable(PartitionLog log, long offset) throws IOException {
        try (StoredBatches batch = log.find(offset, log.endOffset(), 1)) {
            batch.prefetch();
            return true;
        } catch (CorruptLogException suspect) {
            return false;
        }
    }
}
