package io.raftlog.tools.bench;

import java.util.concurrent.locks.LockSupport;

/**
 * Decides when each record of a load is due. With a rate, the schedule does not depend on the responses: latency counted
 * from it includes the time that a record waited to be sent. This avoids coordinated omission.
 */
public interface Pacer {
    /** Waits until record {@code index} is due, and returns that time in nanoseconds. */
    long awaitTurn(long index);

    /** No schedule: a record is due immediately. */
    static Pacer unlimited() {
        return index -> System.nanoTime();
    }

    /**
     * A fixed rate from {@code startNanos} on. Above 10,000 per second, records are sent in small groups, up to half a
     * millisecond late: waking up for each one would take a tenth of a core from the nodes that are measured.
     */
    static Pacer ofRate(double perSecond, long startNanos) {
        double intervalNanos = 1e9 / perSecond;
        long minPauseNanos = perSecond > 10_000 ? 500_000 : 0;
        return index -> {
            long due = startNanos + Math.round(index * intervalNanos);
            for (long remaining = due - System.nanoTime(); remaining > 0; remaining = due - System.nanoTime()) {
                LockSupport.parkNanos(Math.max(remaining, minPauseNanos));
            }
            return due;
        };
    }
}
