package io.raftlog.log;

/**
 * The metadata of a segment that the retention and compaction policies need.
 *
 * <p>Immutable.
 *
 * @param nextOffset offset after its last batch
 * @param firstTimestamp largest timestamp of the first batch or, if that batch has none, roughly the time it was
 *     written; -1 if unknown
 * @param maxTimestamp largest timestamp of all batches or, if none has a timestamp, the file's modification time; -1 if
 *     unknown
 * @param active whether this is the last segment, to which batches are appended
 */
public record SegmentInfo(
        long baseOffset, long nextOffset, long sizeBytes, long firstTimestamp, long maxTimestamp, boolean active) {}
