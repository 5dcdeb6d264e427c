package io.raftlog.partition;

import io.raftlog.record.TransactionMarker;
import org.jspecify.annotations.Nullable;

/**
 * The role of a batch in its producer's transaction.
 *
 * <p>Immutable.
 *
 * @param number increases with each transaction of the producer, so that a batch that arrives after the end of its
 *     transaction does not begin a new transaction
 * @param marker the marker if the batch ends the transaction; null if the batch holds records of the transaction
 */
public record TransactionPart(long number, @Nullable TransactionMarker marker) {}
