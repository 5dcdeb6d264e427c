/** Starts elections in leaderless groups at a rate that the node can finish. */
@NullMarked
package io.raftlog.raft.election;

import org.jspecify.annotations.NullMarked;
