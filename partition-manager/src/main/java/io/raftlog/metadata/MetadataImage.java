package io.raftlog.metadata;

import io.raftlog.metadata.access.AccessImage;
import io.raftlog.model.PartitionId;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The metadata at one version, as this node knows it.
 *
 * <p>Immutable.
 */
public final class MetadataImage {
    /** The initial state. */
    public static final MetadataImage EMPTY = new MetadataImage(
            0,
            1,
            Collections.emptySortedMap(),
            ClusterMembership.NONE,
            Collections.emptySortedMap(),
            Set.of(),
            GroupConfigs.NONE,
            AccessImage.EMPTY,
            1);

    private final long version;
    private final int level;
    private final SortedMap<Integer, RegisteredNode> nodes;
    private final ClusterMembership membership;
    private final SortedMap<String, RegisteredTopic> topics;
    private final Map<UUID, RegisteredTopic> topicsById;
    private final Set<UUID> deletedTopics;
    private final GroupConfigs groupConfigs;
    private final AccessImage access;
    private final long nextProducerId;

    MetadataImage(
            long version,
            int level,
            SortedMap<Integer, RegisteredNode> nodes,
            ClusterMembership membership,
            SortedMap<String, RegisteredTopic> topics,
            Set<UUID> deletedTopics,
            GroupConfigs groupConfigs,
            AccessImage access,
            long nextProducerId) {
        this.version = version;
        this.level = level;
        this.nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
        this.membership = membership;
        this.topics = Collections.unmodifiableSortedMap(new TreeMap<>(topics));
        this.topicsById = topics.values().stream()
                .collect(Collectors.toUnmodifiableMap(RegisteredTopic::id, Function.identity()));
        // Consecutive images share this set, so the caller must not change it.
        this.deletedTopics = Collections.unmodifiableSet(deletedTopics);
        this.groupConfigs = groupConfigs;
        this.access = access;
        this.nextProducerId = nextProducerId;
    }

    /** The number of changes so far. Of two images of a cluster, the one with the higher version is newer. */
    public long version() {
        return version;
    }

    /**
     * The cluster level, at least 1. It selects the formats that nodes write, see {@link
     * io.raftlog.format.Format}.
     */
    public int level() {
        return level;
    }

    /** The registered nodes, by id. */
    public SortedMap<Integer, RegisteredNode> nodes() {
        return nodes;
    }

    public Optional<RegisteredNode> node(int nodeId) {
        return Optional.ofNullable(nodes.get(nodeId));
    }

    /** The rack of a node; empty if the node has none, or is not registered. */
    public String rackOf(int nodeId) {
        return node(nodeId).map(RegisteredNode::rack).orElse("");
    }

    /** Nodes and replicas that are being added or removed. */
    public ClusterMembership membership() {
        return membership;
    }

    /** The topics, by name. */
    public SortedMap<String, RegisteredTopic> topics() {
        return topics;
    }

    public Optional<RegisteredTopic> topic(String name) {
        return Optional.ofNullable(topics.get(name));
    }

    public Optional<RegisteredTopic> topic(UUID id) {
        return Optional.ofNullable(topicsById.get(id));
    }

    public boolean contains(PartitionId partition) {
        RegisteredTopic topic = topicsById.get(partition.topicId());
        return topic != null && topic.hasPartition(partition.partition());
    }

    /** The id of a partition; empty if it does not exist. */
    public Optional<PartitionId> partition(String topic, int partition) {
        return topic(topic).filter(known -> known.hasPartition(partition)).map(known -> known.partitionId(partition));
    }

    /** Formats the partition as {@code topic/number}. Uses the topic's id if the topic's name is unknown. */
    public String nameOf(PartitionId partition) {
        return topic(partition.topicId())
                .map(topic -> topic.name() + "/" + partition.partition())
                .orElseGet(partition::toString);
    }

    /**
     * The ids of the most recently deleted topics, in the order of their deletion. Nodes delete a topic's replicas only
     * if its id is listed here, not merely because the topic is unknown.
     */
    public Set<UUID> deletedTopics() {
        return deletedTopics;
    }

    public GroupConfigs groupConfigs() {
        return groupConfigs;
    }

    /** Users, ACLs, quotas and the security mode. */
    public AccessImage access() {
        return access;
    }

    /** The first producer id that is not allocated yet. */
    public long nextProducerId() {
        return nextProducerId;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof MetadataImage that
                && version == that.version
                && level == that.level
                && nodes.equals(that.nodes)
                && membership.equals(that.membership)
                && topics.equals(that.topics)
                && deletedTopics.equals(that.deletedTopics)
                && groupConfigs.equals(that.groupConfigs)
                && access.equals(that.access)
                && nextProducerId == that.nextProducerId;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(version);
    }

    @Override
    public String toString() {
        return "version " + version + ", level " + level + ": nodes " + nodes.values() + ", " + membership + ", topics "
                + topics.values() + ", deleted " + deletedTopics + ", " + groupConfigs + ", " + access
                + ", next producer id "
                + nextProducerId;
    }
}
