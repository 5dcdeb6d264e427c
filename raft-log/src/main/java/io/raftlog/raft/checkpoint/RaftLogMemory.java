package io.raftlog.raft.checkpoint;

import io.raftlog.budget.NodeBudgets;

/**
 * Bounds the heap used by the Raft logs of all partitions. Ratis keeps each entry in memory until its file is closed
 * and purged, which can take megabytes per partition. The capacity for entries is the replicas' heap share minus the
 * fixed cost of each replica. Two limits depend on the total usage:
 *
 * <ul>
 *   <li>Above half of the capacity, files are closed and checkpoints are taken after fewer entries.
 *   <li>Above the capacity, each log keeps fewer entries for lagging members, which then need a seed sooner.
 * </ul>
 *
 * <p>Thread-safe; only the checkpoint thread calls {@link #count} and {@link #update}.
 */
public final class RaftLogMemory {
    /** The heap used by a small entry, including its record in Ratis' index. */
    static final long ENTRY_BYTES = 600;

    private static final long ENTRY_BYTES_ON_DISK = 128;

    /**
     * The lower bound for the number of entries after which a Raft log file is rolled. It limits the overhead of
     * rolling. Starting a new file and taking a checkpoint need about as many fsyncs as four entries.
     */
    static final long MIN_ENTRIES_PER_FILE = 32;

    /**
     * The minimum number of entries kept for lagging members. It covers the entries in flight, so that a healthy
     * follower needs no seed.
     */
    private static final long MIN_LAG_ENTRIES = 128;

    private final long heapBytes;
    private long countedEntries;
    private int countedLogs;
    private volatile long usedBytes;
    private volatile long maxEntriesPerFile = Long.MAX_VALUE;
    private volatile long maxLagBytes = Long.MAX_VALUE;

    /** @param heapBytes the heap for all replicas and their Raft logs */
    RaftLogMemory(long heapBytes) {
        this.heapBytes = heapBytes;
    }

    void count(long entriesOfOneLog) {
        countedEntries += entriesOfOneLog;
        countedLogs++;
    }

    /** Recomputes the limits from the log sizes that were passed to {@link #count} since the last update. */
    void update() {
        long idleBytes = countedLogs * NodeBudgets.IDLE_REPLICA_BYTES;
        long capacity = Math.max(0, heapBytes - idleBytes) / ENTRY_BYTES;
        long equalShare = capacity / Math.max(1, countedLogs);
        // Idle logs do not shrink, and may already hold half of the capacity. The other half is for busy logs, which
        // have up to two files each. So each file is limited to a quarter of its log's equal share: half of the share,
        // split between two files.
        maxEntriesPerFile =
                countedEntries > capacity / 2 ? Math.max(MIN_ENTRIES_PER_FILE, equalShare / 4) : Long.MAX_VALUE;
        maxLagBytes = countedEntries > capacity
                ? ENTRY_BYTES_ON_DISK * Math.max(MIN_LAG_ENTRIES, equalShare / 2)
                : Long.MAX_VALUE;
        usedBytes = idleBytes + ENTRY_BYTES * countedEntries;
        countedEntries = 0;
        countedLogs = 0;
    }

    /** The estimated heap bytes that all replicas and their Raft logs use. */
    public long usedBytes() {
        return usedBytes;
    }

    /** The number of entries after which a log starts a new file, and takes a checkpoint. */
    public long maxEntriesPerFile() {
        return maxEntriesPerFile;
    }

    long maxLagBytes() {
        return maxLagBytes;
    }
}
