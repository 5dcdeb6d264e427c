package io.raftlog.verify;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts what one workload has done, and knows how much is too little: a checker finds nothing in a workload that was
 * idle.
 *
 * <p>Thread-safe.
 */
public final class Activity {
    /** Several times as long as a fault with its recovery. */
    private static final Duration USUAL_PERIOD = Duration.ofMinutes(3);

    /** Once in each period, and {@code least} times in any run. */
    private record Requirement(Duration period, long least) {}

    private final Map<String, Long> counts = new LinkedHashMap<>();
    private final Map<String, Requirement> requirements = new LinkedHashMap<>();

    /** This must happen in every run, and more often in a long one. */
    public synchronized Activity require(String what) {
        requirements.put(what, new Requirement(USUAL_PERIOD, 1));
        add(what, 0);
        return this;
    }

    /** This must happen once for each whole period of a run; a shorter run may lack it. */
    public synchronized Activity requireEvery(Duration period, String what) {
        requirements.put(what, new Requirement(period, 0));
        add(what, 0);
        return this;
    }

    public synchronized void add(String what, long count) {
        counts.merge(what, count, Long::sum);
    }

    /** In the order in which they were first named. */
    synchronized Map<String, Long> counts() {
        return new LinkedHashMap<>(counts);
    }

    /** What happened too rarely for a run of this duration, as text. */
    synchronized List<String> shortfalls(Duration run) {
        List<String> shortfalls = new ArrayList<>();
        requirements.forEach((what, required) -> {
            long least = Math.max(required.least(), run.dividedBy(required.period()));
            long count = counts.getOrDefault(what, 0L);
            if (count < least) {
                shortfalls.add(count + " " + what + ", fewer than " + least);
            }
        });
        return shortfalls;
    }
}
