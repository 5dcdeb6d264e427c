package io.raftlog.broker.group.hosted;

import io.raftlog.broker.config.GroupSettings;
import io.raftlog.metadata.GroupConfigs;
import io.raftlog.protocol.Names;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.coordinator.group.GroupConfigManager;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies per-group configuration overrides, both to the Kafka library and to SDK members. Each value is clamped to
 * this node's bounds.
 *
 * <p>Thread-safe, except {@link #update}, which one thread calls at a time.
 */
final class GroupOverrides {
    private static final Logger LOG = LoggerFactory.getLogger(GroupOverrides.class);

    /**
     * If a group overrides the session timeout, its SDK members send at least this many heartbeats within that timeout.
     */
    private static final int MIN_HEARTBEATS_PER_SESSION = 5;

    private final GroupSettings settings;
    private final GroupConfigManager library;
    private volatile GroupConfigs configs = GroupConfigs.NONE;

    GroupOverrides(GroupSettings settings) {
        this.settings = settings;
        AbstractConfig node = settings.coordinatorConfig();
        var coordinator = new GroupCoordinatorConfig(node);
        var share = new ShareGroupConfig(node);
        this.library = new GroupConfigManager(coordinator, share);
    }

    GroupConfigManager library() {
        return library;
    }

    void update(GroupConfigs next) {
        GroupConfigs before = configs;
        if (next.equals(before)) {
            return;
        }
        Stream.concat(before.byGroup().keySet().stream(), next.byGroup().keySet().stream())
                .filter(groupId -> !before.of(groupId).equals(next.of(groupId)))
                .forEach(groupId -> update(groupId, next.of(groupId)));
        configs = next;
    }

    /**
     * Applies a group's configs. Ignores them if they are invalid, because the configs of one group must not stop the
     * coordinator of all groups.
     */
    private void update(String groupId, Map<String, String> groupConfigs) {
        try {
            library.updateGroupConfig(groupId, properties(GroupSettings.forLibrary(groupConfigs)));
        } catch (RuntimeException e) {
            LOG.warn(
                    "ignoring the invalid settings of group \"{}\": {}",
                    Names.printable(groupId),
                    e.getClass().getSimpleName());
        }
    }

    private static Properties properties(Map<String, String> configs) {
        var properties = new Properties();
        // Trim the values: the Kafka library accepts spaces around a number when it validates a change, but not when it
        // applies the value.
        configs.forEach((key, value) -> properties.put(key, value.trim()));
        return properties;
    }

    /** The group's {@code consumer.session.timeout.ms} if it is set, and otherwise the node's timeout for the SDK. */
    int sdkSessionTimeoutMs(String groupId) {
        return ownSessionTimeoutMs(groupId).orElse(settings.sessionTimeoutMs());
    }

    int sdkHeartbeatIntervalMs(String groupId) {
        return ownSessionTimeoutMs(groupId)
                .map(session ->
                        Math.min(settings.heartbeatIntervalMs(), Math.max(1, session / MIN_HEARTBEATS_PER_SESSION)))
                .orElse(settings.heartbeatIntervalMs());
    }

    /** Whether the Kafka library may delay a new assignment ({@code consumer.assignment.interval.ms}). */
    boolean delaysAssignments(String groupId) {
        return library.groupConfig(groupId)
                        .flatMap(GroupConfig::consumerAssignmentIntervalMs)
                        .orElse(settings.ofNode(GroupCoordinatorConfig.CONSUMER_GROUP_ASSIGNMENT_INTERVAL_MS_CONFIG))
                > 0;
    }

    private Optional<Integer> ownSessionTimeoutMs(String groupId) {
        return library.groupConfig(groupId).flatMap(GroupConfig::consumerSessionTimeoutMs);
    }
}
