package io.raftlog.broker.group.hosted;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import io.raftlog.protocol.ErrorCode;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/** Partitions that all have the records 10 to 19. A record's timestamp is its offset. */
final class FixedLogs implements LeaderQueries {
    /** The index of a partition without a leader. */
    OptionalInt unreadable = OptionalInt.empty();

    /** Whether offset 19 is a transaction marker instead of a record. */
    boolean endsWithMarker;

    /** The number of queries so far. */
    int queries;

    /** Runs once, during the next query for an offset. */
    Runnable duringNextQuery = () -> {};

    @Override
    public CompletableFuture<TimedOffset> offset(PartitionId partition, OffsetPosition position) {
        Runnable action = duringNextQuery;
        duringNextQuery = () -> {};
        action.run();
        queries++;
        return unreadable.equals(OptionalInt.of(partition.partition()))
                ? new RequestException(ErrorCode.NOT_READY, "no leader", "").toFuture()
                : CompletableFuture.completedFuture(
                        new TimedOffset(position instanceof OffsetPosition.Earliest ? 10 : 20, 0));
    }

    @Override
    public CompletableFuture<TimedOffset> recordAt(PartitionId partition, long offset) {
        queries++;
        return CompletableFuture.completedFuture(new TimedOffset(endsWithMarker && offset == 19 ? 20 : offset, offset));
    }
}
