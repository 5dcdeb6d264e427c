package io.raftlog.log;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;

/**
 * Limits the heap used by the offset and time indexes of all logs of a node. Without a limit, the indexes would take up
 * to 0.5% of the size of the data. Beyond the limit they are downsampled, and a lookup then scans more batch headers.
 *
 * <p>Thread-safe.
 */
public final class IndexBudget {
    /** The combined size of one offset index entry and one time index entry. */
    private static final int ENTRY_BYTES = 20;

    private final long maxBytes;
    /**
     * The logs that share this budget. The references are weak, because a simulated crash abandons a log without
     * closing it.
     */
    private final Set<PartitionLog> logs = Collections.newSetFromMap(new WeakHashMap<>());

    public IndexBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns a budget without a limit, so that no index is ever downsampled. */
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

    /**
     * Returns how many bytes apart index entries must be, so that indexing {@code logBytes} of data uses only half of
     * the heap limit.
     */
    long intervalBytes(long logBytes) {
        return 2 * ENTRY_BYTES * logBytes / maxBytes;
    }

    /** Downsamples all indexes if they exceed the limit. The call may block while an index file is being written. */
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
