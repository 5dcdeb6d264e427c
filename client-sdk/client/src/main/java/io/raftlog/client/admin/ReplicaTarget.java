package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.util.List;

/**
 * The nodes that a partition is to be moved to.
 *
 * <p>Immutable.
 *
 * @param nodeIds the new replicas, the preferred leader first; their number must equal the current number of replicas
 */
public record ReplicaTarget(TopicPartition partition, List<Integer> nodeIds) {
    public ReplicaTarget {
        nodeIds = List.copyOf(nodeIds);
    }
}
