/** Starts elections in leaderless groups without waiting for the Raft election timeout. */
@NullMarked
package io.raftlog.raft.election;

import org.jspecify.annotations.NullMarked;
