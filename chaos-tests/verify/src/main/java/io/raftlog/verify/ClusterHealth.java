package io.raftlog.verify;

import java.time.Duration;
import java.util.List;

/** Checks whether a cluster has recovered. Confined to one thread. */
public interface ClusterHealth extends AutoCloseable {
    Duration POLL_INTERVAL = Duration.ofMillis(100);

    /**
     * Returns a description of each problem, or an empty list if the cluster has recovered.
     *
     * @param idle whether all writes have stopped; if so, followers must have caught up completely, not just nearly
     */
    List<String> problems(boolean idle) throws InterruptedException;

    /** Waits until the cluster has recovered. Returns the problems that remain after the timeout. */
    default List<String> awaitRecovery(boolean idle, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        List<String> problems = problems(idle);
        while (!problems.isEmpty() && deadline - System.nanoTime() > 0) {
            Thread.sleep(POLL_INTERVAL.toMillis());
            problems = problems(idle);
        }
        return problems;
    }

    @Override
    void close();
}
