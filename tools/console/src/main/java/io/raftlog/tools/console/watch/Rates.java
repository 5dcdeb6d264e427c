package io.raftlog.tools.console.watch;

import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.model.PartitionId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * How fast partitions grow, derived from the high watermarks that nodes report. Transaction markers count as records.
 *
 * <p>Immutable.
 */
public final class Rates {
    public static final Duration HISTORY = Duration.ofMinutes(8);
    public static final Rates NONE = new Rates(Instant.EPOCH, Map.of(), Map.of(), List.of());

    /** Shorter intervals would show mostly the jitter of the polls. */
    private static final Duration MIN_INTERVAL = Duration.ofMillis(1_800);

    /** The mean over a longer interval would not be the current rate. */
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(10);

    /** The records per second in the interval that ends at {@code time}. */
    public record Sample(Instant time, double recordsPerSecond) {}

    private final Instant time;
    private final Map<PartitionId, Long> ends;
    private final Map<String, Double> byTopic;
    private final List<Sample> history;

    private Rates(Instant time, Map<PartitionId, Long> ends, Map<String, Double> byTopic, List<Sample> history) {
        this.time = time;
        this.ends = ends;
        this.byTopic = byTopic;
        this.history = history;
    }

    /** Returns the rates after these responses. A partition counts from its second sample on. */
    Rates after(Instant now, List<ReplicaStatus> replicas) {
        Duration interval = Duration.between(time, now);
        if (interval.abs().compareTo(MIN_INTERVAL) < 0) {
            return this;
        }
        Map<PartitionId, Long> next = new HashMap<>();
        Map<PartitionId, String> topics = new HashMap<>();
        for (ReplicaStatus replica : replicas) {
            // A follower may report less than a leader that is silent now has reported before.
            long end = Math.max(replica.highWatermark(), ends.getOrDefault(replica.partition(), 0L));
            // A replica that has just started reports too little, and its catching up would look like a burst.
            if (replica.leader() || ends.containsKey(replica.partition())) {
                next.merge(replica.partition(), end, Math::max);
            }
            replica.topicPartition().ifPresent(name -> topics.put(replica.partition(), name.topic()));
        }
        List<Sample> samples = new ArrayList<>(history);
        samples.removeIf(sample ->
                sample.time().isBefore(now.minus(HISTORY)) || sample.time().isAfter(now));
        Map<String, Double> rates = new HashMap<>();
        if (!interval.isNegative() && interval.compareTo(MAX_INTERVAL) <= 0) {
            next.forEach((partition, end) -> rates.merge(
                    topics.getOrDefault(partition, ""),
                    (end - ends.getOrDefault(partition, end)) * 1000.0 / interval.toMillis(),
                    Double::sum));
            samples.add(new Sample(
                    now, rates.values().stream().mapToDouble(rate -> rate).sum()));
        }
        return new Rates(now, next, rates, List.copyOf(samples));
    }

    /** Whether the last interval has rates. */
    public boolean isKnown() {
        return !byTopic.isEmpty();
    }

    /** The records per second of a topic in the last interval; 0 until there is one. */
    public double of(String topic) {
        return byTopic.getOrDefault(topic, 0.0);
    }

    /** The rate of all topics, oldest first. It has gaps where no page has polled. */
    public List<Sample> history() {
        return history;
    }
}
