package io.raftlog.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A state machine that stores the data of its entries in its own files. The Raft log has only each entry's command. The
 * journal has a copy of small data, until these files are forced.
 *
 * <p>{@link #write} and {@link #truncate} are called in the order of the Raft log and under its lock: they must not
 * block or do I/O. Calls of {@link #flush} do not overlap each other, but may overlap {@link #force}.
 */
public interface LogBackedStateMachine extends ReplicatedStateMachine {
    /**
     * Returns the maximum size of the data of one entry. An entry of this size must fit within Ratis' message limit.
     */
    int maxDataBytes();

    /**
     * Last check before a proposal of this node enters the Raft log; called under the log's lock.
     *
     * @param term the term that the entry would get
     * @return false to reject the proposal, which then fails with {@link ProposalRejectedException}
     */
    boolean admits(long term, ByteBuffer command);

    /**
     * Called when an entry is appended to this replica's Raft log, before it is committed. Queues the entry's data for
     * the next flush.
     */
    void write(EntryPosition position, ByteBuffer command, List<ByteBuffer> data);

    /**
     * Writes the data of every entry up to {@code index}, inclusive, to the files, without a force. During a truncation two
     * entries can have the same index; {@code index} then refers to the entry that was queued first, see {@link #truncate}.
     *
     * @return the highest index up to which {@link #read} finds the data of all current Raft entries; -1 if unknown
     */
    long flush(long index);

    /** Returns once all data that was flushed before the call is durable. */
    void force();

    /**
     * The data of an entry of the Raft log, as it was written. May do I/O.
     *
     * @throws DamagedEntryException if the files do not contain the data, because they are damaged or the entry was truncated
     *     meanwhile
     */
    List<ByteBuffer> read(ByteBuffer command) throws IOException;

    /**
     * Called when the entries from {@code index} on, inclusive, are removed from the Raft log because they conflict
     * with a new leader's (Raft §5.3). New entries may be written at the same indexes before the removed ones were
     * flushed.
     */
    void truncate(long index);

    /**
     * Reserves disk space for the data of a leader's entries, and returns whether there is enough. Must not block.
     *
     * @param blocksCommit whether the group cannot commit the entries without this replica
     */
    default boolean tryReserve(long bytes, boolean blocksCommit) {
        return true;
    }
}
