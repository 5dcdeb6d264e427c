package io.raftlog.log.compaction;

import com.google.common.collect.Streams;
import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.MarkerCheck;
import io.raftlog.log.PartitionLog;
import io.raftlog.log.StoredBatches;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatches;
import java.io.IOException;
import java.util.List;

/**
 * A sliding window of {@link AbortedRecords} over a limited number of transactions. Loading all aborted transactions of
 * a log could exhaust the heap. Each answer is compared with the markers before compaction removes anything.
 *
 * <p>Used by one thread at a time.
 */
final class AbortedWindow {
    private final PartitionLog log;
    private final MarkerCheck check;
    private final long firstDirtyOffset;
    private final long endOffset;
    private final int markers;
    private AbortedRecords records = new AbortedRecords(List.of());
    private long from;
    private long to;

    /**
     * @param firstDirtyOffset the offset at which the first pass begins
     * @param endOffset the offset below which batches are looked up; at most the last stable offset
     * @param markers the number of abort markers in a window. Loading a window may scan the whole index, so windows are
     *     sized by markers and not by offsets
     */
    AbortedWindow(PartitionLog log, long firstDirtyOffset, long endOffset, int markers) {
        this.markers = markers;
        this.log = log;
        this.check = new MarkerCheck(log);
        this.firstDirtyOffset = firstDirtyOffset;
        this.endOffset = endOffset;
    }

    /** For the first pass, which must pass every batch in order. The answer is provisional until {@link #confirm} returns. */
    boolean seemsToContain(RecordBatch batch) throws IOException {
        if (batch.nextOffset() <= firstDirtyOffset) {
            // A compacted record supersedes no other, so its transaction does not matter yet.
            return false;
        }
        boolean aborted = !batch.isControl() && isIndexed(batch);
        check.add(batch, aborted);
        return aborted;
    }

    /** Ends the first pass; see {@link MarkerCheck#finish}. */
    void confirm() throws IOException {
        check.finish();
    }

    /** For the second pass. Its windows begin at other offsets, so a wrong index may give answers that the first pass has not checked. */
    boolean contains(RecordBatch batch) throws IOException {
        boolean aborted = isIndexed(batch);
        if (aborted && !isAbortedBy(records.markerOf(batch).orElseThrow(), batch)) {
            // This finds the true marker, and names the wrong entry.
            check.add(batch, true);
            check.finish();
        }
        return aborted;
    }

    private boolean isAbortedBy(long markerOffset, RecordBatch batch) throws IOException {
        try (StoredBatches found = log.find(markerOffset, log.endOffset(), 1)) {
            return Streams.stream(RecordBatches.in(found.read()))
                    .flatMap(marker -> AbortedTransaction.by(marker).stream())
                    .anyMatch(abort ->
                            abort.producerId() == batch.producerId() && abort.firstOffset() <= batch.baseOffset());
        }
    }

    private boolean isIndexed(RecordBatch batch) throws IOException {
        if (batch.isTransactional() && (batch.baseOffset() < from || batch.baseOffset() >= to)) {
            from = batch.baseOffset();
            to = Math.min(endOffset, log.abortMarkerFrom(from, markers).orElse(endOffset));
            records = new AbortedRecords(log.abortedIn(from, to));
        }
        return records.contains(batch);
    }
}
