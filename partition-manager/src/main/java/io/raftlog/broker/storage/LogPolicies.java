package io.raftlog.broker.storage;

import io.raftlog.broker.config.NodeConfig;
import io.raftlog.log.CompactionPolicy;
import io.raftlog.log.LogPolicy;
import io.raftlog.log.LogSettings;
import io.raftlog.log.RetentionPolicy;
import io.raftlog.log.TieringPolicy;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TieringConfigs;
import io.raftlog.metadata.TopicConfigs;
import io.raftlog.model.PartitionId;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.apache.kafka.common.config.TopicConfig;

/** Converts topic settings into the policies of partition logs. */
public final class LogPolicies {
    /** Positions in a segment are ints. With this limit, a position plus the length of a read does not overflow. */
    private static final int MAX_SEGMENT_BYTES = 1 << 30;

    private LogPolicies() {}

    /** Returns the topic defaults that come from this node's configuration. */
    public static Map<String, String> nodeDefaults(NodeConfig config) {
        return Map.of(
                TopicConfig.SEGMENT_BYTES_CONFIG,
                String.valueOf(config.storage().segmentBytes()));
    }

    /** Returns the policy of each partition of a topic. They differ only in their jitter. */
    static Function<PartitionId, LogPolicy> of(RegisteredTopic topic, Map<String, String> nodeDefaults) {
        Map<String, Object> values = TopicConfigs.values(topic.effectiveConfigs(nodeDefaults));
        int segmentBytes = (int) Math.min(
                Math.min((Integer) value(values, TopicConfig.SEGMENT_BYTES_CONFIG), MAX_SEGMENT_BYTES),
                LogSettings.maxSegmentBytes((Integer) value(values, TopicConfig.SEGMENT_INDEX_BYTES_CONFIG)));
        long segmentMs = (Long) value(values, TopicConfig.SEGMENT_MS_CONFIG);
        long jitterMs = Math.min((Long) value(values, TopicConfig.SEGMENT_JITTER_MS_CONFIG), segmentMs);
        TieringPolicy tiering = TieringConfigs.policy(topic.inherited());
        return id -> new LogPolicy(
                segmentBytes,
                jitterMs == 0 ? segmentMs : segmentMs - new SplittableRandom(id.hashCode()).nextLong(jitterMs),
                topic.hasRetention() ? Optional.of(retention(values)) : Optional.empty(),
                topic.isCompacted() ? Optional.of(compaction(values)) : Optional.empty(),
                !topic.mirrorSource().isEmpty(),
                tiering);
    }

    private static RetentionPolicy retention(Map<String, Object> values) {
        return new RetentionPolicy(
                (Long) value(values, TopicConfig.RETENTION_MS_CONFIG),
                Math.max((Long) value(values, TopicConfig.RETENTION_BYTES_CONFIG), -1),
                (Long) value(values, TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG));
    }

    private static CompactionPolicy compaction(Map<String, Object> values) {
        return new CompactionPolicy(
                (Long) value(values, TopicConfig.DELETE_RETENTION_MS_CONFIG),
                (Long) value(values, TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG),
                (Long) value(values, TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG),
                (Double) value(values, TopicConfig.MIN_CLEANABLE_DIRTY_RATIO_CONFIG));
    }

    private static Object value(Map<String, Object> values, String key) {
        Object value = values.get(key);
        if (value == null) {
            throw new AssertionError(key + " has no value");
        }
        return value;
    }
}
