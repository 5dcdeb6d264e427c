package io.raftlog.log;

import java.util.List;

/**
 * Batches below the last stable offset, with the aborted transactions that a read-committed consumer must skip.
 *
 * @param aborted the aborted transactions, in the order of their markers
 */
public record CommittedBatches(StoredBatches batches, List<AbortedTransaction> aborted) {
    public static final CommittedBatches NONE = new CommittedBatches(StoredBatches.NONE, List.of());

    public CommittedBatches {
        aborted = List.copyOf(aborted);
    }
}
