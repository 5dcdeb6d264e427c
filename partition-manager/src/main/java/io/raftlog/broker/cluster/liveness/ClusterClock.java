package io.raftlog.broker.cluster.liveness;

import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A wall clock that tolerates wrong clocks on a minority of the nodes. Deleting records by age must not depend on one
 * clock, which may jump. The cluster time is the median of this node's clock and the clocks in the other nodes' last
 * heartbeats (the lower median for an even count). As long as most clocks are correct, the median lies within their
 * range, so no node deletes records early.
 *
 * <p>Thread-safe.
 */
public final class ClusterClock implements InstantSource {
    private final InstantSource own;
    private final LongSupplier nanoTime;
    /** For each other node, the offset of its wall clock from this node's monotonic clock, in milliseconds. */
    private final Map<Integer, Long> others = new HashMap<>();

    public ClusterClock(InstantSource own, LongSupplier nanoTime) {
        this.own = own;
        this.nanoTime = nanoTime;
    }

    /** Returns the local wall-clock time, which this node sends in its heartbeats. */
    public long ownMillis() {
        return own.millis();
    }

    /** Records the wall-clock time that a node reported in a heartbeat. */
    synchronized void onHeartbeat(int node, long timeMs) {
        others.put(node, timeMs - monotonicMs());
    }

    /** Removes the clocks of all nodes that are not in the given set. */
    synchronized void retain(Set<Integer> nodes) {
        others.keySet().retainAll(nodes);
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(millis());
    }

    @Override
    public long millis() {
        long[] clocks = clocks();
        return clocks[(clocks.length - 1) / 2];
    }

    /**
     * Returns the median of the nodes' clocks. For an even number of clocks, this is the later of the two middle
     * values, while {@link #millis} returns the earlier. The limit for future timestamps uses this value, so that a
     * node whose own clock is behind does not refuse valid timestamps.
     */
    public long laterMillis() {
        long[] clocks = clocks();
        return clocks[clocks.length / 2];
    }

    /** The current time on each node's clock, in milliseconds and in ascending order. */
    private synchronized long[] clocks() {
        long monotonicMs = monotonicMs();
        long[] clocks = new long[others.size() + 1];
        int i = 0;
        for (long other : others.values()) {
            clocks[i++] = other + monotonicMs;
        }
        clocks[i] = own.millis();
        Arrays.sort(clocks);
        return clocks;
    }

    private long monotonicMs() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
    }
}
