/** The Raft server of a node and the groups on it. The entry point is {@link io.raftlog.raft.host.RaftHost}. */
@NullMarked
package io.raftlog.raft.host;

import org.jspecify.annotations.NullMarked;
