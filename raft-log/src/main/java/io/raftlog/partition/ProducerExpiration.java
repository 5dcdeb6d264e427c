package io.raftlog.partition;

import java.time.Duration;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Finds producers that have been idle for too long (Kafka's {@code producer.id.expiration.ms}). Each replica samples
 * the log's end offset over time. From its own samples, the leader finds the offset below which all records are older
 * than the idle time. It replicates only that offset, so producer state never depends on the replicas' clocks. Samples
 * are lost in a restart: a producer may then expire late, but never early.
 *
 * <p>Pure: the caller passes the time, from a monotonic clock. Confined to one thread at a time.
 */
public final class ProducerExpiration {
    /** The idle time before which no producer is evicted. Clients stop retrying much sooner by default. */
    public static final Duration RETRY_WINDOW = Duration.ofMinutes(15);

    /** A partition with more producers keeps them only for the retry window, because each checkpoint writes them all. */
    static final int MANY_PRODUCERS = 65_536;

    private static final int SAMPLES_PER_IDLE_TIME = 8;

    private @Nullable LogEndHistory history;
    /** No producer is idle since this offset, so the producers need no scan until a higher one is due. */
    private long checkedOffset;

    ProducerExpiration() {}

    /** @param expiration the configured idle time; the same in each call */
    void sample(long nowNanos, long endOffset, Duration expiration) {
        if (history == null) {
            history = new LogEndHistory(expiration, shortest(expiration).dividedBy(SAMPLES_PER_IDLE_TIME));
        }
        history.add(nowNanos, endOffset);
    }

    /** Returns the offset for a {@link PartitionLogCommand.ForgetProducers}; empty if no producer is due. */
    OptionalLong due(long nowNanos, AppliedCommands applied, Duration expiration, double pressure) {
        Duration idleTime = idleTime(expiration, pressure, applied.producerCount());
        long offset =
                history == null ? 0 : history.idleBelow(nowNanos, idleTime).orElse(0);
        if (offset > checkedOffset && applied.hasProducersIdleSince(offset)) {
            return OptionalLong.of(offset);
        }
        checkedOffset = Math.max(checkedOffset, offset);
        return OptionalLong.empty();
    }

    /**
     * The idle time after which producers expire. It falls from {@code expiration} to {@link #RETRY_WINDOW} as the
     * pressure rises from 0 to 1, so the producers that have been idle longest are evicted first.
     */
    static Duration idleTime(Duration expiration, double pressure, int producerCount) {
        Duration shortest = shortest(expiration);
        double kept = producerCount > MANY_PRODUCERS ? 0 : Math.max(0, 1 - pressure);
        return shortest.plusNanos(
                (long) (kept * (double) expiration.minus(shortest).toNanos()));
    }

    private static Duration shortest(Duration expiration) {
        return expiration.compareTo(RETRY_WINDOW) < 0 ? expiration : RETRY_WINDOW;
    }
}
