package io.raftlog.client.internal.routing;

import java.util.concurrent.locks.LockSupport;

/**
 * The monotonic clock of a client's timers, backoffs and retry deadlines. Tests replace it so that they need not wait.
 * Calls that block an application thread, such as {@code poll}, and gRPC's own deadlines use the system's clock.
 *
 * <p>Thread-safe.
 */
public interface ClientClock {
    ClientClock SYSTEM = new ClientClock() {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public void parkUntil(long deadlineNanos) {
            LockSupport.parkNanos(this, deadlineNanos - System.nanoTime());
        }
    };

    /** Returns the current time. As with {@link System#nanoTime}, only differences between values are meaningful. */
    long nanoTime();

    /** Parks the calling thread until the deadline. Like {@link LockSupport#park}, it may return earlier. */
    void parkUntil(long deadlineNanos);
}
