package io.raftlog.broker.listener.kafka;

import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Decides when a refused fetch also names a preferred read replica. Before 2.1, librdkafka stays with its follower for five
 * minutes, whatever errors it gets, unless the leader changes or a response names another replica. It ignores the error
 * of such a response, and so would miss a new leader. Therefore the first refusal only makes it refresh its metadata,
 * and the second one redirects it.
 *
 * <p>Thread-safe.
 */
final class FetchRedirects {
    /** Further consumers are redirected once these have been. */
    private static final int MAX_REFUSALS = 2_048;

    /** Most consumers leave after the first refusal, so all refusals are forgotten at this interval. */
    private static final Duration EXPIRATION_INTERVAL = Duration.ofSeconds(10);

    private record Key(String connectionId, PartitionId partition) {}

    private final LongSupplier nanoTime;
    private final Set<Key> refused = new HashSet<>();
    private long clearedNanos;

    FetchRedirects(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
        this.clearedNanos = nanoTime.getAsLong();
    }

    /** Records a refusal, and returns whether it should redirect the consumer. */
    synchronized boolean onRefusal(String connectionId, PartitionId partition) {
        long now = nanoTime.getAsLong();
        if (now - clearedNanos >= EXPIRATION_INTERVAL.toNanos()) {
            refused.clear();
            clearedNanos = now;
        }
        var key = new Key(connectionId, partition);
        boolean repeated = refused.remove(key);
        if (!repeated && refused.size() < MAX_REFUSALS) {
            refused.add(key);
        }
        return repeated;
    }
}
