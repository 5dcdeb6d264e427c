package io.raftlog.client.internal.routing;

import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.protocol.v1.PartitionInfo;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The client's copy of the cluster metadata.
 *
 * <p>Immutable.
 *
 * @param metadataLeaderId the node id of the metadata leader; 0 if there is none
 * @param version the version of the metadata; 0 if unknown
 * @param awaited the peer addresses of founding nodes that have not joined yet; clients cannot call these addresses
 * @param members what the cluster says about each registered node
 */
public record CachedCluster(
        String clusterId,
        int metadataLeaderId,
        long version,
        Map<Integer, NodeAddress> nodes,
        Map<Integer, NodeAddress> awaited,
        Map<String, CachedTopic> topics,
        Map<UUID, CachedTopic> topicsById,
        Map<Integer, NodeInfo> members) {
    static final CachedCluster NOTHING = new CachedCluster("", 0, 0, Map.of(), Map.of(), Map.of(), Map.of(), Map.of());

    static CachedCluster of(
            String clusterId,
            int metadataLeaderId,
            long version,
            Map<Integer, NodeAddress> nodes,
            Map<Integer, NodeAddress> awaited,
            Collection<CachedTopic> topics,
            Map<Integer, NodeInfo> members) {
        Map<String, CachedTopic> byName = new HashMap<>();
        Map<UUID, CachedTopic> byId = new HashMap<>();
        for (CachedTopic topic : topics) {
            byName.put(topic.name(), topic);
            byId.put(topic.id(), topic);
        }
        return new CachedCluster(
                clusterId,
                metadataLeaderId,
                version,
                Map.copyOf(nodes),
                Map.copyOf(awaited),
                Map.copyOf(byName),
                Map.copyOf(byId),
                Map.copyOf(members));
    }

    public Optional<CachedTopic> topic(String name) {
        return Optional.ofNullable(topics.get(name));
    }

    /** Returns the default instance for an unknown node. */
    public NodeInfo member(int nodeId) {
        return members.getOrDefault(nodeId, NodeInfo.getDefaultInstance());
    }

    /** Returns whether this metadata is older than {@code known}. */
    boolean isBehind(CachedCluster known) {
        return version != 0 && version < known.version;
    }

    /** Returns this metadata merged with a newer response, which may cover only some topics. */
    CachedCluster updated(CachedCluster newer) {
        Map<String, CachedTopic> merged = new HashMap<>(topics);
        merged.putAll(newer.topics);
        return of(
                newer.clusterId,
                newer.metadataLeaderId,
                newer.version,
                newer.nodes,
                newer.awaited,
                merged.values(),
                newer.members);
    }

    /**
     * Returns this metadata with a changed topic. The version is raised, so that responses from before the change count
     * as stale.
     */
    CachedCluster with(CachedTopic topic, long changedVersion) {
        Map<String, CachedTopic> merged = new HashMap<>(topics);
        merged.put(topic.name(), topic);
        return of(
                clusterId,
                metadataLeaderId,
                Math.max(version, changedVersion),
                nodes,
                awaited,
                merged.values(),
                members);
    }

    CachedCluster without(String topic) {
        Map<String, CachedTopic> merged = new HashMap<>(topics);
        merged.remove(topic);
        return of(clusterId, metadataLeaderId, version, nodes, awaited, merged.values(), members);
    }

    /** The nodes that hold the partition, the preferred leader first; empty if unknown. */
    List<NodeAddress> replicas(PartitionId partition) {
        PartitionInfo info = partition(partition);
        return info == null
                ? List.of()
                : info.getReplicasList().stream()
                        .map(nodes::get)
                        .filter(Objects::nonNull)
                        .toList();
    }

    @Nullable
    PartitionInfo partition(PartitionId partition) {
        CachedTopic topic = topicsById.get(partition.topicId());
        return topic == null || partition.partition() >= topic.partitionCount()
                ? null
                : topic.partitions().get(partition.partition());
    }
}
