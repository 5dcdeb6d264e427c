package io.raftlog.log.compaction;

import io.raftlog.log.CompactionProgress;

/**
 * The result of one {@link LogCleaner} run.
 *
 * <p>Immutable.
 *
 * @param progress how far the log is compacted now
 * @param reachedEnd whether the run reached the requested end offset; false if there was no room for all keys
 * @param removedRecords number of records removed
 * @param bytesBefore size of the segments that were read
 * @param bytesAfter size of the segments that replace them
 */
public record CleaningResult(
        CompactionProgress progress, boolean reachedEnd, long removedRecords, long bytesBefore, long bytesAfter) {}
