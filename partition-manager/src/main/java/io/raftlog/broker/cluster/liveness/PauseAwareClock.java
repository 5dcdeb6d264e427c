package io.raftlog.broker.cluster.liveness;

import java.time.Duration;

/**
 * A monotonic clock in milliseconds that excludes pauses of this process: it advances by at most a fixed step per tick.
 * This node cannot receive heartbeats during a garbage collection, a suspension or CPU starvation. Such a pause must
 * not count as silence of the other nodes.
 *
 * <p>Confined to one thread.
 */
final class PauseAwareClock {
    private final long maxStepNanos;
    private long lastTickNanos;
    private long elapsedNanos;

    PauseAwareClock(Duration maxStep, long nanoTime) {
        this.maxStepNanos = maxStep.toNanos();
        this.lastTickNanos = nanoTime;
    }

    /** Advances the clock and returns {@link #nowMs}. Must be called periodically. */
    long tick(long nanoTime) {
        elapsedNanos += Math.max(0, Math.min(nanoTime - lastTickNanos, maxStepNanos));
        lastTickNanos = nanoTime;
        return nowMs();
    }

    /** The time of this clock at the last tick. */
    long nowMs() {
        return elapsedNanos / 1_000_000;
    }
}
