package io.raftlog.protocol;

/**
 * A record that caused its batch to be refused (KIP-467).
 *
 * <p>Immutable.
 *
 * @param index its position in the batch, from 0
 */
public record RecordError(int index, String message) {}
