/**
 * Transactions on a node. {@link io.raftlog.broker.transaction.TransactionCoordinator} turns the requests of both
 * protocols into commands, which the metadata group decides. The other classes admit transactional batches, write
 * markers, and expire transactions.
 */
@NullMarked
package io.raftlog.broker.transaction;

import org.jspecify.annotations.NullMarked;
