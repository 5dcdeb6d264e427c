package io.raftlog.log;

import io.raftlog.log.disk.IoThrottle;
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

    private final long bytesPerSecond;
    private final LongSupplier nanoTime;
    /** The time at which all reserved bytes will have been sent. */
    private long sentAt;

    public Throttle(long bytesPerSecond) {
        this(bytesPerSecond, System::nanoTime);
    }

    /** @param nanoTime as {@link System#nanoTime} */
    Throttle(long bytesPerSecond, LongSupplier nanoTime) {
        if (bytesPerSecond <= 0) {
            throw new IllegalArgumentException(bytesPerSecond + " bytes a second");
        }
        this.bytesPerSecond = bytesPerSecond;
        this.nanoTime = nanoTime;
        this.sentAt = nanoTime.getAsLong();
    }

    /** Reserves bytes without waiting; returns the nanoseconds until they may be sent. */
    public synchronized long reserve(long bytes) {
        long now = nanoTime.getAsLong();
        long due = Math.max(sentAt, now - MAX_BURST_NANOS);
        sentAt = due + (long) ((double) bytes * TimeUnit.SECONDS.toNanos(1) / bytesPerSecond);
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
