package io.raftlog.broker.cluster.repair;

import io.raftlog.model.PartitionId;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The latest reports of the nodes that have answered.
 *
 * <p>Immutable.
 *
 * @param sizes the bytes of the largest replica of each partition, because a smaller one may still be catching up
 */
record ClusterReport(Map<Integer, NodeReport> nodes, Map<PartitionId, Long> sizes) {
    static final ClusterReport EMPTY = of(Map.of());

    static ClusterReport of(Map<Integer, NodeReport> nodes) {
        Map<PartitionId, Long> sizes = new HashMap<>();
        nodes.values().forEach(node -> node.sizes().forEach((id, bytes) -> sizes.merge(id, bytes, Math::max)));
        // Map.copyOf probes linearly, which is slow for the consecutive hash codes of a topic's partitions.
        return new ClusterReport(Map.copyOf(nodes), Collections.unmodifiableMap(sizes));
    }

    boolean isReady(int nodeId) {
        NodeReport report = nodes.get(nodeId);
        return report != null && report.ready();
    }

    /** How long one node has not heard another; 0 if it hears that node, or has not answered. */
    long silenceMs(int listener, int nodeId) {
        NodeReport report = nodes.get(listener);
        return report == null ? 0 : report.silenceMs().getOrDefault(nodeId, 0L);
    }

    /** The bytes of the node's replicas; 0 if it has not answered. */
    long bytesOn(int nodeId) {
        NodeReport report = nodes.get(nodeId);
        return report == null
                ? 0
                : report.sizes().values().stream().mapToLong(Long::longValue).sum();
    }

    /** The bytes that each of these nodes may receive. A node that has not answered may receive none. */
    Map<Integer, Long> roomBytes(Set<Integer> nodeIds) {
        return nodeIds.stream().collect(Collectors.toUnmodifiableMap(Function.identity(), nodeId -> {
            NodeReport report = nodes.get(nodeId);
            return report == null ? 0L : report.roomBytes();
        }));
    }
}
