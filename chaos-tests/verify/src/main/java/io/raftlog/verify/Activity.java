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
     * By default, a counter must increase once per this period on average. The period is several times as long as a
     * fault and the recovery from it.
     */
    private static final Duration DEFAULT_PERIOD = Duration.ofMinutes(3);

    /**
     * The count that a counter must reach: the run's duration divided by {@code period}, but at least {@code minimum}.
     */
    private record Requirement(Duration period, long minimum) {}

    private final Map<String, Long> counts = new LinkedHashMap<>();
    private final Map<String, Requirement> requirements = new LinkedHashMap<>();

    /** Requires at least one count per {@link #DEFAULT_PERIOD}, and at least one even in a shorter run. */
    public synchronized Activity require(String counter) {
        requirements.put(counter, new Requirement(DEFAULT_PERIOD, 1));
        add(counter, 0);
        return this;
    }

    /** Requires at least one count per full period. A run that is shorter than the period has no minimum. */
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
