package io.raftlog.partition;

import io.raftlog.log.LogSettings;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.disk.CorruptLogException;
import io.raftlog.log.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Removes committed records from the files of a replica that is closed. Only a mirror asks for that, after it has saved the records.
 *
 * <p>The checkpoint after the truncation is written under another name first, and gets its own once the segments match it. A start that finds
 * that file completes the truncation, by the same code. So the Raft entries of the removed records are never replayed.
 */
final class LogTruncation {
    private static final String NAME = "checkpoint.truncated";

    private LogTruncation() {}

    /** Durably decides the truncation. The log must be durable up to the checkpoint's end offset. */
    static void begin(Disk disk, Path directory, PartitionCheckpoint truncated, int clusterLevel) throws IOException {
        new CheckpointFile(disk, directory, NAME).write(truncated, clusterLevel);
    }

    /** Carries out a truncation that has {@linkplain #begin begun}, if there is one. */
    static void complete(Disk disk, Path directory, LogSettings settings) throws IOException {
        Optional<PartitionCheckpoint> truncated = new CheckpointFile(disk, directory, NAME).read();
        if (truncated.isEmpty()) {
            return;
        }
        long offset = truncated.get().nextOffset();
        // The records below the offset are in the bucket if the local log begins after it.
        if (offset == 0 || PartitionLog.startOffsetIn(disk, directory).orElse(Long.MAX_VALUE) > offset) {
            PartitionLog.deleteFiles(disk, directory, offset);
        }
        try (PartitionLog log =
                PartitionLog.open(directory, settings, disk, truncated.get().extent())) {
            log.truncateTo(offset);
            log.cutTornTail();
        } catch (IllegalArgumentException noBatchBegins) {
            throw new CorruptLogException(directory.resolve(NAME), 0, String.valueOf(noBatchBegins.getMessage()));
        }
        disk.rename(directory.resolve(NAME), directory.resolve(CheckpointFile.NAME));
        disk.syncDirectory(directory);
    }
}
