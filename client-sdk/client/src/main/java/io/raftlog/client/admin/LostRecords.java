package io.raftlog.client.admin;

/**
 * Offsets of a partition whose records are damaged in every copy.
 *
 * <p>Immutable.
 *
 * @param fromOffset the first offset, inclusive
 * @param toOffset the end of the range, exclusive
 */
public record LostRecords(long fromOffset, long toOffset) {}
