package io.raftlog.raft.workaround;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * A wake-up signal that is never lost. A signal sent while no thread is waiting ends the next wait immediately.
 * Multiple pending signals are coalesced.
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
