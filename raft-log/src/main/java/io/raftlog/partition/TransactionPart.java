package io.raftlog.partition;

import io.raftlog.record.TransactionMarker;
import org.jspecify.annotations.Nullable;

/**
 * The role of a batch in its producer's transaction.
 *
 * <p>Immutable.
 *
 * @param number identifies the transaction, and increases with each transaction of the producer. It prevents a late
 *     batch of an ended transaction from beginning a new one
 * @param marker the marker if the batch ends the transaction; null if the batch holds records of the transaction
 */
public record TransactionPart(long number, @Nullable TransactionMarker marker) {}
