package io.raftlog.broker.cluster.liveness;

import java.time.Duration;
import java.util.Arrays;

/**
 * Estimates the round-trip time to one node as the minimum of the latest pings. The minimum measures the distance, and
 * ignores queues and pauses, which must not slow down a failover.
 *
 * <p>This class performs no I/O and reads no clock. Not thread-safe.
 */
final class RoundTrip {
    static final Duration PING_INTERVAL = Duration.ofSeconds(1);

    /** Longer than the interval, so that a very slow link is measured too. */
    static final Duration PING_TIMEOUT = Duration.ofSeconds(10);

    /** No two data centres are farther apart, so a longer time indicates a fault. */
    static final long MAX_MS = 500;

    /** The estimate until the window is full. It adds nothing to a timeout, but does not show that the node is near. */
    static final long UNKNOWN = 0;

    private static final int WINDOW = 3;

    private final long[] samplesMs = new long[WINDOW];
    private int next;
    private long nextPingAtMs;
    private long estimateMs;

    /** Returns whether a ping is due. If so, the caller must send it. */
    boolean startPing(long nowMs) {
        if (nowMs < nextPingAtMs) {
            return false;
        }
        nextPingAtMs = nowMs + PING_INTERVAL.toMillis();
        return true;
    }

    void onResponse(long elapsedMs) {
        samplesMs[next] = Math.max(1, Math.min(elapsedMs, MAX_MS));
        next = (next + 1) % WINDOW;
        estimateMs = Arrays.stream(samplesMs).min().orElseThrow();
    }

    long estimateMs() {
        return estimateMs;
    }
}
