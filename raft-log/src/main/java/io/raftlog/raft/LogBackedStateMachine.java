package io.raftlog.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A state machine that stores the data of its entries in its own files, so that the data is written to disk only once.
 * The Raft log has only each entry's command.
 *
 * <p>{@link #write} and {@link #truncate} are called in the order of the Raft log and under its lock: they must not
 * block or do I/O. {@link #flush} is called by the group's log thread.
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
     * Whether the Raft log rolls to a new file before this command. Only whole files are purged, so rolling lets the
     * earlier entries be purged without waiting for the file to fill. Called for commands without data, under the Raft
     * log's lock, on every replica.
     */
    default boolean beginsLogFile(ByteBuffer command) {
        return false;
    }

    /**
     * Called when an entry is appended to this replica's Raft log, before it is committed. Queues the entry's data for
     * the next flush.
     */
    void write(EntryPosition position, ByteBuffer command, List<ByteBuffer> data);

    /**
     * Returns once the data of every entry up to {@code index}, inclusive, is on disk. During a truncation two entries
     * can have the same index; {@code index} then refers to the entry that was written first, see {@link #truncate}.
     *
     * @return the highest index up to which the data of all current Raft entries is durable; -1 if unknown
     */
    long flush(long index);

    /**
     * The data of an entry of the Raft log, as it was written. May do I/O.
     *
     * @throws DamagedEntryException if the files do not contain the data. Unless the entry was truncated meanwhile,
     *     {@link #damaged} is called next
     */
    List<ByteBuffer> read(EntryPosition position, ByteBuffer command) throws IOException;

    /** Called, possibly repeatedly, when the files no longer match the Raft log. The replica should then be rebuilt. */
    void damaged(String reason);

    /**
     * Called when the entries from {@code index} on, inclusive, are removed from the Raft log because they conflict
     * with a new leader's (Raft §5.3). New entries may be written at the same indexes before the removed ones were
     * flushed.
     */
    void truncate(long index);
}
