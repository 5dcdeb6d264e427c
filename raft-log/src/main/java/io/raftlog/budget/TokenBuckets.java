package io.raftlog.budget;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A token bucket for each key. A bucket is stored as the time at which it is full again, and is then forgotten.
 *
 * <p>Not thread-safe.
 */
public final class TokenBuckets<K> {
    private final long nanosPerToken;
    private final long refillNanos;
    private final LongSupplier nanoTime;
    private final Map<K, Long> fullAtNanos = new HashMap<>();
    private long sweptAtNanos;

    public TokenBuckets(long capacity, long tokensPerSecond, LongSupplier nanoTime) {
        this.nanosPerToken = TimeUnit.SECONDS.toNanos(1) / tokensPerSecond;
        this.refillNanos = capacity * nanosPerToken;
        this.nanoTime = nanoTime;
        this.sweptAtNanos = nanoTime.getAsLong();
    }

    /** Takes the tokens if the key's bucket has them all, and returns whether it had. */
    public boolean tryAcquire(K key, long tokens) {
        long now = nanoTime.getAsLong();
        if (now - sweptAtNanos > refillNanos) {
            fullAtNanos.values().removeIf(fullAt -> fullAt - now <= 0);
            sweptAtNanos = now;
        }
        long untilFull = Math.max(0, fullAtNanos.getOrDefault(key, now) - now) + tokens * nanosPerToken;
        if (untilFull > refillNanos) {
            return false;
        }
        fullAtNanos.put(key, now + untilFull);
        return true;
    }

    /** Puts back tokens that were acquired. */
    public void refund(K key, long tokens) {
        fullAtNanos.computeIfPresent(key, (same, fullAt) -> fullAt - tokens * nanosPerToken);
    }
}
