package io.raftlog.broker.api;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.model.PartitionId;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A cache of end offsets. The leader is queried only if the cached value is too low, and concurrent callers share a
 * query.
 *
 * <p>An end offset decreases only in a recovery from a lost majority or when a mirror is cut, and both change the metadata. So the cache is valid
 * for one version of the metadata. Clearing the cache for each new version also drops the entries of deleted topics.
 *
 * <p>Thread-safe.
 */
final class EndOffsets {
    private final LeaderQueries leaders;
    private final AtomicReference<Cache> latest = new AtomicReference<>(new Cache(0));

    EndOffsets(LeaderQueries leaders) {
        this.leaders = leaders;
    }

    /** Returns the partition's cached end offset if it is at least {@code offset}. Otherwise queries the leader. */
    CompletableFuture<Long> atLeast(PartitionId partition, long offset, long metadataVersion) {
        return latest.updateAndGet(cache -> cache.version < metadataVersion ? new Cache(metadataVersion) : cache)
                .atLeast(partition, offset);
    }

    private final class Cache {
        private final long version;
        private final Map<PartitionId, Long> ends = new ConcurrentHashMap<>();
        private final Map<PartitionId, CompletableFuture<Long>> inFlight = new ConcurrentHashMap<>();

        Cache(long version) {
            this.version = version;
        }

        CompletableFuture<Long> atLeast(PartitionId partition, long offset) {
            long known = ends.getOrDefault(partition, 0L);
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
                    ends.merge(partition, end.offset(), Math::max);
                    result.complete(end.offset());
                } else {
                    result.completeExceptionally(failure);
                }
            });
            return result;
        }
    }
}
