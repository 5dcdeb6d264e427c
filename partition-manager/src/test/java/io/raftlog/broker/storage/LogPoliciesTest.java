package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.log.CompactionPolicy;
import io.raftlog.log.LogPolicy;
import io.raftlog.log.RetentionPolicy;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LogPoliciesTest {
    private static final long DAY_MS = 86_400_000;

    @Test
    void theDefaultRetentionIsOneWeek() {
        LogPolicy policy = policy(topic(Map.of()), Map.of("segment.bytes", "5000000"));

        assertThat(policy.retention()).hasValue(new RetentionPolicy(7 * DAY_MS, -1, 60 * 60 * 1000));
        assertThat(policy.compaction()).isEmpty();
        assertThat(policy.segmentBytes()).isEqualTo(5_000_000);
    }

    @Test
    void aCompactedTopicHasNoRetention() {
        LogPolicy policy = policy(
                topic(Map.of(
                        "cleanup.policy", "compact",
                        "delete.retention.ms", "1",
                        "min.compaction.lag.ms", "2",
                        "max.compaction.lag.ms", "3",
                        "min.cleanable.dirty.ratio", "0.25",
                        "segment.ms", "4")),
                Map.of());

        assertThat(policy.retention()).isEmpty();
        assertThat(policy.compaction()).hasValue(new CompactionPolicy(1, 2, 3, 0.25));
        assertThat(policy.segmentMs()).isEqualTo(4);
        assertThat(policy.maxSegmentAgeMs()).isEqualTo(3);
    }

    @Test
    void compactionAndRetentionCanBeCombined() {
        LogPolicy policy = policy(
                topic(Map.of("cleanup.policy", "compact,delete", "retention.ms", "-1", "retention.bytes", "9")),
                Map.of());

        assertThat(policy.retention()).hasValue(new RetentionPolicy(-1, 9, 60 * 60 * 1000));
        assertThat(policy.compaction()).isPresent();
    }

    @Test
    void jitterShortensTheAgeOfEachPartitionsSegmentsDifferently() {
        var policies = LogPolicies.of(topic(Map.of("segment.ms", "1000", "segment.jitter.ms", "5000")), Map.of());

        assertThat(IntStream.range(0, 50)
                        .mapToObj(partition -> policies.apply(new PartitionId(new UUID(1 << 20, 0), partition)))
                        .map(LogPolicy::segmentMs)
                        .distinct())
                .hasSizeGreaterThan(40)
                .allMatch(ms -> ms >= 1 && ms <= 1000);
    }

    @Test
    void aSmallIndexLimitsTheSegment() {
        assertThat(policy(topic(Map.of("segment.index.bytes", "12000")), Map.of())
                        .segmentBytes())
                .isEqualTo(1_000 * 4096);
        assertThat(policy(topic(Map.of("segment.index.bytes", "4")), Map.of()).segmentBytes())
                .isEqualTo(1 << 20);
    }

    private static LogPolicy policy(RegisteredTopic topic, Map<String, String> nodeDefaults) {
        return LogPolicies.of(topic, nodeDefaults).apply(new PartitionId(new UUID(1 << 20, 0), 0));
    }

    private static RegisteredTopic topic(Map<String, String> configs) {
        return new RegisteredTopic(UUID.randomUUID(), "t", 1, List.of(), new TreeMap<>(configs), 0, "", Map.of());
    }
}
