package io.raftlog.chaos.bench;

import java.time.Duration;
import java.util.Arrays;

/**
 * Tracks the acknowledgements of each partition: when they resume after a fault, and the longest gap between them.
 *
 * <p>Thread-safe.
 */
final class AckTimes {
    private static final long NONE = 0;

    private final long[] lastNanos;
    private final long[] maxGapNanos;
    private final long[] firstAfterFaultNanos;
    private long faultNanos;
    private long doneNanos;

    /**
     * All times are values of {@link System#nanoTime()}. The first gap of each partition begins at {@code nowNanos}.
     */
    AckTimes(int partitions, long nowNanos) {
        lastNanos = new long[partitions];
        maxGapNanos = new long[partitions];
        firstAfterFaultNanos = new long[partitions];
        Arrays.fill(lastNanos, nowNanos);
    }

    synchronized void acknowledged(int partition, long sentNanos, long nowNanos) {
        maxGapNanos[partition] = Math.max(maxGapNanos[partition], nowNanos - lastNanos[partition]);
        lastNanos[partition] = nowNanos;
        if (doneNanos != NONE && sentNanos - doneNanos >= 0 && firstAfterFaultNanos[partition] == NONE) {
            firstAfterFaultNanos[partition] = nowNanos;
        }
    }

    /** Resets the measurement when a fault begins. A gap that is in progress is measured from its real start. */
    synchronized void faultBegins(long nowNanos) {
        Arrays.fill(maxGapNanos, 0);
        Arrays.fill(firstAfterFaultNanos, NONE);
        faultNanos = nowNanos;
        doneNanos = NONE;
    }

    /**
     * Marks that the fault has taken effect. A partition has resumed once it acknowledges a record that was sent after
     * this call.
     */
    synchronized void faultDone(long nowNanos) {
        doneNanos = nowNanos;
    }

    synchronized boolean resumed(int partition) {
        return firstAfterFaultNanos[partition] != NONE;
    }

    /**
     * The time from the beginning of the fault until the partition acknowledged a record that was sent after
     * {@link #faultDone}.
     */
    synchronized Duration resumedAfter(int partition) {
        return Duration.ofNanos(firstAfterFaultNanos[partition] - faultNanos);
    }

    /** The longest time between two acknowledgements since the fault began. */
    synchronized Duration longestGap(int partition) {
        return Duration.ofNanos(maxGapNanos[partition]);
    }
}
