package io.raftlog.client.producer;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Limits the bytes that are buffered or in flight. A thread that finds room takes it without a lock. Threads that wait
 * are not overtaken by later ones.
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

    /** Takes the bytes if they are free and no other thread waits. */
    boolean tryReserve(long bytes) {
        return waiting.get() == 0 && take(bytes);
    }

    /** Takes the bytes; waits at most {@code timeoutNanos} for them. False if they did not become free. */
    boolean reserve(long bytes, long timeoutNanos) throws InterruptedException {
        if (tryReserve(bytes)) {
            return true;
        }
        lock.lockInterruptibly();
        try {
            // The counter is incremented first: a release after a failed take below then sees a waiter, and takes the
            // lock to signal it.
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
