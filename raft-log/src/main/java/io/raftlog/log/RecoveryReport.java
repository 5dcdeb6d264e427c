package io.raftlog.log;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The repairs made while opening a partition log. Only the truncation of a torn tail can remove records. To detect a
 * loss of acknowledged records, the caller must compare the acknowledged end offset with
 * {@link PartitionLog#endOffset}.
 *
 * <p>Immutable.
 *
 * @param rebuiltIndexes index files of sealed segments that were missing or wrong and were rebuilt
 * @param removedFiles leftovers of an interrupted operation
 */
public record RecoveryReport(Optional<TailCut> tailCut, List<Path> rebuiltIndexes, List<Path> removedFiles) {
    /**
     * Describes the torn or corrupt tail of the last segment.
     *
     * @param position the length of the file without the tail
     * @param bytes the number of bytes in the tail
     */
    public record TailCut(Path file, long position, long bytes, String reason) {}

    public RecoveryReport {
        rebuiltIndexes = List.copyOf(rebuiltIndexes);
        removedFiles = List.copyOf(removedFiles);
    }
}
