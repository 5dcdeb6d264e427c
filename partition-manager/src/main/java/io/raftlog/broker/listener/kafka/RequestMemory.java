package io.raftlog.broker.listener.kafka;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of all Kafka requests, from their first byte to their response. When it is exhausted, connections
 * wait.
 *
 * <p>One request at a time may exceed the capacity. Otherwise partially received requests could hold all memory and
 * deadlock.
 *
 * <p>Thread-safe.
 */
final class RequestMemory {
    private final long capacity;
    private final Queue<Share> waiting = new ArrayDeque<>();
    private long usedBytes;
    private @Nullable Share overdrawn;

    /** @param capacity in bytes; exceeded by at most one request */
    RequestMemory(long capacity) {
        this.capacity = capacity;
    }

    /** The memory of one request. Thread-safe. */
    final class Share {
        private int bytes;
        private int requested;
        private Runnable granted = () -> {};

        /**
         * Acquires bytes, or queues for them.
         *
         * @param onGranted runs on any thread when queued bytes are granted
         * @return whether the bytes were granted at once
         */
        boolean acquire(int amount, Runnable onGranted) {
            synchronized (RequestMemory.this) {
                if (grant(this, amount)) {
                    return true;
                }
                requested = amount;
                granted = onGranted;
                waiting.add(this);
                return false;
            }
        }

        /** Releases all bytes and leaves the queue. Idempotent. */
        void release() {
            releaseShare(this).forEach(share -> share.granted.run());
        }
    }

    Share share() {
        return new Share();
    }

    synchronized long usedBytes() {
        return usedBytes;
    }

    /** Returns whether more than half of the capacity is in use. */
    synchronized boolean isScarce() {
        return usedBytes > capacity / 2;
    }

    /** Grants the bytes if they fit, or if this request may exceed the capacity. Must be called under the lock. */
    private boolean grant(Share share, int amount) {
        if (usedBytes + amount > capacity) {
            if (overdrawn != null && overdrawn != share) {
                return false;
            }
            overdrawn = share;
        }
        usedBytes += amount;
        share.bytes += amount;
        return true;
    }

    /**
     * Releases a share, and returns the waiting shares that could then be granted. A small request may overtake
     * a large one.
     */
    private synchronized List<Share> releaseShare(Share share) {
        usedBytes -= share.bytes;
        share.bytes = 0;
        if (overdrawn == share) {
            overdrawn = null;
        }
        waiting.remove(share);
        List<Share> resumed = new ArrayList<>();
        for (Iterator<Share> iterator = waiting.iterator(); iterator.hasNext(); ) {
            Share next = iterator.next();
            if (grant(next, next.requested)) {
                iterator.remove();
                resumed.add(next);
            }
        }
        return resumed;
    }
}
