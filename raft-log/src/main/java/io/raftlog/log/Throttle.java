package io.raftlog.log;

import io.raftlog.log.disk.IoThrottle;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A rate limiter for bytes of I/O, shared by several threads. Each thread first reserves its bytes and then waits until
 * the rate allows them.
 *
 * <p>Thread-safe.
 */
public final class Throttle implements IoThrottle {
    /** The most idle time that is credited to later reservations. It limits the burst after an idle period. */
    private static final long MAX_BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    /** The shortest sleep. Shorter waits are skipped and accumulate, because threads cannot be woken that precisely. */
    private static final long MIN_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    /** The longest wait. It keeps a tiny rate from overflowing the clock. */
    private static final long MAX_WAIT_NANOS = TimeUnit.DAYS.toNanos(1);

    private final long bytesPerSecond;
    private final long burstNanos;
    private final LongSupplier nanoTime;
    /** The time at which all reserved bytes will have been sent. */
    private long sentAt;

    public Throttle(long bytesPerSecond) {
        this(bytesPerSecond, System::nanoTime);
    }

    /** @param nanoTime as {@link System#nanoTime} */
    Throttle(long bytesPerSecond, LongSupplier nanoTime) {
        this(bytesPerSecond, MAX_BURST_NANOS, nanoTime.getAsLong(), nanoTime);
    }

    private Throttle(long bytesPerSecond, long burstNanos, long sentAt, LongSupplier nanoTime) {
        if (bytesPerSecond <= 0) {
            throw new IllegalArgumentException(bytesPerSecond + " bytes a second");
        }
        this.bytesPerSecond = bytesPerSecond;
        this.nanoTime = nanoTime;
        this.burstNanos = burstNanos;
        this.sentAt = sentAt;
    }

    /** Creates a throttle that credits up to {@code burst} of idle time, and that starts with that credit. */
    public static Throttle withBurst(long bytesPerSecond, Duration burst, LongSupplier nanoTime) {
        return new Throttle(bytesPerSecond, burst.toNanos(), nanoTime.getAsLong() - burst.toNanos(), nanoTime);
    }

    /** Whether the throttle has its whole credit. */
    public synchronized boolean isIdle() {
        return nanoTime.getAsLong() - sentAt >= burstNanos;
    }

    /** Reserves bytes without waiting; returns the nanoseconds until they may be sent. */
    public synchronized long reserve(long bytes) {
        long now = nanoTime.getAsLong();
        long due = Math.max(sentAt, now - burstNanos);
        double nanos = (double) bytes * TimeUnit.SECONDS.toNanos(1) / bytesPerSecond;
        sentAt = due + (long) Math.min(nanos, (double) (MAX_WAIT_NANOS - (due - now)));
        return Math.max(0, due - now);
    }

    /**
     * Reserves bytes and blocks until the rate allows them. Returns false if the thread was interrupted; its interrupt
     * flag stays set.
     */
    @Override
    public boolean acquire(long bytes) {
        long nanos = reserve(bytes);
        if (nanos >= MIN_WAIT_NANOS) {
            try {
                TimeUnit.NANOSECONDS.sleep(nanos);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        return !Thread.currentThread().isInterrupted();
    }
}
