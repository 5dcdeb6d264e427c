/**
 * The transaction coordinator: a state machine in the metadata group. Every node has a copy, and the leaders of
 * partitions write the markers of transactions that they see decided there.
 */
@NullMarked
package io.raftlog.metadata.transaction;

import org.jspecify.annotations.NullMarked;
