package io.raftlog.log;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * What was repaired when a partition log was opened. Only the tail cut can have removed records: a caller that knows
 * the acknowledged end offset must compare that offset with {@link PartitionLog#endOffset}.
 *
 * <p>Immutable.
 *
 * @param rebuiltIndexes index files of sealed segments that were missing or wrong and were rebuilt
 * @param removedFiles leftovers of an interrupted operation
 */
public record RecoveryReport(Optional<TailCut> tailCut, List<Path> rebuiltIndexes, List<Path> removedFiles) {
    /**
     * The last segment did not end with a whole, valid batch; the invalid bytes were cut off.
     *
     * @param position length of the file now
     * @param bytes how many were cut off
     */
    public record TailCut(Path file, long position, long bytes, String reason) {}

    public RecoveryReport {
        rebuiltIndexes = List.copyOf(rebuiltIndexes);
        removedFiles = List.copyOf(removedFiles);
    }
}
