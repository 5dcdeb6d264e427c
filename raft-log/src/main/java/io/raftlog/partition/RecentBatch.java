package io.raftlog.partition;

/**
 * The sequence range and offset of a producer's appended batch, kept to detect duplicates.
 *
 * <p>Immutable.
 *
 * @param baseOffset the offset that is returned for a retry
 */
public record RecentBatch(int baseSequence, int count, long baseOffset) {}
