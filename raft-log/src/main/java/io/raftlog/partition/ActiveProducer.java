package io.raftlog.partition;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of one producer in a partition (KIP-664).
 *
 * <p>Immutable.
 *
 * @param newest its most recent batches, oldest first
 * @param transaction its latest transaction; null if it had none
 * @param lastTimestamp the largest timestamp of its latest batch, which may be a marker; -1 if there is none
 */
public record ActiveProducer(
        long id,
        short epoch,
        List<RecentBatch> newest,
        @Nullable LatestTransaction transaction,
        long lastTimestamp) {
    public ActiveProducer {
        newest = List.copyOf(newest);
    }
}
