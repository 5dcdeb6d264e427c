package io.raftlog.client.fake;

import io.raftlog.client.internal.routing.ClientClock;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * A clock that follows the system clock until a test freezes, advances or accelerates it. Tests configure timeouts that
 * are too long to expire on a loaded machine, and then trigger them by advancing this clock.
 *
 * <p>Thread-safe.
 */
public final class MockClock implements ClientClock {
    private static final int ACCELERATED_RATE = 50;

    /** The deadlines of the parked threads. */
    private final Map<Thread, Long> parked = new ConcurrentHashMap<>();

    private long baseNanos;
    private long systemBaseNanos = System.nanoTime();
    private int rate = 1;

    @Override
    public synchronized long nanoTime() {
        return baseNanos + (System.nanoTime() - systemBaseNanos) * rate;
    }

    @Override
    public void parkUntil(long deadlineNanos) {
        // Register the thread before reading the time, so that a concurrent clock change unparks it.
        parked.put(Thread.currentThread(), deadlineNanos);
        LockSupport.parkNanos(this, systemNanosUntil(deadlineNanos));
        parked.remove(Thread.currentThread());
    }

    private synchronized long systemNanosUntil(long deadlineNanos) {
        long remaining = deadlineNanos - nanoTime();
        if (remaining <= 0) {
            return 0;
        }
        return rate == 0 ? Long.MAX_VALUE : remaining / rate + 1;
    }

    public synchronized void advance(Duration duration) {
        baseNanos += duration.toNanos();
        parked.keySet().forEach(LockSupport::unpark);
    }

    /** Stops the clock until {@link #resume} is called. In the meantime, only {@link #advance} moves it. */
    public void freeze() {
        setRate(0);
    }

    public void resume() {
        setRate(1);
    }

    /** Runs an action that waits for timers, with a clock that is {@value #ACCELERATED_RATE} times as fast. */
    public <T> T accelerated(Supplier<T> action) {
        setRate(ACCELERATED_RATE);
        try {
            return action.get();
        } finally {
            resume();
        }
    }

    public void runAccelerated(Runnable action) {
        accelerated(() -> {
            action.run();
            return true;
        });
    }

    /** Whether a thread whose name starts with the prefix is parked for a timer that is due within the delay. */
    public boolean hasTimerWithin(String threadPrefix, Duration delay) {
        long limit = nanoTime() + delay.toNanos();
        return parked.entrySet().stream()
                .anyMatch(each -> each.getKey().getName().startsWith(threadPrefix) && each.getValue() <= limit);
    }

    private synchronized void setRate(int newRate) {
        long now = System.nanoTime();
        baseNanos += (now - systemBaseNanos) * rate;
        systemBaseNanos = now;
        rate = newRate;
        parked.keySet().forEach(LockSupport::unpark);
    }
}
