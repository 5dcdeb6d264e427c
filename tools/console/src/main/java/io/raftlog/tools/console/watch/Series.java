package io.raftlog.tools.console.watch;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The time series of the charts, sampled when their pages poll. The least recently used series is evicted.
 *
 * <p>Thread-safe.
 */
public final class Series {
    static final int MAX_SERIES = 8;
    private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

    public record Sample(Instant time, double value) {}

    /** In the order of their last use. */
    private final Map<String, List<Sample>> series = new LinkedHashMap<>();

    /** Adds a sample unless it is too close to the last, and returns those of {@link Rates#HISTORY}, oldest first. */
    public synchronized List<Sample> add(String key, Sample sample) {
        List<Sample> samples = Objects.requireNonNullElseGet(series.remove(key), ArrayList::new);
        series.put(key, samples);
        if (series.size() > MAX_SERIES) {
            series.remove(series.keySet().iterator().next());
        }
        samples.removeIf(old -> old.time().isBefore(sample.time().minus(Rates.HISTORY))
                || old.time().isAfter(sample.time()));
        if (samples.isEmpty() || !samples.getLast().time().plus(MIN_INTERVAL).isAfter(sample.time())) {
            samples.add(sample);
        }
        return List.copyOf(samples);
    }
}
