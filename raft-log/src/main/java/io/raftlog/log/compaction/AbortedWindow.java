package io.raftlog.log.compaction;

import io.raftlog.log.PartitionLog;
import io.raftlog.record.RecordBatch;
import java.util.List;

/**
 * The {@link AbortedRecords} of a few thousand offsets at a time. Those of a whole log would take ten times the heap of
 * its index.
 *
 * <p>Used by one thread at a time.
 */
final class AbortedWindow {
    private static final long OFFSETS = 4_096;

    private final PartitionLog log;
    private final long endOffset;
    private AbortedRecords records = new AbortedRecords(List.of());
    private long from;
    private long to;

    /** @param endOffset the end of the batches that are looked up; at most the last stable offset */
    AbortedWindow(PartitionLog log, long endOffset) {
        this.log = log;
        this.endOffset = endOffset;
    }

    boolean contains(RecordBatch batch) {
        if (batch.isTransactional() && (batch.baseOffset() < from || batch.baseOffset() >= to)) {
            from = batch.baseOffset();
            to = from + Math.min(OFFSETS, endOffset - from);
            records = new AbortedRecords(log.abortedIn(from, to));
        }
        return records.contains(batch);
    }
}
