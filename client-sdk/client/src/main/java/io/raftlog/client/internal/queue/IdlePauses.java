package io.raftlog.client.internal.queue;

import java.time.Duration;

/**
 * Decides when a worker stops acquiring, so that it becomes idle and can take a record's last delivery. A slow record must not
 * keep the other slots empty for long, so a pause ends after a timeout. Each such pause doubles the next, which therefore
 * outlasts any job in the end.
 */
public final class IdlePauses {
    private static final long FIRST_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

    /** After a pause in vain, the worker works this many times as long. */
    private static final int WORK_FACTOR = 8;

    private long pauseNanos = FIRST_PAUSE_NANOS;
    private boolean paused;

    /** When the current pause ends, or the earliest time for the next. */
    private long untilNanos;

    public IdlePauses(long nowNanos) {
        untilNanos = nowNanos;
    }

    public void request(long nowNanos) {
        if (!paused && nowNanos - untilNanos >= 0) {
            paused = true;
            untilNanos = nowNanos + pauseNanos;
        }
    }

    public boolean isPaused(boolean idle, long nowNanos) {
        if (idle) {
            paused = false;
            pauseNanos = FIRST_PAUSE_NANOS;
            untilNanos = nowNanos;
        } else if (paused && nowNanos - untilNanos >= 0) {
            paused = false;
            untilNanos = nowNanos + WORK_FACTOR * pauseNanos;
            pauseNanos *= 2;
        }
        return paused;
    }
}
