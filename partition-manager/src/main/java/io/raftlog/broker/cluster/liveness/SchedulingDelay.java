package io.raftlog.broker.cluster.liveness;

import java.time.Duration;

/**
 * Measures by how much a periodic task of this process is late. It is late if the process waits for a CPU, for a quota, for
 * swapped pages or for the garbage collector.
 *
 * <p>{@link #tick} is confined to one thread, and {@link #meanMs} is thread-safe.
 */
final class SchedulingDelay {
    private static final long WINDOW_NANOS = Duration.ofSeconds(1).toNanos();

    private final long periodNanos;
    private long windowStartNanos;
    private int ticks;
    private volatile long meanMs;

    SchedulingDelay(Duration period, long nanoTime) {
        this.periodNanos = period.toNanos();
        this.windowStartNanos = nanoTime;
    }

    /** Must be called by a task that is scheduled with the period as its fixed delay. */
    void tick(long nanoTime) {
        ticks++;
        long elapsedNanos = nanoTime - windowStartNanos;
        if (elapsedNanos >= WINDOW_NANOS) {
            meanMs = Math.max(0, elapsedNanos / ticks - periodNanos) / 1_000_000;
            windowStartNanos = nanoTime;
            ticks = 0;
        }
    }

    /** The mean delay of the ticks in the last complete window, which is a second or longer. */
    long meanMs() {
        return meanMs;
    }
}
