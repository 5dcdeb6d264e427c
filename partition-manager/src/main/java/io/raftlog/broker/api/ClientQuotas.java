package io.raftlog.broker.api;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.log.Throttle;
import io.raftlog.model.Quota;
import io.raftlog.model.QuotaEntity;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Enforces the byte rate quotas on this node, for all listeners together (KIP-13, KIP-55). The callers that share a
 * quota share a token bucket, and each connection has a {@link Pacer} that tells it how long to pause.
 *
 * <p>Thread-safe. Without quotas, no method locks or allocates.
 */
public final class ClientQuotas {
    /** Limits nobody. */
    public static final ClientQuotas NONE = new ClientQuotas(Map::of, NodeMeter.NONE, () -> 0);

    /** Beyond this many buckets, the further client ids of a user share one. */
    static final int MAX_BUCKETS = 2_048;

    /** The idle time that a bucket credits. It makes up for a client's round trip after each pause. */
    static final Duration BURST = Duration.ofMillis(500);

    /**
     * How long a new connection waits at most for the debt of others. Without that wait, reconnecting would evade a
     * quota. The limit is below the request timeouts of clients, whose retries would add to the debt.
     */
    static final Duration MAX_FIRST_DELAY = Duration.ofSeconds(10);

    /** A paused connection asks again after this time, so that a raised or deleted quota ends its pause. */
    private static final Duration RECHECK_INTERVAL = Duration.ofMillis(250);

    private static final long EXPIRATION_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

    /** A client id can have 32 KiB, so a bucket keeps only its beginning. */
    private static final int MAX_CLIENT_ID_LENGTH = 128;

    /** A connection moves at most the quota of a quarter of a second at once, so that the rate is even. */
    private static final int TRANSFERS_PER_SECOND = 4;

    /** What a quota limits. */
    public enum Direction {
        PRODUCE,
        CONSUME;

        private long rateOf(@Nullable Quota quota) {
            return quota == null ? 0 : this == PRODUCE ? quota.producerByteRate() : quota.consumerByteRate();
        }
    }

    /**
     * Identifies a bucket. It includes the rate, so a changed quota starts without debt. It is comparable, so client ids
     * with equal hash codes do not slow the map down.
     *
     * @param sharedBy the callers that share the bucket, with their real names in the place of defaults
     */
    private record Key(Direction direction, long bytesPerSecond, QuotaEntity sharedBy) implements Comparable<Key> {
        @Override
        public int compareTo(Key other) {
            return sharedBy.compareTo(other.sharedBy);
        }
    }

    private final Supplier<Map<QuotaEntity, Quota>> quotas;
    private final NodeMeter meter;
    private final LongSupplier nanoTime;
    private final Map<Key, Throttle> buckets = new HashMap<>();
    private long expiredAtNanos;

    /** @param quotas supplies the quotas in this node's copy of the metadata */
    public ClientQuotas(Supplier<Map<QuotaEntity, Quota>> quotas, NodeMeter meter, LongSupplier nanoTime) {
        this.quotas = quotas;
        this.meter = meter;
        this.nanoTime = nanoTime;
        this.expiredAtNanos = nanoTime.getAsLong();
    }

    /** Whether the cluster has no quota. */
    public boolean isEmpty() {
        return quotas.get().isEmpty();
    }

    /** Returns the size limit for the response to a fetch. The first batch of a response may exceed it. */
    public int maxFetchBytes(Caller caller, int requestedBytes) {
        return (int) maxBytes(caller, Direction.CONSUME, requestedBytes);
    }

    /** Returns the size limit for produce requests that are read together. The last of them may exceed it. */
    public long maxProduceBytes(Caller caller, long requestedBytes) {
        return maxBytes(caller, Direction.PRODUCE, requestedBytes);
    }

    private long maxBytes(Caller caller, Direction direction, long requestedBytes) {
        Key key = find(caller, direction);
        return key == null ? requestedBytes : Math.min(requestedBytes, key.bytesPerSecond() / TRANSFERS_PER_SECOND + 1);
    }

    /** Returns how long a connection with this delay pauses before it asks its {@link Pacer} again. */
    public static Duration nextCheck(Duration delay) {
        return delay.compareTo(RECHECK_INTERVAL) < 0 ? delay : RECHECK_INTERVAL;
    }

    /** Creates the pacer of a new connection. */
    public Pacer newPacer(Direction direction) {
        return new Pacer(direction);
    }

    /**
     * Paces one direction of one connection. After each charge, the connection pauses until the bucket's debt at that
     * moment is paid. Later charges of other connections do not extend the pause, so no connection starves.
     *
     * <p>Thread-safe.
     */
    public final class Pacer {
        private final Direction direction;
        /** The bucket that {@link #resumeAtNanos} is about. */
        private @Nullable Key bucket;

        private long resumeAtNanos;

        private Pacer(Direction direction) {
            this.direction = direction;
        }

        /** Returns how long the connection must still pause; zero if it may go on. */
        public Duration delay(Caller caller) {
            Key key = find(caller, direction);
            if (key == null) {
                return Duration.ZERO;
            }
            synchronized (this) {
                return key.equals(bucket)
                        ? remaining()
                        : pause(key, Math.min(debtNanos(key, 0), MAX_FIRST_DELAY.toNanos()));
            }
        }

        /** Charges bytes that the connection has received or is sending. Returns how long it must now pause. */
        public Duration charge(Caller caller, long bytes) {
            Key key = bytes == 0 ? null : find(caller, direction);
            if (key == null) {
                return Duration.ZERO;
            }
            synchronized (this) {
                return pause(key, debtNanos(key, bytes));
            }
        }

        private Duration remaining() {
            return Duration.ofNanos(Math.max(0, resumeAtNanos - nanoTime.getAsLong()));
        }

        private Duration pause(Key key, long nanos) {
            long added = nanos - (key.equals(bucket) ? remaining().toNanos() : 0);
            if (added > 0) {
                meter.throttled(direction == Direction.PRODUCE ? "produce" : "consume", added);
            }
            bucket = key;
            resumeAtNanos = nanoTime.getAsLong() + nanos;
            return Duration.ofNanos(nanos);
        }
    }

    /** Finds the most specific quota that sets the direction's rate, in Kafka's order. Returns null if none does. */
    private @Nullable Key find(Caller caller, Direction direction) {
        Map<QuotaEntity, Quota> all = quotas.get();
        if (all.isEmpty()) {
            return null;
        }
        String name = caller.user();
        String id = caller.clientId();
        for (String user : new @Nullable String[] {name, QuotaEntity.DEFAULT, null}) {
            for (String clientId : new @Nullable String[] {id, QuotaEntity.DEFAULT, null}) {
                long rate = direction.rateOf(all.get(new QuotaEntity(user, clientId)));
                if (rate > 0) {
                    String shortId = id.substring(0, Math.min(id.length(), MAX_CLIENT_ID_LENGTH));
                    return new Key(
                            direction,
                            rate,
                            new QuotaEntity(user == null ? null : name, clientId == null ? null : shortId));
                }
            }
        }
        return null;
    }

    /** Takes bytes from a bucket, and returns the nanoseconds until its debt is paid. */
    private synchronized long debtNanos(Key key, long bytes) {
        if (nanoTime.getAsLong() - expiredAtNanos >= EXPIRATION_INTERVAL_NANOS) {
            expiredAtNanos = nanoTime.getAsLong();
            // A full bucket is the same as a new one.
            buckets.values().removeIf(Throttle::isIdle);
        }
        Key bounded = buckets.size() < MAX_BUCKETS || buckets.containsKey(key)
                ? key
                : new Key(
                        key.direction(),
                        key.bytesPerSecond(),
                        new QuotaEntity(key.sharedBy().user(), null));
        Throttle bucket =
                buckets.computeIfAbsent(bounded, absent -> Throttle.withBurst(key.bytesPerSecond(), BURST, nanoTime));
        bucket.reserve(bytes);
        return bucket.reserve(0);
    }

    synchronized int buckets() {
        return buckets.size();
    }
}
