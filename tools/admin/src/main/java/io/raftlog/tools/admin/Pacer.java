package io.raftlog.tools.admin;

import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Schedules the send time of each record in a benchmark. With a fixed rate the schedule is independent of the
 * responses, so measuring latency from the scheduled time avoids coordinated omission.
 */
public interface Pacer {
    /** Waits until record {@code index} is due, and returns that time in nanoseconds. */
    long awaitTurn(long index);

    /** Returns a pacer without a rate limit, for which every record is due immediately. */
    static Pacer unlimited() {
        return index -> System.nanoTime();
    }

    /**
     * Returns a pacer with a fixed rate, starting at {@code startNanos}. Above 10,000 records per second, records are
     * sent in small bursts and up to 0.5 ms late. At such rates, waking up for every record would take a tenth of a
     * core away from the nodes under test.
     */
    static Pacer ofRate(double perSecond, long startNanos) {
        return ofRate(perSecond, startNanos, System::nanoTime);
    }

    /** Like {@link #ofRate(double, long)}, with this monotonic clock. */
    static Pacer ofRate(double perSecond, long startNanos, LongSupplier nanoTime) {
        double intervalNanos = 1e9 / perSecond;
        long minPauseNanos = perSecond > 10_000 ? 500_000 : 0;
        return index -> {
            long due = startNanos + Math.round(index * intervalNanos);
            for (long remaining = due - nanoTime.getAsLong(); remaining > 0; remaining = due - nanoTime.getAsLong()) {
                LockSupport.parkNanos(Math.max(remaining, minPauseNanos));
            }
            return due;
        };
    }
}
