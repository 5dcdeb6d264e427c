package io.raftlog.metadata;

import io.raftlog.metadata.access.AccessImage;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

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
            Optional.empty(),
            Collections.emptySortedMap(),
            ClusterMembership.NONE,
            Topics.NONE,
            Set.of(),
            GroupConfigs.NONE,
            AccessImage.EMPTY,
            1);

    private final long version;
    private final int level;
    private final Optional<FoundingId> founding;
    private final SortedMap<Integer, RegisteredNode> nodes;
    private final ClusterMembership membership;
    private final Topics topics;
    private final Set<UUID> deletedTopics;
    private final GroupConfigs groupConfigs;
    private final AccessImage access;
    private final long nextProducerId;

    MetadataImage(
            long version,
            int level,
            Optional<FoundingId> founding,
            SortedMap<Integer, RegisteredNode> nodes,
            ClusterMembership membership,
            Topics topics,
            Set<UUID> deletedTopics,
            GroupConfigs groupConfigs,
            AccessImage access,
            long nextProducerId) {
        this.version = version;
        this.level = level;
        this.founding = founding;
        this.nodes = Collections.unmodifiableSortedMap(new TreeMap<>(nodes));
        this.membership = membership;
        this.topics = topics;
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

    /** The id of the cluster's founding; empty below level 3. */
    public Optional<FoundingId> founding() {
        return founding;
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
        return topics.byName();
    }

    /** The settings of every topic, existing or new, that does not set them itself (KIP-226). */
    public Map<String, String> topicDefaults() {
        return topics.defaults();
    }

    /** The topics with their indexes, from which a draft starts. */
    Topics indexedTopics() {
        return topics;
    }

    public Optional<RegisteredTopic> topic(String name) {
        return Optional.ofNullable(topics().get(name));
    }

    public Optional<RegisteredTopic> topic(UUID id) {
        return topics.find(id);
    }

    public boolean contains(PartitionId partition) {
        return !replicas(partition).isEmpty();
    }

    /** The nodes of a partition, the preferred leader first; empty if it does not exist. */
    public List<Integer> replicas(PartitionId partition) {
        return topics.replicas(partition);
    }

    /** The id that is registered or reserved for a Raft address. */
    public Optional<Integer> nodeIdAt(NodeAddress raftAddress) {
        return nodes().values().stream()
                .filter(node -> node.raftAddress().equals(raftAddress))
                .map(RegisteredNode::nodeId)
                .findFirst()
                .or(() -> membership().reserved().entrySet().stream()
                        .filter(entry -> entry.getValue().equals(raftAddress.toString()))
                        .map(Map.Entry::getKey)
                        .findFirst());
    }

    /** How many replicas a partition should have. The partition must exist. */
    public int replicationFactor(PartitionId id) {
        return topic(id.topicId())
                .orElseThrow()
                .partitions()
                .get(id.partition())
                .replicationFactor();
    }

    /** The {@link #replicationFactor} once the partition's reassignment, if any, is complete. */
    public int targetReplicationFactor(PartitionId id) {
        return membership()
                .reassignment(id)
                .filter(step ->
                        step.reason() == Reassignment.Reason.REQUESTED && step.phase() != Reassignment.Phase.REVERTING)
                .map(step -> step.target().size())
                .filter(size -> size != replicas(id).size())
                .orElseGet(() -> replicationFactor(id));
    }

    /** The number of replicas on a node, without those that it is still receiving. */
    public int replicasOn(int nodeId) {
        return topics.load(nodeId).replicas();
    }

    /** The number of partitions for which a node is the preferred leader. */
    public int leadersOn(int nodeId) {
        return topics.load(nodeId).leaders();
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
                && founding.equals(that.founding)
                && nodes.equals(that.nodes)
                && membership.equals(that.membership)
                && topics().equals(that.topics())
                && topicDefaults().equals(that.topicDefaults())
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
                + topics().values() + ", deleted " + deletedTopics + ", " + groupConfigs + ", " + access
                + ", next producer id "
                + nextProducerId;
    }
}
