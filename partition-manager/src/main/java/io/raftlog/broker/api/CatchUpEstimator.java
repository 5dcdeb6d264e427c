package io.raftlog.broker.api;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Estimates how long a consumer group needs to catch up, based on the lag samples of earlier requests.
 *
 * <p>Thread-safe.
 */
final class CatchUpEstimator {
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration WINDOW = Duration.ofMinutes(1);
    private static final int MAX_GROUPS = 1_000;

    private record Sample(long atMs, long processed, long lag) {}

    private final LongSupplier nanoTime;
    /**
     * The lag samples of each group. The key is a hash of the group id, because an id can be 32 KiB long and the entry
     * outlives the group.
     */
    private final Map<UUID, Deque<Sample>> samples = new LinkedHashMap<>();

    CatchUpEstimator(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /**
     * Estimated time until the group has no lag, if records keep arriving at the recent rate. Returns 0 if the group
     * has no lag, and -1 if it will never catch up or there is no estimate yet.
     *
     * @param processed sum of the committed offsets of all partitions
     */
    synchronized long estimateMs(String groupId, long processed, long lag) {
        Sample now = new Sample(TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong()), processed, lag);
        Deque<Sample> window = samples.computeIfAbsent(
                UUID.nameUUIDFromBytes(groupId.getBytes(StandardCharsets.UTF_8)), id -> new ArrayDeque<>());
        while (!window.isEmpty() && now.atMs() - window.peekFirst().atMs() > WINDOW.toMillis()) {
            window.removeFirst();
        }
        Sample first = window.peekFirst();
        if (window.isEmpty() || now.atMs() - window.peekLast().atMs() >= SAMPLE_INTERVAL.toMillis()) {
            window.addLast(now);
        }
        if (samples.size() > MAX_GROUPS) {
            samples.remove(samples.keySet().iterator().next());
        }
        if (lag == 0) {
            return 0;
        }
        if (first == null || now.atMs() - first.atMs() < SAMPLE_INTERVAL.toMillis() || processed < first.processed()) {
            return -1;
        }
        long decrease = first.lag() - lag;
        return decrease <= 0 ? -1 : lag * (now.atMs() - first.atMs()) / decrease;
    }
}
