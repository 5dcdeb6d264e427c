package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.GroupConfigsHandler;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.config.AbstractConfig;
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
 * @param heartbeatInterval of the SDK's members
 * @param sessionTimeout a member of the SDK without a heartbeat for this long is removed
 * @param offsetsRetention how long an unused group is safe from eviction
 * @param kafkaConfigs for Kafka's members, by the names that a Kafka broker has for them
 */
public record GroupSettings(
        Duration heartbeatInterval,
        Duration sessionTimeout,
        GroupLimits limits,
        Duration offsetsRetention,
        Map<String, Integer> kafkaConfigs)
        implements GroupConfigsHandler.Rules {
    public GroupSettings {
        kafkaConfigs = Map.copyOf(kafkaConfigs);
        if (sessionTimeout.compareTo(heartbeatInterval) <= 0) {
            throw new IllegalArgumentException(
                    "a session of " + sessionTimeout + " ends before the next heartbeat, after " + heartbeatInterval);
        }
    }

    /** With ten heartbeats in a session, and {@link GroupLimits} of these. */
    public static GroupSettings of(
            Duration sessionTimeout,
            int groups,
            int members,
            int offsets,
            Duration offsetsRetention,
            Map<String, Integer> kafkaConfigs) {
        return new GroupSettings(
                sessionTimeout.dividedBy(10),
                sessionTimeout,
                new GroupLimits(groups, members, offsets),
                offsetsRetention,
                kafkaConfigs);
    }

    /** Which two of {@link #kafkaConfigs} contradict each other; empty if none do. */
    public Optional<String> conflict() {
        try {
            var config = new GroupCoordinatorConfig(library());
            return config.classicGroupMinSessionTimeoutMs() <= config.classicGroupMaxSessionTimeoutMs()
                    ? Optional.empty()
                    : Optional.of("group.min.session.timeout.ms must not be above group.max.session.timeout.ms");
        } catch (IllegalArgumentException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public Optional<Refusal> check(Map<String, String> groupConfigs) {
        AbstractConfig node = library();
        try {
            GroupConfig.validate(groupConfigs, new GroupCoordinatorConfig(node), new ShareGroupConfig(node));
            return Optional.empty();
        } catch (ConfigException | InvalidConfigurationException e) {
            return Optional.of(Refusal.of(ErrorCode.INVALID_CONFIG, String.valueOf(e.getMessage())));
        }
    }

    @Override
    public int maxGroups() {
        return limits.groups();
    }

    int heartbeatIntervalMs() {
        return Math.toIntExact(heartbeatInterval.toMillis());
    }

    /**
     * The heartbeat interval of a member that waits for partitions of others: a fifth of the usual one. Until its next
     * heartbeat no member reads the partitions that were revoked for it.
     */
    int waitingIntervalMs() {
        return Math.max(1, heartbeatIntervalMs() / 5);
    }

    int sessionTimeoutMs() {
        return Math.toIntExact(sessionTimeout.toMillis());
    }

    /** The configuration of Kafka's coordinator. */
    public AbstractConfig library() {
        Map<String, Object> set = new HashMap<>(kafkaConfigs);
        set.put(GroupCoordinatorConfig.GROUP_MAX_SIZE_CONFIG, limits.members());
        set.put(GroupCoordinatorConfig.CONSUMER_GROUP_MAX_SIZE_CONFIG, limits.members());
        set.put(GroupCoordinatorConfig.STREAMS_GROUP_MAX_SIZE_CONFIG, limits.members());
        // A member gets its assignment at once, not up to a second later.
        set.put(GroupCoordinatorConfig.CONSUMER_GROUP_ASSIGNMENT_INTERVAL_MS_CONFIG, 0);
        // Offsets do not expire: a group that was stopped for a week must not start from the beginning.
        set.put(GroupCoordinatorConfig.OFFSETS_RETENTION_MINUTES_CONFIG, Integer.MAX_VALUE);
        return new AbstractConfig(
                Utils.mergeConfigs(List.of(GroupCoordinatorConfig.CONFIG_DEF, ShareGroupConfig.CONFIG_DEF)),
                set,
                false);
    }
}
