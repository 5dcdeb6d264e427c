package io.raftlog.tools.cluster;

import java.time.Duration;

/**
 * A timeout that restarts whenever the awaited processes make progress, to distinguish slow processes from stuck ones.
 * A milestone, such as a node starting to listen, always restarts the timeout. Mere activity, such as CPU use, restarts
 * it only for a limited time, because a stuck process can be active forever.
 *
 * <p>Pure: the caller passes all input. Confined to one thread.
 */
final class ProgressTimeout {
    /** CPU use above 1/50 of a core counts as activity. The background timers of a blocked JVM use less. */
    private static final int MIN_CPU_DIVISOR = 50;

    /**
     * The maximum time between two milestones, as a multiple of the timeout. Mere activity, such as CPU use, cannot
     * extend this limit.
     */
    static final int MAX_TIMEOUTS = 10;

    private final long timeoutNanos;
    private long milestones = -1;
    private long milestoneNanos;
    private long progressNanos;
    private Duration cpuAtProgress = Duration.ZERO;

    ProgressTimeout(Duration timeout) {
        this.timeoutNanos = timeout.toNanos();
    }

    /** Restarts the timeout because of activity other than CPU use. */
    void recordActivity(long nowNanos) {
        progressNanos = nowNanos;
    }

    /**
     * Records an observation, and returns whether the processes are stuck. The first call starts the timeout.
     *
     * @param reached the number of milestones reached so far. It must not grow forever, because each increase restarts
     *     the timeout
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
