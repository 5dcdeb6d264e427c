package io.raftlog.client.internal;

import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Detects that two threads use an object that is confined to one at a time. */
final class SingleThreadGuard {
    private static final long LOOK_AGAIN_NANOS = Duration.ofMillis(1).toNanos();

    private final AtomicReference<@Nullable Thread> inside = new AtomicReference<>();

    <T> T call(Runnable check, Supplier<T> action) {
        check.run();
        Thread me = Thread.currentThread();
        Thread other = inside.compareAndExchange(null, me);
        if (other != null && other != me) {
            throw new ConcurrentModificationException("a consumer may be used by one thread at a time; "
                    + other.getName() + " is using it now (only wakeup may be called meanwhile)");
        }
        try {
            return action.get();
        } finally {
            if (other == null) {
                inside.set(null);
            }
        }
    }

    /** Locks out all other threads for good, once the one inside has left. False if it does not leave in time. */
    boolean takeOver(Duration patience) {
        long deadline = System.nanoTime() + patience.toNanos();
        Thread me = Thread.currentThread();
        while (true) {
            Thread other = inside.compareAndExchange(null, me);
            if (other == null || other == me) {
                return true;
            }
            if (deadline - System.nanoTime() < 0) {
                return false;
            }
            LockSupport.parkNanos(this, LOOK_AGAIN_NANOS);
        }
    }

    void run(Runnable check, Runnable action) {
        call(check, () -> {
            action.run();
            return true;
        });
    }
}
