package io.raftlog.raft;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;

/**
 * What a quarantined replica still has. It must not vote, but a recovery from a lost majority can continue with it.
 *
 * <p>Immutable.
 *
 * @param last its last entry. The index is only an estimate if entries had to be rebuilt from the state machine's files
 * @param voters the voters of its latest configuration; empty if that is lost
 * @param commands the commands after its checkpoint, as read-only buffers
 * @param committedOffset the {@linkplain ReplicaFiles#endOffset end offset} of the entries that are known to be committed
 * @param endOffset the end offset of all entries
 */
public record QuarantinedCopy(
        EntryPosition last, Set<Integer> voters, List<ByteBuffer> commands, long committedOffset, long endOffset) {
    public QuarantinedCopy {
        voters = Set.copyOf(voters);
        commands = List.copyOf(commands);
    }
}
