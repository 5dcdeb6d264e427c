package io.raftlog.raft.checkpoint;

import io.raftlog.budget.NodeBudgets;

/**
 * Bounds the heap used by the Raft logs of all partitions. An entry is in memory until it is purged, which can take megabytes per partition. The capacity for entries is the replicas' heap share minus the
 * fixed cost of each replica. Two limits depend on the total usage:
 *
 * <ul>
 *   <li>Above half of the capacity, checkpoints are taken after fewer entries.
 *   <li>Above the capacity, each log keeps fewer entries for lagging members, which then need a seed sooner.
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class RaftLogMemory {
    /** The heap used by a small entry. */
    static final long ENTRY_BYTES = 600;

    private static final long ENTRY_BYTES_ON_DISK = 128;

    /** The lower bound for the number of entries after which a checkpoint is taken. It limits the fsyncs per entry. */
    static final long MIN_CHECKPOINT_ENTRIES = 32;

    /**
     * The minimum number of entries kept for lagging members. It covers the entries in flight, so that a healthy
     * follower needs no seed.
     */
    private static final long MIN_LAG_ENTRIES = 128;

    private final long heapBytes;
    private long countedEntries;
    private int countedLogs;
    private volatile long usedBytes;
    private volatile long checkpointEntries = Long.MAX_VALUE;
    private volatile long maxLagBytes = Long.MAX_VALUE;

    /** @param heapBytes the heap for all replicas and their Raft logs */
    RaftLogMemory(long heapBytes) {
        this.heapBytes = heapBytes;
    }

    /** Adds to the numbers of logs and of their entries. Both may be negative. */
    synchronized void count(int logs, long entries) {
        countedLogs += logs;
        countedEntries += entries;
    }

    /** Recomputes the limits from the counts. */
    synchronized void update() {
        long idleBytes = countedLogs * NodeBudgets.IDLE_REPLICA_BYTES;
        long capacity = Math.max(0, heapBytes - idleBytes) / ENTRY_BYTES;
        long equalShare = capacity / Math.max(1, countedLogs);
        // Idle logs may already hold half of the capacity for absent members. The other half is for busy logs, which
        // keep growing while they wait for their checkpoint. So it is due after a quarter of an equal share.
        checkpointEntries =
                countedEntries > capacity / 2 ? Math.max(MIN_CHECKPOINT_ENTRIES, equalShare / 4) : Long.MAX_VALUE;
        maxLagBytes = countedEntries > capacity
                ? ENTRY_BYTES_ON_DISK * Math.max(MIN_LAG_ENTRIES, equalShare / 2)
                : Long.MAX_VALUE;
        usedBytes = idleBytes + ENTRY_BYTES * countedEntries;
    }

    /** The estimated heap bytes that all replicas and their Raft logs use. */
    public long usedBytes() {
        return usedBytes;
    }

    /** The number of entries after which a log takes a checkpoint. */
    long checkpointEntries() {
        return checkpointEntries;
    }

    long maxLagBytes() {
        return maxLagBytes;
    }
}
