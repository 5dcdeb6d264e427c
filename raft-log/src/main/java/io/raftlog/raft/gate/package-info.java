/**
 * Startup checks that a replica's Raft log is intact and has lost no entries, before the replica may vote.
 */
@NullMarked
package io.raftlog.raft.gate;

import org.jspecify.annotations.NullMarked;
