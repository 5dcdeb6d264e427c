package io.raftlog.raft;

import java.nio.ByteBuffer;

/**
 * An entry with a command that a leader has sent, before this replica appends it to its Raft log.
 *
 * @param data the entry's data; empty if it has none
 */
public record IncomingEntry(EntryPosition position, ByteBuffer command, ByteBuffer data) {}
