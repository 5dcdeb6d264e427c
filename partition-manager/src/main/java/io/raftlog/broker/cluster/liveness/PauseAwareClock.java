package io.raftlog.broker.cluster.liveness;

import java.time.Duration;

/**
 * A monotonic clock in milliseconds that leaves out pauses of this process. Between two ticks it advances by no more
 * than a bound: during a garbage collection, a suspension or CPU starvation this node could not have received
 * heartbeats, so the others were not silent.
 *
 * <p>Confined to one thread.
 */
final class PauseAwareClock {
    private final long mostPerTickNanos;
    private long lastTickNanos;
    private long seenNanos;

    PauseAwareClock(Duration mostPerTick, long nanoTime) {
        this.mostPerTickNanos = mostPerTick.toNanos();
        this.lastTickNanos = nanoTime;
    }

    /** To be called regularly; returns {@link #nowMs}. */
    long tick(long nanoTime) {
        seenNanos += Math.max(0, Math.min(nanoTime - lastTickNanos, mostPerTickNanos));
        lastTickNanos = nanoTime;
        return nowMs();
    }

    /** As of the last tick. */
    long nowMs() {
        return seenNanos / 1_000_000;
    }
}
