package io.raftlog.metadata;

import java.util.Comparator;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Ranks the replicas of a topic's partitions as leaders: by the topic's {@code leader.racks}, and then in the order of
 * their assignment. The rank depends only on the metadata, so all nodes agree on it, and leadership cannot circle.
 *
 * <p>Immutable.
 */
public final class LeaderPreference {
    private final MetadataImage image;
    private final RegisteredTopic topic;
    private final List<String> racks;

    public LeaderPreference(MetadataImage image, RegisteredTopic topic) {
        this.image = image;
        this.topic = topic;
        this.racks = TopicConfigs.leaderRacks(topic.configs());
    }

    /** The nodes of a partition, the preferred leader first. */
    public List<Integer> replicas(int partition) {
        List<Integer> replicas = topic.partitions().get(partition).replicas();
        return racks.isEmpty()
                ? replicas
                : replicas.stream().sorted(Comparator.comparingInt(this::rank)).toList();
    }

    public int preferredLeader(int partition) {
        return replicas(partition).get(0);
    }

    /** The best available replica in the listed racks. If there is none, the preferred leader, available or not. */
    public int bestLeader(int partition, IntPredicate isAvailable) {
        if (!racks.isEmpty()) {
            for (int node : replicas(partition)) {
                if (rank(node) < racks.size() && isAvailable.test(node)) {
                    return node;
                }
            }
        }
        return preferredLeader(partition);
    }

    private int rank(int node) {
        int index = racks.indexOf(image.rackOf(node));
        return index < 0 ? racks.size() : index;
    }
}
