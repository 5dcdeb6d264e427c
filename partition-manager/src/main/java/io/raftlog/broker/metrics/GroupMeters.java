package io.raftlog.broker.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.v1.PartitionLag;
import io.raftlog.protocol.v1.Rebalance;
import io.raftlog.protocol.v1.RebalanceCause;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * The metrics of consumer groups. Only the coordinator reports them.
 *
 * <p>Confined to one scrape at a time.
 */
final class GroupMeters {
    /** The maximum number of (group, topic) pairs that are reported. Those with the largest lag are chosen. */
    private static final int MAX_SERIES = 1_000;

    private static final int LABEL_PREFIX_LENGTH = 200;

    private final Gauges gauges;
    private final MeterRegistry registry;
    private final Map<String, Rebalances> counted = new HashMap<>();
    private boolean initialized;

    /** The lag of a group in one topic. A value is -1 if the lag of one of the partitions is unknown. */
    private record TopicLag(Tags tags, long records, long behindMs) {}

    /** The rebalance counters of a group, and the last group epoch that they have counted. */
    private static final class Rebalances {
        private final Map<RebalanceCause, Counter> counters = new EnumMap<>(RebalanceCause.class);
        private int lastEpoch;
    }

    GroupMeters(Gauges gauges, MeterRegistry registry) {
        this.gauges = gauges;
        this.registry = registry;
    }

    void update(List<GroupReport> groups) {
        List<TopicLag> lags = groups.stream()
                .flatMap(group -> group.lag().getPartitionsList().stream()
                        .collect(Collectors.groupingBy(PartitionLag::getTopic))
                        .entrySet()
                        .stream()
                        .map(topic -> sum(group.lag().getGroupId(), topic.getKey(), topic.getValue())))
                .sorted(Comparator.comparingLong(TopicLag::records).reversed())
                .limit(MAX_SERIES)
                .toList();
        gauges.set(
                "raftlog.group.lag.records",
                "Consumer group lag in records; only the 1,000 largest lags are reported",
                lags.stream()
                        .filter(lag -> lag.records() >= 0)
                        .collect(Collectors.toMap(TopicLag::tags, TopicLag::records)));
        gauges.set(
                "raftlog.group.lag.seconds",
                "Consumer group lag in seconds: the time between the oldest unprocessed record and the newest record",
                lags.stream()
                        .filter(lag -> lag.behindMs() >= 0)
                        .collect(Collectors.toMap(TopicLag::tags, lag -> lag.behindMs() / 1e3)));
        countRebalances(groups);
    }

    private static TopicLag sum(String group, String topic, List<PartitionLag> partitions) {
        boolean known = partitions.stream().allMatch(lag -> lag.getRecords() >= 0);
        boolean timed = partitions.stream().allMatch(lag -> lag.getBehindMs() >= 0);
        return new TopicLag(
                Tags.of("group", label(group), "topic", topic),
                known ? partitions.stream().mapToLong(PartitionLag::getRecords).sum() : -1,
                timed
                        ? partitions.stream()
                                .mapToLong(PartitionLag::getBehindMs)
                                .max()
                                .orElse(0)
                        : -1);
    }

    /** A long id is shortened to a prefix and a hash, because each series would repeat up to 32 KiB. */
    private static String label(String groupId) {
        return groupId.codePointCount(0, groupId.length()) <= Names.MAX_LENGTH
                ? groupId
                : groupId.substring(0, groupId.offsetByCodePoints(0, LABEL_PREFIX_LENGTH)) + "..."
                        + UUID.nameUUIDFromBytes(groupId.getBytes(StandardCharsets.UTF_8));
    }

    /** Counts the rebalances since the last scrape. The first scrape only sets the baseline. */
    private void countRebalances(List<GroupReport> groups) {
        Set<String> present = new HashSet<>();
        for (GroupReport group : groups) {
            String id = group.lag().getGroupId();
            present.add(id);
            Rebalances known = counted.computeIfAbsent(id, key -> new Rebalances());
            for (Rebalance rebalance : group.rebalances()) {
                Counter counter = known.counters.computeIfAbsent(rebalance.getCause(), cause -> counter(id, cause));
                if (initialized && rebalance.getGroupEpoch() > known.lastEpoch) {
                    counter.increment();
                }
            }
            group.rebalances().stream()
                    .mapToInt(Rebalance::getGroupEpoch)
                    .max()
                    .ifPresent(epoch -> known.lastEpoch = epoch);
        }
        counted.entrySet().removeIf(group -> {
            boolean gone = !present.contains(group.getKey());
            if (gone) {
                group.getValue().counters.values().forEach(registry::remove);
            }
            return gone;
        });
        initialized = !groups.isEmpty();
    }

    private Counter counter(String group, RebalanceCause cause) {
        return Counter.builder("raftlog.group.rebalances")
                .description("Rebalances of a group")
                .tags(
                        "group",
                        label(group),
                        "cause",
                        cause.name().replace("REBALANCE_CAUSE_", "").toLowerCase(Locale.ROOT))
                .register(registry);
    }
}
