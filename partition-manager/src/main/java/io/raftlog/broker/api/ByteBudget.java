package io.raftlog.broker.api;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory that all requests together hold.
 *
 * <p>Thread-safe.
 */
public final class ByteBudget {
    private final long capacity;
    private final AtomicLong usedBytes = new AtomicLong();

    public ByteBudget(long capacity) {
        this.capacity = capacity;
    }

    /**
     * Reserves all {@code bytes} or none. If nothing is reserved, any amount is granted, so that a request larger than
     * the capacity cannot starve.
     */
    public boolean tryAcquire(long bytes) {
        long now = usedBytes.addAndGet(bytes);
        if (now <= capacity || now == bytes) {
            return true;
        }
        usedBytes.addAndGet(-bytes);
        return false;
    }

    /** Counts {@code bytes} that are already in memory, even above the capacity. */
    void acquire(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    long capacity() {
        return capacity;
    }

    public void release(long bytes) {
        usedBytes.addAndGet(-bytes);
    }

    boolean isHalfUsed() {
        return usedBytes.get() > capacity / 2;
    }

    public long usedBytes() {
        return usedBytes.get();
    }
}
