package io.raftlog.raft.host;

import io.raftlog.raft.LogBackedStateMachine;
import io.raftlog.raft.ReplicatedStateMachine;
import io.raftlog.raft.journal.Journal;
import io.raftlog.raft.transport.PeerTransport;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;

/**
 * Checks size limits that depend on each other. A command with its data must fit into an entry. An entry must fit into
 * a request to a follower, and that request must fit into a frame. If one limit were too small, the leader could append
 * an entry that it can never replicate. The limits are checked before anything is opened.
 */
final class EntrySizes {
    /**
     * The bytes that an AppendEntries request needs in addition to its entries: its header, and a few bytes per entry.
     */
    private static final int REQUEST_OVERHEAD_BYTES = 64 << 10;

    private EntrySizes() {}

    /**
     * Checks that the largest entry fits the transport's limits.
     *
     * @throws IllegalStateException if a limit is too small
     */
    static void check(RaftProperties properties) {
        long largest =
                RaftServerConfigKeys.Log.Appender.bufferByteLimit(properties).getSize();
        fits(
                "the largest entry, with its envelope",
                largest + REQUEST_OVERHEAD_BYTES,
                "a message between nodes",
                PeerTransport.MAX_MESSAGE_BYTES);
        fits(
                "an entry",
                largest,
                "a group's limit of bytes in flight",
                RaftServerConfigKeys.Write.byteLimit(properties).getSize());
    }

    /** Checks that the largest proposal of this state machine fits into an entry. */
    static void check(ReplicatedStateMachine machine, RaftProperties properties) {
        long data = machine instanceof LogBackedStateMachine logBacked ? logBacked.maxDataBytes() : 0;
        fits(
                "the longest command, " + machine.maxCommandBytes() + ", and its envelope",
                machine.maxCommandBytes() + Journal.ENTRY_OVERHEAD_BYTES,
                "the largest entry that is read from a Raft log",
                Journal.MAX_ENTRY_BYTES);
        fits(
                "the longest command, " + machine.maxCommandBytes() + ", with its data, " + data
                        + ", and their envelope",
                machine.maxCommandBytes() + data + Journal.ENTRY_OVERHEAD_BYTES,
                "an entry",
                RaftServerConfigKeys.Log.Appender.bufferByteLimit(properties).getSize());
    }

    private static void fits(String what, long bytes, String into, long limit) {
        if (bytes > limit) {
            throw new IllegalStateException(what + ": " + bytes + " bytes do not fit into " + into + ": " + limit);
        }
    }
}
