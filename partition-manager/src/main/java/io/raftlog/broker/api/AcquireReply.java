package io.raftlog.broker.api;

import io.raftlog.broker.runtime.RequestException;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.QueueLeader;
import java.util.Map;

/**
 * The result of an {@link AcquireRequest}. All that it reports is on disk on a majority.
 *
 * <p>Immutable.
 *
 * @param refusedAcknowledgements the partitions whose acknowledgements have failed
 * @param failures the partitions that could not be read
 * @param acquired the partitions with records
 * @param available see {@link Acquisition}, also for {@code wantsIdle}
 */
public record AcquireReply(
        Map<PartitionId, RequestException> refusedAcknowledgements,
        Map<PartitionId, RequestException> failures,
        Map<PartitionId, QueueLeader.Acquired> acquired,
        boolean available,
        boolean wantsIdle) {
    public long bytes() {
        return acquired.values().stream()
                .mapToLong(each -> each.batches().remaining())
                .sum();
    }
}
