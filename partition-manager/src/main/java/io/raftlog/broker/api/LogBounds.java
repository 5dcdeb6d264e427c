package io.raftlog.broker.api;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.model.PartitionId;
import java.util.concurrent.CompletableFuture;

/** The offsets of a partition that a group can read: from the log start to the last stable offset, exclusive. */
record LogBounds(long start, long end) {
    static CompletableFuture<LogBounds> query(LeaderQueries leaders, PartitionId partition) {
        return leaders.offset(partition, new OffsetPosition.Earliest())
                .thenCombine(
                        leaders.offset(partition, new OffsetPosition.LastStable()),
                        (start, end) -> new LogBounds(start.offset(), end.offset()));
    }
}
