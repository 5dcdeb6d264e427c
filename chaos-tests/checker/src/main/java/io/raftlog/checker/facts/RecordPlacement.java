package io.raftlog.checker.facts;

/**
 * A value, and an offset at which it was acknowledged or read.
 *
 * <p>Immutable.
 */
public record RecordPlacement(long offset, Trace trace) {}
