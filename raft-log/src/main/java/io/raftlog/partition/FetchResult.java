package io.raftlog.partition;

import io.raftlog.log.AbortedTransaction;
import io.raftlog.log.StoredBatches;
import io.raftlog.protocol.Refusal;
import java.util.List;

/** The result of a fetch. */
public sealed interface FetchResult {
    /**
     * @param batches whole record batches, the first of which contains the requested offset; empty if there are none
     *     yet. The caller must close them
     * @param lastStableOffset the exclusive upper bound for read-committed consumers
     * @param aborted the aborted transactions whose records a read-committed consumer must skip; empty for a
     *     read-uncommitted fetch
     */
    record Fetched(
            long highWatermark,
            long logStartOffset,
            StoredBatches batches,
            long lastStableOffset,
            List<AbortedTransaction> aborted)
            implements FetchResult {
        public Fetched {
            aborted = List.copyOf(aborted);
        }
    }

    record Refused(Refusal refusal, long highWatermark, long logStartOffset) implements FetchResult {}
}
