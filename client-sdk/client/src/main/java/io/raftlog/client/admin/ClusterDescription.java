package io.raftlog.client.admin;

import io.raftlog.model.NodeAddress;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The nodes of a cluster with their status.
 *
 * <p>Immutable.
 *
 * @param metadataLeader the leader of the metadata group; empty if none is known, as during an election
 * @param nodes all nodes, ordered by id, including founding nodes that have not joined yet
 */
public record ClusterDescription(String clusterId, OptionalInt metadataLeader, List<Node> nodes) {
    public ClusterDescription {
        nodes = List.copyOf(nodes);
    }

    /**
     * Returns the node whose status says that it leads the metadata group; empty if there is none. A deposed leader may
     * not know of its successor yet, so the highest term decides (Raft §5.1).
     */
    public static OptionalInt metadataLeaderAmong(List<Node> nodes) {
        return nodes.stream()
                .flatMap(node -> node.status().stream())
                .filter(status -> status.metadataLeader().equals(OptionalInt.of(status.nodeId())))
                .max(Comparator.comparingLong(status -> status.metadataReplica()
                        .map(NodeStatus.MetadataReplica::term)
                        .orElse(0L)))
                .map(NodeStatus::metadataLeader)
                .orElse(OptionalInt.empty());
    }

    /**
     * One node.
     *
     * @param address the node's client address, or its peer address if it has not joined yet
     * @param status empty if the node did not respond in time, or if the caller may not describe the cluster
     * @param unreachable why there is no status; empty if there is one
     * @param rack the node's {@code node.rack}; empty if it has none, or has not joined yet
     * @param voter whether the node votes in the metadata group
     * @param maintenanceUntil the end of the node's maintenance; empty if it is not in maintenance
     */
    public record Node(
            int nodeId,
            NodeAddress address,
            Optional<NodeStatus> status,
            String unreachable,
            String rack,
            boolean voter,
            Optional<Instant> maintenanceUntil) {
        public boolean reachable() {
            return status.isPresent();
        }
    }
}
