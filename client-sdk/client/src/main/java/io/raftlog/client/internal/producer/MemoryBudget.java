package io.raftlog.client.internal.producer;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Limits the bytes that are buffered or in flight. Reservations are lock-free while memory is available. New requests
 * do not overtake threads that are already waiting.
 *
 * <p>Thread-safe.
 */
final class MemoryBudget {
    private final long capacity;
    private final AtomicLong free;
    private final AtomicInteger waiting = new AtomicInteger();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition released = lock.newCondition();

    MemoryBudget(long capacity) {
        this.capacity = capacity;
        this.free = new AtomicLong(capacity);
    }

    long capacity() {
        return capacity;
    }

    long used() {
        return capacity - free.get();
    }

    /** Reserves the bytes if they are available and no other thread is waiting. */
    boolean tryReserve(long bytes) {
        return waiting.get() == 0 && take(bytes);
    }

    /** Reserves the bytes, waiting at most {@code timeoutNanos}. Returns false on timeout. */
    boolean reserve(long bytes, long timeoutNanos) throws InterruptedException {
        if (tryReserve(bytes)) {
            return true;
        }
        lock.lockInterruptibly();
        try {
            // Register as a waiter before trying to take the bytes. A concurrent release then sees the waiter and
            // signals it, so no wakeup is lost.
            waiting.incrementAndGet();
            long left = timeoutNanos;
            while (!take(bytes)) {
                if (left <= 0) {
                    return false;
                }
                left = released.awaitNanos(left);
            }
            return true;
        } finally {
            waiting.decrementAndGet();
            lock.unlock();
        }
    }

    void release(long bytes) {
        free.addAndGet(bytes);
        if (waiting.get() > 0) {
            lock.lock();
            try {
                released.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }

    private boolean take(long bytes) {
        long now = free.get();
        while (now >= bytes) {
            if (free.compareAndSet(now, now - bytes)) {
                return true;
            }
            now = free.get();
        }
        return false;
    }
}
