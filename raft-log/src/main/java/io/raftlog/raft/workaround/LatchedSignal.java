package io.raftlog.raft.workaround;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Wakes a thread. A signal that comes while the thread does not wait is kept, and ends its next wait at once. Many
 * signals are kept as one.
 *
 * <p>Part of {@link ApplySignal}. Thread-safe.
 */
public final class LatchedSignal {
    private final BlockingQueue<Boolean> pending = new ArrayBlockingQueue<>(1);

    public void signal() {
        pending.offer(true);
    }

    /** Waits for a signal and consumes it. Returns false after a timeout. */
    public boolean await(long nanos) throws InterruptedException {
        return pending.poll(nanos, TimeUnit.NANOSECONDS) != null;
    }
}
