package io.raftlog.verify;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the operations of one workload, and reports counts that are too low. This guards against a workload that
 * passes the checker only because it did nothing.
 *
 * <p>Thread-safe.
 */
public final class Activity {
    /**
     * By default, a count is too low if the counter increased less than once per this period on average. The period is
     * several times as long as a fault plus its recovery, so that faults alone do not make a count too low.
     */
    private static final Duration DEFAULT_PERIOD = Duration.ofMinutes(3);

    /**
     * The count that a counter must reach: the run's duration divided by {@code period}, but at least {@code minimum}.
     */
    private record Requirement(Duration period, long minimum) {}

    private final Map<String, Long> counts = new LinkedHashMap<>();
    private final Map<String, Requirement> requirements = new LinkedHashMap<>();

    /**
     * Requires the counter to reach at least 1 for each {@link #DEFAULT_PERIOD} of the run, and at least 1 even in a
     * shorter run.
     */
    public synchronized Activity require(String counter) {
        requirements.put(counter, new Requirement(DEFAULT_PERIOD, 1));
        add(counter, 0);
        return this;
    }

    /**
     * Requires the counter to reach at least the number of full periods in the run. A run that is shorter than the
     * period has no minimum.
     */
    public synchronized Activity requireEvery(Duration period, String counter) {
        requirements.put(counter, new Requirement(period, 0));
        add(counter, 0);
        return this;
    }

    public synchronized void add(String counter, long count) {
        counts.merge(counter, count, Long::sum);
    }

    /** All counters, in the order of their creation. */
    synchronized Map<String, Long> counts() {
        return new LinkedHashMap<>(counts);
    }

    /** Describes each counter that is too low for a run of this duration. */
    synchronized List<String> shortfalls(Duration run) {
        List<String> shortfalls = new ArrayList<>();
        requirements.forEach((counter, required) -> {
            long minimum = Math.max(required.minimum(), run.dividedBy(required.period()));
            long count = counts.getOrDefault(counter, 0L);
            if (count < minimum) {
                shortfalls.add(count + " " + counter + ", fewer than " + minimum);
            }
        });
        return shortfalls;
    }
}
