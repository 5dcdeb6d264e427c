/**
 * The Raft port, which carries all traffic between nodes. The Raft groups share one connection from each node to each
 * other node ({@link io.raftlog.raft.transport.PeerTransport}). Everything else uses separate connections ({@link
 * io.raftlog.raft.PeerPort}).
 */
@NullMarked
package io.raftlog.raft.transport;

import org.jspecify.annotations.NullMarked;
