package io.raftlog.tools.cluster;

import java.time.Duration;

/**
 * A timeout that restarts whenever the awaited processes make progress, so that slow processes are told from stuck
 * ones. A milestone always restarts it. Activity, such as CPU use, restarts it only for a limited time, because a
 * stuck process can be active forever.
 *
 * <p>Pure: the caller passes all input. Confined to one thread.
 */
final class ProgressTimeout {
    /** CPU use counts as progress from 2% of a core on. The timers of a blocked JVM use less. */
    private static final int MIN_CPU_DIVISOR = 50;

    /** For how many timeouts activity can make up for a missing milestone. */
    static final int MAX_TIMEOUTS = 10;

    private final long timeoutNanos;
    private long milestones = -1;
    private long milestoneNanos;
    private long progressNanos;
    private Duration cpuAtProgress = Duration.ZERO;

    ProgressTimeout(Duration timeout) {
        this.timeoutNanos = timeout.toNanos();
    }

    /** Records activity other than CPU use. */
    void recordActivity(long nowNanos) {
        progressNanos = nowNanos;
    }

    /**
     * Records an observation, and returns whether the processes are stuck. The first call starts the timeout.
     *
     * @param reached the number of milestones so far; it must not be able to grow forever
     * @param cpu the total CPU time of the processes whose work cannot be observed otherwise
     */
    boolean hasExpired(long reached, Duration cpu, long nowNanos) {
        boolean milestone = reached > milestones;
        if (milestone) {
            milestones = reached;
            milestoneNanos = nowNanos;
        }
        if (milestone || cpu.minus(cpuAtProgress).toNanos() > timeoutNanos / MIN_CPU_DIVISOR) {
            progressNanos = nowNanos;
            cpuAtProgress = cpu;
        }
        return nowNanos - progressNanos > timeoutNanos || (nowNanos - milestoneNanos) / MAX_TIMEOUTS > timeoutNanos;
    }
}
