package io.raftlog.broker.config;

import io.raftlog.partition.queue.QueuePolicy;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
    private static final ConfigDef OWN_DEFINITIONS = new ConfigDef()
            .define(
                    QueueSettings.DELAY,
                    ConfigDef.Type.LONG,
                    0L,
                    ConfigDef.Range.between(0, Duration.ofDays(365).toMillis()),
                    ConfigDef.Importance.LOW,
                    "How long after its timestamp a record of a queue is first delivered.");

    private static final String NO_DEAD_LETTER_TOPICS = "the cluster does not write to dead letter topics";

    /** The public settings of Kafka's groups that would have no effect, each with the reason. */
    private static final Map<String, String> UNSUPPORTED = Map.of(
            GroupConfig.ERRORS_DEADLETTERQUEUE_TOPIC_NAME_CONFIG,
            NO_DEAD_LETTER_TOPICS,
            GroupConfig.ERRORS_DEADLETTERQUEUE_COPY_RECORD_ENABLE_CONFIG,
            NO_DEAD_LETTER_TOPICS,
            GroupConfig.STREAMS_ASSIGNOR_NAME_CONFIG,
            "all streams groups have the sticky assignor",
            GroupConfig.STREAMS_RACK_AWARE_ASSIGNMENT_TAGS_CONFIG,
            "the sticky assignor does not use tags");

    /** The library's refusal of a value. Its groups are the key, the protocol, and the rest of the key. */
    private static final Pattern OUT_OF_RANGE =
            Pattern.compile("((\\w+)\\.(\\S+)) must be (?:in the range|less than or equal to) .*");

    private static final ConfigDef DEFINITIONS = supportedDefinitions();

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
            var _ = new ShareGroupConfig(coordinatorConfig());
            return config.classicGroupMinSessionTimeoutMs() <= config.classicGroupMaxSessionTimeoutMs()
                    ? Optional.empty()
                    : Optional.of("group.min.session.timeout.ms must not be above group.max.session.timeout.ms");
        } catch (IllegalArgumentException | ConfigException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Validates the settings of a single group against this node's bounds. */
    public Optional<Refusal> check(Map<String, String> groupConfigs) {
        AbstractConfig node = coordinatorConfig();
        for (String key : new TreeSet<>(groupConfigs.keySet())) {
            if (UNSUPPORTED.containsKey(key) || GroupConfig.isInternal(key)) {
                String reason = UNSUPPORTED.getOrDefault(key, "it is internal to Kafka");
                return Optional.of(
                        new Refusal(ErrorCode.INVALID_CONFIG, key + " is not supported: " + reason, "leave it out"));
            }
        }
        try {
            OWN_DEFINITIONS.parse(groupConfigs);
            GroupConfig.validate(
                    forLibrary(groupConfigs), new GroupCoordinatorConfig(node), new ShareGroupConfig(node));
            return Optional.empty();
        } catch (ConfigException | InvalidConfigurationException e) {
            return Optional.of(refusal(String.valueOf(e.getMessage()), groupConfigs));
        }
    }

    /** The library states the violated bound, but not the node's setting that moves it. */
    private Refusal refusal(String message, Map<String, String> groupConfigs) {
        Matcher refused = OUT_OF_RANGE.matcher(message);
        if (!refused.matches()) {
            return Refusal.of(ErrorCode.INVALID_CONFIG, message);
        }
        String key = refused.group(1);
        String suffix = refused.group(3).replaceFirst("^num\\.", "");
        String max = "group." + refused.group(2) + ".max." + suffix;
        boolean isAbove =
                Integer.parseInt(Objects.requireNonNull(groupConfigs.get(key)).trim()) > ofNode(max);
        String bound = isAbove ? max : "group." + refused.group(2) + ".min." + suffix;
        return new Refusal(
                ErrorCode.INVALID_CONFIG,
                key + " must be " + (isAbove ? "less" : "greater") + " than or equal to " + bound + ", which is "
                        + ofNode(bound),
                (isAbove ? "raise " : "lower ") + bound
                        + " in the configuration of each node, and restart it; its range is "
                        + Objects.requireNonNull(
                                        GroupConfigKeys.DEFINITIONS.configKeys().get(bound))
                                .validator);
    }

    private static ConfigDef supportedDefinitions() {
        var supported = new ConfigDef();
        GroupConfig.CONFIG_DEF.configKeys().values().stream()
                .filter(key -> !key.internalConfig && !UNSUPPORTED.containsKey(key.name))
                .forEach(supported::define);
        return Utils.mergeConfigs(List.of(supported, OWN_DEFINITIONS));
    }

    /** The names, types and defaults of the settings that a group can override. */
    public static ConfigDef definitions() {
        return DEFINITIONS;
    }

    /** The settings of a group that Kafka's coordinator knows. */
    public static Map<String, String> forLibrary(Map<String, String> groupConfigs) {
        Map<String, String> known = new HashMap<>(groupConfigs);
        known.keySet().removeAll(OWN_DEFINITIONS.names());
        return known;
    }

    /** @param groupConfigs the settings of the queue's group, which {@link #check} has accepted */
    public QueueSettings queue(Map<String, String> groupConfigs) {
        Function<String, Optional<String>> own =
                key -> Optional.ofNullable(groupConfigs.get(key)).map(String::trim);
        Optional<Integer> lockMs =
                own.apply(GroupConfig.SHARE_RECORD_LOCK_DURATION_MS_CONFIG).map(Integer::valueOf);
        var policy = new QueuePolicy(
                lockMs.orElse(sessionTimeoutMs()),
                lockMs.orElse(kafkaConfigs.getOrDefault(
                        ShareGroupConfig.SHARE_GROUP_RECORD_LOCK_DURATION_MS_CONFIG,
                        ShareGroupConfig.SHARE_GROUP_RECORD_LOCK_DURATION_MS_DEFAULT)),
                own.apply(GroupConfig.SHARE_DELIVERY_COUNT_LIMIT_CONFIG)
                        .map(Integer::valueOf)
                        .orElse(ofNode(ShareGroupConfig.SHARE_GROUP_DELIVERY_COUNT_LIMIT_CONFIG)),
                own.apply(GroupConfig.SHARE_PARTITION_MAX_RECORD_LOCKS_CONFIG)
                        .map(Integer::valueOf)
                        .orElse(ofNode(ShareGroupConfig.SHARE_GROUP_PARTITION_MAX_RECORD_LOCKS_CONFIG)),
                own.apply(QueueSettings.DELAY).map(Long::valueOf).orElse(0L));
        return new QueueSettings(
                policy,
                own.apply(GroupConfig.SHARE_ISOLATION_LEVEL_CONFIG).equals(Optional.of("read_committed")),
                own.apply(GroupConfig.SHARE_RENEW_ACKNOWLEDGE_ENABLE_CONFIG)
                        .map(Boolean::valueOf)
                        .orElse(true),
                own.apply(GroupConfig.SHARE_AUTO_OFFSET_RESET_CONFIG));
    }

    public int heartbeatIntervalMs() {
        return Math.toIntExact(heartbeatInterval.toMillis());
    }

    public int sessionTimeoutMs() {
        return Math.toIntExact(sessionTimeout.toMillis());
    }

    /** The value of one of {@link #kafkaConfigs}, or its default. */
    public int ofNode(String key) {
        return kafkaConfigs.getOrDefault(key, (Integer)
                Objects.requireNonNull(GroupConfigKeys.DEFINITIONS.configKeys().get(key)).defaultValue);
    }

    /** The configuration of Kafka's coordinator. */
    public AbstractConfig coordinatorConfig() {
        Map<String, Object> set = new HashMap<>(GroupConfigKeys.DEFINITIONS.defaultValues());
        set.putAll(kafkaConfigs);
        set.put(GroupCoordinatorConfig.GROUP_MAX_SIZE_CONFIG, limits.members());
        set.put(GroupCoordinatorConfig.CONSUMER_GROUP_MAX_SIZE_CONFIG, limits.members());
        set.put(GroupCoordinatorConfig.STREAMS_GROUP_MAX_SIZE_CONFIG, limits.members());
        // The library assigns no warm-up tasks. With 0 it also keeps no second copy of each assignment.
        set.put(GroupCoordinatorConfig.STREAMS_GROUP_NUM_WARMUP_REPLICAS_CONFIG, 0);
        // Offsets do not expire: a group that was stopped for a week must not start from the beginning.
        set.put(GroupCoordinatorConfig.OFFSETS_RETENTION_MINUTES_CONFIG, Integer.MAX_VALUE);
        return new AbstractConfig(
                Utils.mergeConfigs(List.of(GroupCoordinatorConfig.CONFIG_DEF, ShareGroupConfig.CONFIG_DEF)),
                set,
                false);
    }
}
