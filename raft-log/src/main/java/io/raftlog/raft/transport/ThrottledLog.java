package io.raftlog.raft.transport;

import java.time.Duration;
import java.util.function.Consumer;

/**
 * Logs at most one message a minute, for events that a caller can cause at will.
 *
 * <p>Thread-safe.
 */
final class ThrottledLog {
    private static final long INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

    private final Consumer<String> log;
    private long loggedAtNanos = System.nanoTime() - INTERVAL_NANOS;
    private long suppressed;

    ThrottledLog(Consumer<String> log) {
        this.log = log;
    }

    void log(String message) {
        long omitted;
        synchronized (this) {
            if (System.nanoTime() - loggedAtNanos < INTERVAL_NANOS) {
                suppressed++;
                return;
            }
            loggedAtNanos = System.nanoTime();
            omitted = suppressed;
            suppressed = 0;
        }
        log.accept(omitted == 0 ? message : message + " (" + omitted + " similar messages were suppressed)");
    }
}
