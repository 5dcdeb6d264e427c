package io.raftlog.log;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Bounds the heap of the offset and time indexes of all logs of a node. They would otherwise grow with the data, by up
 * to 0.5%. Beyond the limit they are downsampled, and a lookup then scans more batch headers.
 *
 * <p>Thread-safe.
 */
public final class IndexBudget {
    /** An entry of the offset index, and its entry of the time index. */
    private static final int ENTRY_BYTES = 20;

    private final long maxBytes;
    /** The references are weak, because a simulated crash abandons a log without closing it. */
    private final Set<PartitionLog> logs = Collections.newSetFromMap(new WeakHashMap<>());

    public IndexBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns a budget that never downsamples. */
    public static IndexBudget unlimited() {
        return new IndexBudget(Long.MAX_VALUE);
    }

    synchronized void add(PartitionLog log) {
        logs.add(log);
    }

    synchronized void remove(PartitionLog log) {
        logs.remove(log);
    }

    private synchronized List<PartitionLog> logs() {
        return List.copyOf(logs);
    }

    /** The size of the batches of all open logs, in bytes. */
    long logBytes() {
        return logs().stream().mapToLong(PartitionLog::sizeBytes).sum();
    }

    /** Returns the index interval, in bytes, at which the indexes for {@code logBytes} take half of the limit. */
    long intervalBytes(long logBytes) {
        return 2 * ENTRY_BYTES * logBytes / maxBytes;
    }

    /** Downsamples all indexes if they exceed the limit. It may wait for an index file that is being written. */
    public void enforce() {
        List<Segment> segments =
                logs().stream().flatMap(log -> log.view().segments().stream()).toList();
        if (segments.stream()
                        .mapToLong(segment -> segment.indexes().sparseBytes())
                        .sum()
                > maxBytes) {
            long intervalBytes = intervalBytes(logBytes());
            segments.forEach(segment -> segment.indexes().downsample(intervalBytes));
        }
    }
}
