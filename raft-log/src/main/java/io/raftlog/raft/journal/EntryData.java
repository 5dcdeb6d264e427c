package io.raftlog.raft.journal;

/**
 * The files in which a state machine keeps the data of its entries. Any exception halts the node.
 *
 * <p>Thread-safe. Calls of {@link #writeData} do not overlap each other.
 */
public interface EntryData {
    /**
     * Writes the data of the entries up to {@code index}, inclusive, without forcing it. If a truncation has reused the
     * index, the call refers to the oldest entry that is not written yet.
     */
    void writeData(long index);

    /** Returns once all data that was written before the call is durable. */
    void forceData();
}
