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
    private final long maxStepNanos;
    private long lastTickNanos;
    private long elapsedNanos;

    PauseAwareClock(Duration maxStep, long nanoTime) {
        this.maxStepNanos = maxStep.toNanos();
        this.lastTickNanos = nanoTime;
    }

    /** To be called regularly; returns {@link #nowMs}. */
    long tick(long nanoTime) {
        elapsedNanos += Math.max(0, Math.min(nanoTime - lastTickNanos, maxStepNanos));
        lastTickNanos = nanoTime;
        return nowMs();
    }

    /** As of the last tick. */
    long nowMs() {
        return elapsedNanos / 1_000_000;
    }
}
