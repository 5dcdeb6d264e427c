package io.raftlog.broker.api;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Sends each distinct query once, and shares its result or its failure. Results never expire, so an instance serves one
 * request.
 *
 * <p>Thread-safe.
 */
final class MemoizedLeaderQueries implements LeaderQueries {
    /** @param argument an {@link OffsetPosition}, or the offset of a record */
    private record Query(PartitionId partition, Object argument) {}

    private final LeaderQueries leaders;
    private final Map<Query, CompletableFuture<TimedOffset>> results = new ConcurrentHashMap<>();

    MemoizedLeaderQueries(LeaderQueries leaders) {
        this.leaders = leaders;
    }

    @Override
    public CompletableFuture<TimedOffset> offset(PartitionId partition, OffsetPosition position) {
        return once(new Query(partition, position), () -> leaders.offset(partition, position));
    }

    @Override
    public CompletableFuture<TimedOffset> recordAt(PartitionId partition, long offset) {
        return once(new Query(partition, offset), () -> leaders.recordAt(partition, offset));
    }

    private CompletableFuture<TimedOffset> once(Query query, Supplier<CompletableFuture<TimedOffset>> send) {
        // A query may read files, so it starts outside the map's lock.
        var start = new CompletableFuture<Void>();
        CompletableFuture<TimedOffset> result =
                results.computeIfAbsent(query, first -> start.thenCompose(started -> send.get()));
        start.complete(null);
        return result;
    }
}
