package io.raftlog.log.compaction;

import io.raftlog.log.PartitionLog;
import io.raftlog.record.RecordBatch;
import java.io.IOException;
import java.util.List;

/**
 * A sliding window of {@link AbortedRecords} over a limited number of transactions. Loading all aborted transactions of
 * a log could exhaust the heap.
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
     * @param endOffset the offset below which batches are looked up; at most the last stable offset
     * @param markers the number of abort markers in a window. Loading a window may scan the whole index, so windows are
     *     sized by markers and not by offsets
     */
    AbortedWindow(PartitionLog log, long endOffset, int markers) {
        this.markers = markers;
        this.log = log;
        this.endOffset = endOffset;
    }

    boolean contains(RecordBatch batch) throws IOException {
        if (batch.isTransactional() && (batch.baseOffset() < from || batch.baseOffset() >= to)) {
            from = batch.baseOffset();
            to = Math.min(endOffset, log.abortMarkerFrom(from, markers).orElse(endOffset));
            records = new AbortedRecords(log.abortedIn(from, to));
        }
        return records.contains(batch);
    }
}
