package io.raftlog.broker.api;

import io.raftlog.broker.cluster.OffsetPosition;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica.TimedOffset;
import java.lang.ref.SoftReference;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Caches the results of {@link #recordAt}, each of which reads a batch. Most groups of a large cluster are idle, so each
 * query for the lag of all groups would read the same batches again.
 *
 * <p>The cache is emptied when it is full, when the heap is short, and after {@link #MAX_AGE}, because compaction may
 * have removed a record.
 *
 * <p>Thread-safe.
 */
final class RecordTimestampCache implements LeaderQueries {
    static final Duration MAX_AGE = Duration.ofMinutes(10);

    private record Position(PartitionId partition, long offset) {}

    private final LeaderQueries leaders;
    private final long maxEntries;
    private final LongSupplier nanoTime;
    private SoftReference<Map<Position, TimedOffset>> entries = new SoftReference<>(new ConcurrentHashMap<>());
    private long createdNanos;

    RecordTimestampCache(LeaderQueries leaders, long maxEntries, LongSupplier nanoTime) {
        this.leaders = leaders;
        this.maxEntries = maxEntries;
        this.nanoTime = nanoTime;
        this.createdNanos = nanoTime.getAsLong();
    }

    @Override
    public CompletableFuture<TimedOffset> offset(PartitionId partition, OffsetPosition position) {
        return leaders.offset(partition, position);
    }

    @Override
    public CompletableFuture<TimedOffset> recordAt(PartitionId partition, long offset) {
        var position = new Position(partition, offset);
        TimedOffset cached = entries().get(position);
        if (cached != null) {
            return CompletableFuture.completedFuture(cached);
        }
        return leaders.recordAt(partition, offset).thenApply(found -> {
            // Without a timestamp, the record may just not have been readable yet.
            if (found.timestamp() >= 0) {
                entries().put(position, found);
            }
            return found;
        });
    }

    private synchronized Map<Position, TimedOffset> entries() {
        Map<Position, TimedOffset> current = entries.get();
        long now = nanoTime.getAsLong();
        if (current == null || current.size() >= maxEntries || now - createdNanos > MAX_AGE.toNanos()) {
            current = new ConcurrentHashMap<>();
            entries = new SoftReference<>(current);
            createdNanos = now;
        }
        return current;
    }
}
