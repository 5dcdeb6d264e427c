/**
 * Startup checks that a replica's Raft log is intact and has lost no entries, before the replica may vote.
 *
 * <p>Ratis' format of a segment file. The name is {@code log_0-99} if closed, {@code log_inprogress_100} while open:
 *
 * <pre>
 *   "RaftLog1" 8 | entry… | zeros, allocated ahead
 *   entry:  length, a varint | a LogEntryProto of that many bytes | CRC-32C of both 4, big endian
 * </pre>
 */
@NullMarked
package io.raftlog.raft.gate;

import org.jspecify.annotations.NullMarked;
