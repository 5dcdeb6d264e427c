/**
 * The state machine of the transaction coordinator, replicated by the metadata group. Every node has a copy, from which
 * partition leaders learn which transaction markers to write.
 */
@NullMarked
package io.raftlog.metadata.transaction;

import org.jspecify.annotations.NullMarked;
