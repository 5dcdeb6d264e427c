package io.raftlog.broker.api;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory that all requests together hold.
 *
 * <p>Thread-safe.
 */
public final class ByteBudget {
    private final long capacity;
    private final AtomicLong taken = new AtomicLong();

    public ByteBudget(long capacity) {
        this.capacity = capacity;
    }

    /** Reserves {@code bytes}, or nothing if there is not enough left. If nothing is reserved yet, more is allowed. */
    public boolean tryTake(long bytes) {
        long now = taken.addAndGet(bytes);
        if (now <= capacity || now == bytes) {
            return true;
        }
        taken.addAndGet(-bytes);
        return false;
    }

    /** Counts {@code bytes} that are held already, also beyond the capacity. */
    void take(long bytes) {
        taken.addAndGet(bytes);
    }

    long capacity() {
        return capacity;
    }

    public void giveBack(long bytes) {
        taken.addAndGet(-bytes);
    }

    boolean isHalfTaken() {
        return taken.get() > capacity / 2;
    }

    public long taken() {
        return taken.get();
    }
}
