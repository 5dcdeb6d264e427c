package io.raftlog.broker.config;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;

/**
 * Timeouts and limits of consumer groups.
 *
 * <p>Immutable.
 *
 * @param heartbeatInterval the heartbeat interval of members that use the SDK
 * @param sessionTimeout an SDK member is removed after this long without a heartbeat
 * @param offsetsRetention how long an unused group is safe from eviction
 * @param kafkaConfigs the settings for Kafka clients, keyed by Kafka's broker configuration names
 */
public record GroupSettings(
        Duration heartbeatInterval,
        Duration sessionTimeout,
        GroupLimits limits,
        Duration offsetsRetention,
        Map<String, Integer> kafkaConfigs) {
    public GroupSettings {
        kafkaConfigs = Map.copyOf(kafkaConfigs);
        if (sessionTimeout.compareTo(heartbeatInterval) <= 0) {
            throw new IllegalArgumentException(
                    "a session of " + sessionTimeout + " ends before the next heartbeat, after " + heartbeatInterval);
        }
    }

    /** Describes a contradiction within {@link #kafkaConfigs}; empty if there is none. */
    public Optional<String> conflict() {
        try {
            var config = new GroupCoordinatorConfig(coordinatorConfig());
            return config.classicGroupMinSessionTimeoutMs() <= config.classicGroupMaxSessionTimeoutMs()
                    ? Optional.empty()
                    : Optional.of("group.min.session.timeout.ms must not be above group.max.session.timeout.ms");
        } catch (IllegalArgumentException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Validates the settings of a single group against this node's bounds. */
    public Optional<Refusal> check(Map<String, String> groupConfigs) {
        AbstractConfig node = coordinatorConfig();
        try {
            GroupConfig.validate(groupConfigs, new GroupCoordinatorConfig(node), new ShareGroupConfig(node));
            return Optional.empty();
        } catch (ConfigException | InvalidConfigurationException e) {
            return Optional.of(Refusal.of(ErrorCode.INVALID_CONFIG, String.valueOf(e.getMessage())));
        }
    }

    /** The names, types and defaults of the settings that a group can override. */
    public static ConfigDef definitions() {
        return GroupConfig.CONFIG_DEF;
    }

    public int heartbeatIntervalMs() {
        return Math.toIntExact(heartbeatInterval.toMillis());
    }

    public int sessionTimeoutMs() {
        return Math.toIntExact(sessionTimeout.toMillis());
    }

    /** The configuration of Kafka's coordinator. */
    public AbstractConfig coordinatorConfig() {
        Map<String, Object> set = new HashMap<>(kafkaConfigs);
        set.put(GroupCoordinatorConfig.GROUP_MAX_SIZE_CONFIG, limits.members());
        set.put(GroupCoordinatorConfig.CONSUMER_GROUP_MAX_SIZE_CONFIG, limits.members());
        set.put(GroupCoordinatorConfig.STREAMS_GROUP_MAX_SIZE_CONFIG, limits.members());
        // Compute assignments immediately. By default, Kafka's coordinator delays them by up to a second.
        set.put(GroupCoordinatorConfig.CONSUMER_GROUP_ASSIGNMENT_INTERVAL_MS_CONFIG, 0);
        // Offsets do not expire: a group that was stopped for a week must not start from the beginning.
        set.put(GroupCoordinatorConfig.OFFSETS_RETENTION_MINUTES_CONFIG, Integer.MAX_VALUE);
        return new AbstractConfig(
                Utils.mergeConfigs(List.of(GroupCoordinatorConfig.CONFIG_DEF, ShareGroupConfig.CONFIG_DEF)),
                set,
                false);
    }
}
