package io.raftlog.client.internal;

import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Detects concurrent use of an object that only one thread at a time may use. */
final class SingleThreadGuard {
    private static final long POLL_INTERVAL_NANOS = Duration.ofMillis(1).toNanos();

    private final AtomicReference<@Nullable Thread> owner = new AtomicReference<>();

    <T> T call(Supplier<T> action) {
        Thread current = Thread.currentThread();
        Thread other = owner.compareAndExchange(null, current);
        if (other != null && other != current) {
            throw new ConcurrentModificationException("a consumer may be used by one thread at a time; "
                    + other.getName() + " is using it now (only wakeup may be called meanwhile)");
        }
        try {
            return action.get();
        } finally {
            if (other == null) {
                owner.set(null);
            }
        }
    }

    /**
     * Makes the calling thread the permanent owner. Returns false if another thread is still the owner after the
     * timeout.
     */
    boolean acquirePermanently(Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        Thread current = Thread.currentThread();
        while (true) {
            Thread other = owner.compareAndExchange(null, current);
            if (other == null || other == current) {
                return true;
            }
            if (deadline - System.nanoTime() < 0) {
                return false;
            }
            LockSupport.parkNanos(this, POLL_INTERVAL_NANOS);
        }
    }
}
