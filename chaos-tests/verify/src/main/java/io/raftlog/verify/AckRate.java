package io.raftlog.verify;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Counts acknowledged sends per second, and measures the longest time without an acknowledgement.
 *
 * <p>Thread-safe.
 */
final class AckRate {
    /**
     * The counts of one second of the run.
     *
     * @param unknown the operations that ended in this second with an unknown outcome
     */
    record Second(int acknowledged, int unknown) {
        static final Second NOTHING = new Second(0, 0);
    }

    private final long beganNanos;
    private final List<Second> seconds = new ArrayList<>();
    private long lastNanos;
    private long maxGapNanos;
    private boolean started;

    AckRate(long beganNanos) {
        this.beganNanos = beganNanos;
    }

    synchronized void acknowledged(long nanos) {
        Second now = at(nanos);
        put(nanos, new Second(now.acknowledged() + 1, now.unknown()));
        if (started) {
            maxGapNanos = Math.max(maxGapNanos, nanos - lastNanos);
        }
        started = true;
        lastNanos = nanos;
    }

    synchronized void unknownOutcome(long nanos) {
        Second now = at(nanos);
        put(nanos, new Second(now.acknowledged(), now.unknown() + 1));
    }

    /**
     * Records that a valid send failed. The current gap between acknowledgements then lasts at least until
     * {@code nanos}.
     */
    synchronized void unacknowledged(long nanos) {
        if (started) {
            maxGapNanos = Math.max(maxGapNanos, nanos - lastNanos);
        }
    }

    /** Returns the longest time from an acknowledgement to the next acknowledgement, or to a later failed send. */
    synchronized Duration longestGap() {
        return Duration.ofNanos(maxGapNanos);
    }

    synchronized List<Second> seconds() {
        return List.copyOf(seconds);
    }

    private Second at(long nanos) {
        int second = second(nanos);
        while (seconds.size() <= second) {
            seconds.add(Second.NOTHING);
        }
        return seconds.get(second);
    }

    private void put(long nanos, Second second) {
        seconds.set(second(nanos), second);
    }

    private int second(long nanos) {
        return (int) Math.max(0, TimeUnit.NANOSECONDS.toSeconds(nanos - beganNanos));
    }
}
