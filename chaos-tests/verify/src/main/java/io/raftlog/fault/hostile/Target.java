package io.raftlog.fault.hostile;

import io.raftlog.model.NodeAddress;
import java.util.List;
import java.util.UUID;

/**
 * What any caller can find out about a node: its ports, its cluster, and a partition that it leads.
 *
 * <p>Immutable.
 *
 * @param nodes the ids of all nodes of the cluster
 */
public record Target(
        NodeAddress kafka,
        NodeAddress grpc,
        NodeAddress raft,
        NodeAddress http,
        String clusterId,
        int nodeId,
        List<Integer> nodes,
        String topic,
        UUID topicId,
        int partition) {
    List<NodeAddress> ports() {
        return List.of(kafka, grpc, raft, http);
    }
}
