package io.raftlog.raft.election;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongSupplier;

/**
 * The groups that have an election timer, in the order of their last known reset. Coalesced heartbeats keep moving an
 * idle group to the tail, so its timer is never read. Appends also reset a timer, but are not reported here.
 *
 * <p>Thread-safe.
 */
final class TimerQueue {
    private final long timeoutNanos;
    private final LongSupplier nanoTime;
    private final Map<UUID, Long> resetAtNanos = new LinkedHashMap<>();

    /** @param timeout no timer expires sooner than this after a reset */
    TimerQueue(Duration timeout, LongSupplier nanoTime) {
        this.timeoutNanos = timeout.toNanos();
        this.nanoTime = nanoTime;
    }

    /** Adds a group whose timer has just started. Returns false, and changes nothing, if the group is queued already. */
    synchronized boolean add(UUID group) {
        return resetAtNanos.putIfAbsent(group, nanoTime.getAsLong()) == null;
    }

    /** Records a reset of the group's timer, if the group is queued. */
    synchronized void reset(UUID group) {
        if (resetAtNanos.remove(group) != null) {
            add(group);
        }
    }

    synchronized void remove(UUID group) {
        resetAtNanos.remove(group);
    }

    /** Returns the groups whose timers may have expired, without visiting the others. They stay in the queue. */
    synchronized List<UUID> due() {
        long nowNanos = nanoTime.getAsLong();
        return resetAtNanos.entrySet().stream()
                .takeWhile(timer -> nowNanos - timer.getValue() >= timeoutNanos)
                .map(Map.Entry::getKey)
                .toList();
    }
}
