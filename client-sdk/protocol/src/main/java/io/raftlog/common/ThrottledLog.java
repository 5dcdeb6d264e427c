package io.raftlog.common;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Limits the log lines about events that a caller can cause at will. In each minute, a cause is logged once for each of
 * its first ten sources. Each cause has its own limit, so a flood of one cannot hide the others.
 *
 * <p>Thread-safe.
 */
public final class ThrottledLog {
    static final Duration INTERVAL = Duration.ofMinutes(1);
    static final int MAX_LINES_PER_CAUSE = 10;

    /** What was logged for one cause in the current interval. */
    private static final class Logged {
        private final Set<Object> sources = new HashSet<>();
        private long sinceNanos;
        private long suppressed;
    }

    private final Consumer<String> log;
    private final LongSupplier nanoTime;
    private final Map<Object, Logged> logged = new HashMap<>();

    public ThrottledLog(Consumer<String> log, LongSupplier nanoTime) {
        this.log = log;
        this.nanoTime = nanoTime;
    }

    /** Logs at most one such message a minute. */
    public void log(String message) {
        log("", "", () -> message);
    }

    /**
     * @param cause one of a fixed set of values; a caller must not be able to invent more
     * @param source who has caused the event, such as an address
     */
    public void log(Object cause, Object source, Supplier<String> message) {
        long suppressed;
        synchronized (this) {
            long now = nanoTime.getAsLong();
            Logged recent = logged.computeIfAbsent(cause, first -> new Logged());
            if (recent.sources.isEmpty() || now - recent.sinceNanos >= INTERVAL.toNanos()) {
                recent.sources.clear();
                recent.sinceNanos = now;
            }
            if (recent.sources.size() >= MAX_LINES_PER_CAUSE || !recent.sources.add(source)) {
                recent.suppressed++;
                return;
            }
            suppressed = recent.suppressed;
            recent.suppressed = 0;
        }
        log.accept(message.get()
                + (suppressed == 0 ? "" : " (and " + suppressed + " more times since the last such line)"));
    }
}
