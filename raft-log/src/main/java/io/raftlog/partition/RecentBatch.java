package io.raftlog.partition;

/**
 * An appended batch of a producer, to recognize its retry.
 *
 * <p>Immutable.
 *
 * @param baseOffset the offset that is returned for a retry
 */
public record RecentBatch(int baseSequence, int count, long baseOffset) {}
