package io.raftlog.broker.runtime;

import java.time.Duration;

/**
 * Runs actions after a delay.
 *
 * <p>Thread-safe.
 */
@FunctionalInterface
public interface RequestTimer {
    /** A scheduled action. */
    @FunctionalInterface
    interface Alarm {
        /** Cancels the action; it may be running already. */
        void cancel();
    }

    /** Schedules an action. The action must not block, because all timers of a node share one thread. */
    Alarm after(Duration delay, Runnable action);
}
