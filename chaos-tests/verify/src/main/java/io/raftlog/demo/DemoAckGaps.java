package io.raftlog.demo;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Measures the longest time without an acknowledgement, for the whole topic and for each partition, separately before
 * and after the kill.
 *
 * <p>Thread-safe.
 */
final class DemoAckGaps {
    /**
     * The longest gaps: {@code cluster} for the whole topic, and {@code worst} for a single partition.
     * {@code partition} is that partition, or -1 if there was no gap.
     */
    record Longest(Duration cluster, Duration worst, int partition) {}

    private static final int CLUSTER = -1;

    private final Map<Integer, Long> lastAck = new HashMap<>();
    private final Map<Integer, Long> before = new HashMap<>();
    private final Map<Integer, Long> after = new HashMap<>();
    private boolean killed;

    /** @param nanos the time of the acknowledgement, from {@link System#nanoTime()} */
    synchronized void acknowledged(int partition, long nanos) {
        record(CLUSTER, nanos);
        record(partition, nanos);
    }

    /** Records that the demo has killed a node. Gaps that end after this call count towards {@link #afterKill}. */
    synchronized void killed() {
        killed = true;
    }

    synchronized Longest beforeKill() {
        return longest(before);
    }

    synchronized Longest afterKill() {
        return longest(after);
    }

    private void record(int key, long nanos) {
        Long last = lastAck.put(key, nanos);
        if (last != null) {
            (killed ? after : before).merge(key, nanos - last, Math::max);
        }
    }

    private static Longest longest(Map<Integer, Long> gaps) {
        int worst = gaps.entrySet().stream()
                .filter(gap -> gap.getKey() != CLUSTER)
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse(CLUSTER);
        return new Longest(
                Duration.ofNanos(gaps.getOrDefault(CLUSTER, 0L)),
                Duration.ofNanos(worst == CLUSTER ? 0L : gaps.getOrDefault(worst, 0L)),
                worst);
    }
}
