package io.raftlog.raft;

import java.io.IOException;

/**
 * A snapshot of a state machine's applied state that is about to be written.
 *
 * <p>Confined to the thread that took it.
 */
public interface Checkpoint {
    /** The last entry that the checkpoint includes. */
    EntryPosition applied();

    /**
     * Durably writes the checkpoint and all data that it refers to. Entries up to {@link #applied} may then be purged
     * from the Raft log. After a failure either this checkpoint or the previous one is on disk.
     */
    void write() throws IOException;
}
