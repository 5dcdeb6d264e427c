package io.raftlog.log;

import io.raftlog.log.disk.FileCache;

/**
 * The segment size, index density and shared limits of a partition log.
 *
 * <p>Thread-safe.
 *
 * @param segmentBytes an append that would make the active segment larger than this starts a new one
 * @param indexIntervalBytes bytes of log between two index entries
 * @param files holds the open files of sealed segments; shared by all logs of a node
 * @param indexes limits the heap that the indexes use; shared by all logs of a node
 */
public record LogSettings(int segmentBytes, int indexIntervalBytes, FileCache files, IndexBudget indexes) {
    /** The index interval of every topic, which is Kafka's default. */
    public static final int INDEX_INTERVAL_BYTES = 4 << 10;

    /** The size of the largest segment whose sparse indexes each fit into {@code indexBytes}; at least 1 MiB. */
    public static long maxSegmentBytes(int indexBytes) {
        return Math.max(1 << 20, (long) (indexBytes / TimeIndex.ENTRY_BYTES) * INDEX_INTERVAL_BYTES);
    }
    /** Creates settings for a log that keeps all its files open, and all index entries. */
    public LogSettings(int segmentBytes, int indexIntervalBytes) {
        this(segmentBytes, indexIntervalBytes, new FileCache(Integer.MAX_VALUE), IndexBudget.unlimited());
    }

    public LogSettings {
        if (segmentBytes <= 0 || indexIntervalBytes <= 0) {
            throw new IllegalArgumentException("segmentBytes " + segmentBytes + " and indexIntervalBytes "
                    + indexIntervalBytes + " must be positive");
        }
    }
}
