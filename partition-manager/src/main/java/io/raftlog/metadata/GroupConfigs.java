package io.raftlog.metadata;

import io.raftlog.metadata.v1.AlterGroupConfigs;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The per-group configuration overrides, such as {@code consumer.session.timeout.ms}. As in Kafka, they can be set
 * before the group exists, and remain after it is deleted.
 *
 * <p>Immutable.
 *
 * @param byGroup the overrides by group id; groups without overrides are absent
 */
public record GroupConfigs(SortedMap<String, Map<String, String>> byGroup) {
    public static final GroupConfigs NONE = new GroupConfigs(new TreeMap<>());

    public GroupConfigs {
        byGroup = Collections.unmodifiableSortedMap(new TreeMap<>(byGroup));
    }

    /** The configs that are set for a group, without defaults. */
    public Map<String, String> of(String groupId) {
        return byGroup.getOrDefault(groupId, Map.of());
    }

    Optional<Refusal> refusal(AlterGroupConfigs command) {
        boolean first = !command.getSetConfigsMap().isEmpty() && !byGroup.containsKey(command.getGroupId());
        return first && byGroup.size() >= command.getMaxGroups()
                ? Optional.of(new Refusal(
                        ErrorCode.LIMIT_EXCEEDED,
                        byGroup.size() + " groups have settings, and group \"" + command.getGroupId()
                                + "\" would exceed the cluster's limit",
                        "delete the settings of unused groups with kafka-configs, or raise group.max.groups on every"
                                + " node"))
                : Optional.empty();
    }

    GroupConfigs after(AlterGroupConfigs command) {
        var configs = new TreeMap<>(of(command.getGroupId()));
        command.getUnsetConfigsList().forEach(configs::remove);
        configs.putAll(command.getSetConfigsMap());
        var next = new TreeMap<>(byGroup);
        next.compute(command.getGroupId(), (groupId, before) -> configs.isEmpty() ? null : Map.copyOf(configs));
        return new GroupConfigs(next);
    }
}
