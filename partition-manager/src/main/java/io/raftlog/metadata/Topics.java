package io.raftlog.metadata;

import io.raftlog.budget.UserShare;
import io.raftlog.model.PartitionId;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.pcollections.TreePMap;

/**
 * The topics of an image, and how many replicas they put on each node. A changed copy shares all other topics with the
 * original, so a change costs the same in a cluster of any size.
 *
 * <p>Immutable.
 */
final class Topics {
    static final Topics NONE = of(List.of(), Map.of());

    /** @param leaders the number of partitions for which the node is the preferred leader */
    record Load(int replicas, int leaders) {
        private static final Load NONE = new Load(0, 0);

        private Load plus(Load other) {
            return new Load(replicas + other.replicas, leaders + other.leaders);
        }
    }

    private final TreePMap<String, RegisteredTopic> byName;
    private final TreePMap<UUID, RegisteredTopic> byId;
    private final Map<Integer, Load> loads;
    /** The part of {@link #loads} of each owner that has a topic. */
    private final TreePMap<String, Map<Integer, Load>> ownerLoads;

    private final Map<String, String> defaults;

    private Topics(
            TreePMap<String, RegisteredTopic> byName,
            TreePMap<UUID, RegisteredTopic> byId,
            Map<Integer, Load> loads,
            TreePMap<String, Map<Integer, Load>> ownerLoads,
            Map<String, String> defaults) {
        this.defaults = defaults;
        this.ownerLoads = ownerLoads;
        this.byName = byName;
        this.byId = byId;
        this.loads = loads;
    }

    /** Throws {@link IllegalArgumentException} if two topics have the same name or id. */
    static Topics of(Collection<RegisteredTopic> topics, Map<String, String> defaults) {
        SortedMap<String, RegisteredTopic> byName = new TreeMap<>();
        SortedMap<UUID, RegisteredTopic> byId = new TreeMap<>();
        Map<Integer, Load> loads = new HashMap<>();
        TreePMap<String, Map<Integer, Load>> ownerLoads = TreePMap.empty();
        for (RegisteredTopic topic : topics) {
            if (byName.put(topic.name(), topic) != null || byId.put(topic.id(), topic) != null) {
                throw new IllegalArgumentException("two topics have the name or the id of " + topic.name());
            }
            topic.partitions().forEach(partition -> count(loads, partition, 1));
            ownerLoads = countForOwner(ownerLoads, topic, 1);
        }
        return new Topics(TreePMap.fromSortedMap(byName), TreePMap.fromSortedMap(byId), loads, ownerLoads, defaults);
    }

    SortedMap<String, RegisteredTopic> byName() {
        return byName;
    }

    Map<String, String> defaults() {
        return defaults;
    }

    /** Unlike the other changes, this one copies every topic. */
    Topics withDefaults(Map<String, String> changed) {
        Map<String, String> shared = Map.copyOf(changed);
        return of(
                byName.values().stream()
                        .map(topic -> topic.withDefaults(shared))
                        .toList(),
                shared);
    }

    Optional<RegisteredTopic> find(UUID id) {
        return Optional.ofNullable(byId.get(id));
    }

    /** The nodes of a partition; empty if it does not exist. */
    List<Integer> replicas(PartitionId partition) {
        RegisteredTopic topic = byId.get(partition.topicId());
        return topic != null && topic.hasPartition(partition.partition())
                ? topic.partitions().get(partition.partition()).replicas()
                : List.of();
    }

    Load load(int nodeId) {
        return loads.getOrDefault(nodeId, Load.NONE);
    }

    /** The number of replicas that an owner's topics have on a node. */
    int replicasOf(String owner, int nodeId) {
        return ownerLoads
                .getOrDefault(owner, Map.of())
                .getOrDefault(nodeId, Load.NONE)
                .replicas();
    }

    /** Adds a topic, or replaces the one with its id. A topic keeps its name and never loses partitions. */
    Topics with(RegisteredTopic topic) {
        List<PartitionAssignment> before =
                find(topic.id()).map(RegisteredTopic::partitions).orElse(List.of());
        Map<Integer, Load> changed = new HashMap<>(loads);
        for (int i = 0; i < topic.partitions().size(); i++) {
            PartitionAssignment now = topic.partitions().get(i);
            if (i >= before.size()) {
                count(changed, now, 1);
            } else if (!now.replicas().equals(before.get(i).replicas())) {
                count(changed, before.get(i), -1);
                count(changed, now, 1);
            }
        }
        var others =
                find(topic.id()).map(old -> countForOwner(ownerLoads, old, -1)).orElse(ownerLoads);
        return new Topics(
                byName.plus(topic.name(), topic),
                byId.plus(topic.id(), topic),
                changed,
                countForOwner(others, topic, 1),
                defaults);
    }

    Topics without(RegisteredTopic topic) {
        Map<Integer, Load> changed = new HashMap<>(loads);
        topic.partitions().forEach(partition -> count(changed, partition, -1));
        return new Topics(
                byName.minus(topic.name()),
                byId.minus(topic.id()),
                changed,
                countForOwner(ownerLoads, topic, -1),
                defaults);
    }

    private static TreePMap<String, Map<Integer, Load>> countForOwner(
            TreePMap<String, Map<Integer, Load>> ownerLoads, RegisteredTopic topic, int by) {
        if (topic.owner().equals(UserShare.NO_OWNER)) {
            return ownerLoads;
        }
        Map<Integer, Load> changed = new HashMap<>(ownerLoads.getOrDefault(topic.owner(), Map.of()));
        topic.partitions().forEach(partition -> count(changed, partition, by));
        changed.values().removeIf(Load.NONE::equals);
        return changed.isEmpty() ? ownerLoads.minus(topic.owner()) : ownerLoads.plus(topic.owner(), changed);
    }

    private static void count(Map<Integer, Load> loads, PartitionAssignment partition, int by) {
        List<Integer> replicas = partition.replicas();
        for (int i = 0; i < replicas.size(); i++) {
            loads.merge(replicas.get(i), new Load(by, i == 0 ? by : 0), Load::plus);
        }
    }
}
