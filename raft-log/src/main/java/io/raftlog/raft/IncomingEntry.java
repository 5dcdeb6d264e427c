package io.raftlog.raft;

import java.nio.ByteBuffer;

/**
 * A command entry that this replica has received from a leader, but has not yet appended to its Raft log.
 *
 * @param data the entry's data; empty if it has none
 */
public record IncomingEntry(EntryPosition position, ByteBuffer command, ByteBuffer data) {}
