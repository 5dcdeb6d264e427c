package io.raftlog.broker.api;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.model.PartitionId;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A cache of end offsets. An end offset never decreases, so the leader is queried only if the cached value is too low.
 * Concurrent callers share a query.
 *
 * <p>Thread-safe.
 */
final class EndOffsets {
    /** Beyond this size the cache is cleared, which drops the partitions of deleted topics. */
    private static final int MAX_CACHED = 10_000;

    private final LeaderQueries leaders;
    private final Map<PartitionId, Long> cached = new ConcurrentHashMap<>();
    private final Map<PartitionId, CompletableFuture<Long>> inFlight = new ConcurrentHashMap<>();

    EndOffsets(LeaderQueries leaders) {
        this.leaders = leaders;
    }

    /** Returns a cached end offset if it is at least {@code offset}, and otherwise the current one. */
    CompletableFuture<Long> atLeast(PartitionId partition, long offset) {
        long known = cached.getOrDefault(partition, 0L);
        if (known >= offset) {
            return CompletableFuture.completedFuture(known);
        }
        CompletableFuture<Long> running = inFlight.get(partition);
        if (running == null) {
            return query(partition);
        }
        // The query in flight may have been served before this offset was written. If its result is too low, query
        // again.
        return running.exceptionally(failure -> -1L)
                .thenCompose(end -> end >= offset ? CompletableFuture.completedFuture(end) : query(partition));
    }

    private CompletableFuture<Long> query(PartitionId partition) {
        var result = new CompletableFuture<Long>();
        CompletableFuture<Long> running = inFlight.putIfAbsent(partition, result);
        if (running != null) {
            return running;
        }
        leaders.offset(partition, new OffsetPosition.LastStable()).whenComplete((end, failure) -> {
            inFlight.remove(partition, result);
            if (failure == null) {
                if (cached.size() > MAX_CACHED) {
                    cached.clear();
                }
                cached.merge(partition, end.offset(), Math::max);
                result.complete(end.offset());
            } else {
                result.completeExceptionally(failure);
            }
        });
        return result;
    }
}
