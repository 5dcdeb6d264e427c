package io.raftlog.metadata;

import java.util.HashSet;
import java.util.List;

/**
 * The nodes that hold a partition.
 *
 * <p>Immutable.
 *
 * @param replicas node ids, all different; the first is the preferred leader
 * @param replicationFactor how many replicas the partition should have. It has fewer until lost ones are replaced
 */
public record PartitionAssignment(List<Integer> replicas, int replicationFactor) {
    public PartitionAssignment {
        replicas = List.copyOf(replicas);
        if (replicas.isEmpty() || new HashSet<>(replicas).size() != replicas.size()) {
            throw new IllegalArgumentException("replicas must be different and at least one: " + replicas);
        }
    }

    public int preferredLeader() {
        return replicas.get(0);
    }
}
