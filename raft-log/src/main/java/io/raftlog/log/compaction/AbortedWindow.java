package io.raftlog.log.compaction;

import io.raftlog.log.PartitionLog;
import io.raftlog.record.RecordBatch;
import java.util.List;

/**
 * The {@link AbortedRecords} of a limited number of transactions at a time. Those of a whole log would take ten times
 * the heap of its index.
 *
 * <p>Used by one thread at a time.
 */
final class AbortedWindow {
    private final PartitionLog log;
    private final long endOffset;
    private final int markers;
    private AbortedRecords records = new AbortedRecords(List.of());
    private long from;
    private long to;

    /**
     * @param endOffset the end of the batches that are looked up; at most the last stable offset
     * @param markers the abort markers in a window. Each window may scan the whole index, so their number must not
     *     grow with the offsets
     */
    AbortedWindow(PartitionLog log, long endOffset, int markers) {
        this.markers = markers;
        this.log = log;
        this.endOffset = endOffset;
    }

    boolean contains(RecordBatch batch) {
        if (batch.isTransactional() && (batch.baseOffset() < from || batch.baseOffset() >= to)) {
            from = batch.baseOffset();
            to = Math.min(
                    endOffset,
                    log.abortMarkersFrom(from).skip(markers).findFirst().orElse(endOffset));
            records = new AbortedRecords(log.abortedIn(from, to));
        }
        return records.contains(batch);
    }
}
