package io.raftlog.log;

/**
 * A segment as the retention and compaction policies see it.
 *
 * <p>Immutable.
 *
 * @param nextOffset offset after its last batch
 * @param firstTimestamp largest timestamp of its first batch, or else about when that was written; -1 if unknown
 * @param maxTimestamp largest timestamp of all its batches, or else when the last was written; -1 if unknown
 * @param active whether it is the last one, to which batches are appended
 */
public record SegmentInfo(
        long baseOffset, long nextOffset, long sizeBytes, long firstTimestamp, long maxTimestamp, boolean active) {}
