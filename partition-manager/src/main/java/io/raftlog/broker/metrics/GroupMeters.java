package io.raftlog.broker.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.raftlog.broker.metrics.GroupReport.Epoch;
import io.raftlog.broker.metrics.GroupReport.TopicLag;
import io.raftlog.budget.HeapShare;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.v1.QueueCounts;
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
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The metrics of consumer groups. Only the coordinator reports them.
 *
 * <p>Confined to one scrape at a time.
 */
final class GroupMeters {
    /** Rebalances are reported for at most this many groups: those that rebalanced most recently. */
    private static final int MAX_COUNTED_GROUPS = 1_000;

    /** A lag has up to three time series, which take about 2 KiB. They may fill a quarter of the share. */
    private static final long MAX_LAGS = HeapShare.BASE.bytes() / 4 / (2 << 10);

    private static final int LABEL_PREFIX_LENGTH = 200;

    /** The shipped alerts recognize such a label too. */
    private static final Pattern SHORTENED = Pattern.compile("(?s).{" + LABEL_PREFIX_LENGTH + "}\\.{3}[0-9a-f-]{36}");

    private final Gauges gauges;
    private final MeterRegistry registry;
    private final Map<String, Rebalances> counted = new HashMap<>();
    private boolean initialized;

    /** The rebalance counters of a group, and the last group epoch that they have counted. */
    private static final class Rebalances {
        private final Map<RebalanceCause, Counter> counters = new EnumMap<>(RebalanceCause.class);
        private int lastEpoch;
    }

    GroupMeters(Gauges gauges, MeterRegistry registry) {
        this.gauges = gauges;
        this.registry = registry;
    }

    /** @param groups in the order of their importance, because the lags beyond a limit are left out */
    void update(List<GroupReport> groups) {
        List<TopicLag> lags = groups.stream()
                .flatMap(group -> group.lags().stream())
                .limit(MAX_LAGS)
                .toList();
        gauges.set(
                "raftlog.group.active",
                "1 if a group has members, or has committed in the last five minutes",
                groups.stream()
                        .filter(group -> !group.lags().isEmpty())
                        .limit(MAX_LAGS)
                        .collect(Collectors.toMap(
                                group -> Tags.of("group", label(group.groupId())), group -> group.active() ? 1 : 0)));
        gauges.set(
                "raftlog.group.lag.records",
                "Consumer group lag in records",
                lags.stream()
                        .filter(lag -> lag.records() >= 0)
                        .collect(Collectors.toMap(GroupMeters::tags, TopicLag::records)));
        gauges.set(
                "raftlog.group.lag.seconds",
                "Consumer group lag in seconds: the time between the oldest unprocessed record and the newest record. For a queue, the age of the oldest unfinished record",
                lags.stream()
                        .filter(lag -> lag.behindMs() >= 0)
                        .collect(Collectors.toMap(GroupMeters::tags, lag -> lag.behindMs() / 1e3)));
        gauges.set(
                "raftlog.group.oldest.offset",
                "The committed offset of the partition with the oldest unprocessed record. It stands still while the group makes no progress there",
                lags.stream()
                        .filter(lag -> lag.oldestOffset().isPresent())
                        .collect(Collectors.toMap(
                                GroupMeters::tags, lag -> lag.oldestOffset().getAsLong())));
        setQueues(lags);
        countRebalances(groups);
    }

    /** A count that lacks a partition is left out, or an alert would take its return for growth. */
    private void setQueues(List<TopicLag> lags) {
        Map<Tags, Long> records = new HashMap<>();
        Map<Tags, Long> deleted = new HashMap<>();
        Map<Tags, Double> retention = new HashMap<>();
        Map<Tags, Integer> limited = new HashMap<>();
        for (TopicLag lag : lags) {
            lag.queue().filter(counts -> lag.records() >= 0).ifPresent(counts -> {
                records.put(tags(lag).and("state", "waiting"), counts.getWaiting());
                records.put(tags(lag).and("state", "in_flight"), counts.getInFlight());
                records.put(tags(lag).and("state", "delayed"), counts.getDelayed());
                records.put(tags(lag).and("state", "dead"), counts.getDead());
                deleted.put(tags(lag), counts.getDeleted());
            });
            // These are maxima, so the partitions that respond give a lower bound.
            lag.queue().ifPresent(counts -> {
                retention.put(tags(lag), counts.getRetentionPercent() / 100.0);
                limited.put(tags(lag), counts.getLimit() == QueueCounts.Limit.LIMIT_UNSPECIFIED ? 0 : 1);
            });
        }
        gauges.set("raftlog.queue.records", "Records of a queue that are waiting, in flight, delayed or dead", records);
        gauges.set(
                "raftlog.queue.deleted.records",
                "Records that were deleted from the log while they were unfinished or dead in a queue",
                deleted);
        gauges.set(
                "raftlog.queue.retention.ratio",
                "How much of the topic's retention, by time or by size, a queue's oldest unfinished or dead record has used. From 1 it may be deleted",
                retention);
        gauges.set(
                "raftlog.queue.limited",
                "Whether the limit of locks or of the heap holds back waiting records of a queue",
                limited);
    }

    private static Tags tags(TopicLag lag) {
        return Tags.of("group", label(lag.groupId()), "topic", lag.topic());
    }

    /**
     * A long id is shortened to a prefix and a hash, because every series repeats the group id, which can be up to 32
     * KiB long. So is an id that looks like the result, or one group could take the label of another.
     */
    private static String label(String groupId) {
        return groupId.codePointCount(0, groupId.length()) <= Names.MAX_LENGTH
                        && !SHORTENED.matcher(groupId).matches()
                ? groupId
                : groupId.substring(0, groupId.offsetByCodePoints(0, LABEL_PREFIX_LENGTH)) + "..."
                        + UUID.nameUUIDFromBytes(groupId.getBytes(StandardCharsets.UTF_8));
    }

    /** Counts the rebalances since the last scrape. The first scrape only sets the baseline. */
    private void countRebalances(List<GroupReport> groups) {
        Set<String> present = new HashSet<>();
        List<GroupReport> latest = groups.stream()
                .filter(group -> !group.rebalances().isEmpty())
                .sorted(Comparator.comparingLong(
                                (GroupReport group) -> group.rebalances().get(0).atMs())
                        .reversed())
                .limit(MAX_COUNTED_GROUPS)
                .toList();
        for (GroupReport group : latest) {
            String id = group.groupId();
            present.add(id);
            Rebalances known = counted.computeIfAbsent(id, key -> new Rebalances());
            for (Epoch epoch : group.rebalances()) {
                Counter counter = known.counters.computeIfAbsent(epoch.cause(), cause -> counter(id, cause));
                if (initialized && epoch.number() > known.lastEpoch) {
                    counter.increment();
                }
            }
            known.lastEpoch = group.rebalances().get(0).number();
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
