package io.raftlog.metadata;

import io.raftlog.metadata.access.AccessImage;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.Refusal;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A mutable copy of the metadata that is used while a command is decided, so that later rules see the effect of earlier
 * rules. The image that the draft starts from does not change.
 *
 * <p>Each mutating method increments the version, even if it has no effect. Do not optimize that away: old and new
 * releases must compute the same version.
 *
 * <p>An instance is used for a single command.
 */
final class MetadataDraft {
    /** The number of deleted topics whose ids are kept. All replicas must use the same number. */
    static final int MAX_DELETED_TOPICS = 16_384;

    private final MetadataImage before;
    private final NavigableMap<Integer, RegisteredNode> nodes;
    private final SortedMap<String, RegisteredTopic> topics;
    /**
     * The ids of deleted topics. The set may be large, so it is immutable and is copied only when a topic is deleted.
     */
    private Set<UUID> deletedTopics;
    /** The replicas of all topics, computed lazily because most commands do not need them. */
    private @Nullable Map<PartitionId, List<Integer>> replicas;

    private ClusterMembership membership;
    private GroupConfigs groupConfigs;
    private AccessImage access;
    private int level;
    private long nextProducerId;
    private long version;

    MetadataDraft(MetadataImage before) {
        this.before = before;
        nodes = new TreeMap<>(before.nodes());
        topics = new TreeMap<>(before.topics());
        deletedTopics = before.deletedTopics();
        membership = before.membership();
        groupConfigs = before.groupConfigs();
        access = before.access();
        level = before.level();
        nextProducerId = before.nextProducerId();
        version = before.version();
    }

    /** The metadata before the command. */
    MetadataImage before() {
        return before;
    }

    NavigableMap<Integer, RegisteredNode> nodes() {
        return Collections.unmodifiableNavigableMap(nodes);
    }

    /** The topics, in the order of their names. */
    Collection<RegisteredTopic> topics() {
        return Collections.unmodifiableCollection(topics.values());
    }

    Optional<RegisteredTopic> topic(UUID id) {
        return before.topic(id).map(topic -> topics.get(topic.name()));
    }

    /** Whether a topic with this id was deleted. */
    boolean wasDeleted(UUID id) {
        return deletedTopics.contains(id);
    }

    ClusterMembership membership() {
        return membership;
    }

    /** The replica nodes of each partition, with the topics in the order of their names. */
    Map<PartitionId, List<Integer>> replicas() {
        Map<PartitionId, List<Integer>> all = replicas;
        if (all == null) {
            all = new LinkedHashMap<>();
            for (RegisteredTopic topic : topics.values()) {
                all.putAll(topic.replicas());
            }
            replicas = all;
        }
        return Collections.unmodifiableMap(all);
    }

    boolean holds(PartitionId partition, int nodeId) {
        return replicas().getOrDefault(partition, List.of()).contains(nodeId);
    }

    /** Nodes that may be given replicas. */
    NavigableSet<Integer> activeNodes() {
        NavigableSet<Integer> active = new TreeSet<>(nodes.keySet());
        active.removeIf(nodeId -> membership.state(nodeId) != NodeState.ACTIVE
                || membership.lostMetadata().containsKey(nodeId));
        return active;
    }

    void register(RegisteredNode node) {
        nodes.put(node.nodeId(), node);
        version++;
    }

    /** Registers the node with a new data directory. The replicas in its old directory are lost. */
    void replaceDirectory(RegisteredNode node) {
        nodes.put(node.nodeId(), node);
        change(it -> it.forgetReplicas(node.nodeId()));
    }

    /** @param directoryId the id of the node's data directory, which can no longer be used */
    void remove(int nodeId, UUID directoryId) {
        nodes.remove(nodeId);
        change(it -> it.remove(nodeId, directoryId));
    }

    void create(RegisteredTopic topic) {
        put(topic);
        change(it -> it.addBlank(topic, 0));
    }

    /** @param configs all settings of the topic */
    void configure(RegisteredTopic topic, SortedMap<String, String> configs) {
        put(topic.withConfigs(configs));
        version++;
    }

    void configure(GroupConfigs all) {
        groupConfigs = all;
        version++;
    }

    void changeAccess(AccessImage changed) {
        access = changed;
        version++;
    }

    void addPartitions(UUID topicId, List<PartitionAssignment> added) {
        RegisteredTopic topic = topic(topicId).orElseThrow();
        RegisteredTopic larger = topic.withMorePartitions(added);
        put(larger);
        change(it -> it.addBlank(larger, topic.partitions().size()));
    }

    /** Deletes a topic and remembers its id. Beyond {@link #MAX_DELETED_TOPICS}, the oldest id is evicted. */
    void delete(RegisteredTopic topic) {
        topics.remove(topic.name());
        Set<UUID> latest = new LinkedHashSet<>(deletedTopics);
        latest.add(topic.id());
        if (latest.size() > MAX_DELETED_TOPICS) {
            latest.remove(latest.iterator().next());
        }
        deletedTopics = latest;
        replicas = null;
        change(it -> it.forgetTopic(topic.id()));
    }

    void setReplicas(PartitionId partition, List<Integer> nodeIds) {
        RegisteredTopic topic = topic(partition.topicId()).orElseThrow();
        put(topic.withReplicas(partition.partition(), new PartitionAssignment(nodeIds)));
        change(it -> it.keepReplicas(partition, nodeIds));
    }

    /** Returns the first of the allocated ids. */
    long allocateProducerIds(int count) {
        long first = nextProducerId;
        nextProducerId += count;
        version++;
        return first;
    }

    /**
     * Advances the next producer id and the metadata version by a large gap. Entries of the metadata group that were
     * lost with its majority may have used the values in that gap.
     */
    void skipLostEntries() {
        nextProducerId = RecoveryRules.firstProducerIdSinceRecovery(before) + RecoveryRules.GAP;
        version += RecoveryRules.GAP;
    }

    void raiseLevel(int to) {
        level = to;
        version++;
    }

    void change(Consumer<ClusterMembership.Editor> edit) {
        membership = membership.with(edit);
        version++;
    }

    /** Returns a decision that applies the draft's changes. */
    Decision done() {
        return replied(new MetadataReply.Done(version));
    }

    /** Returns a decision that applies the draft's changes, with the given reply. */
    Decision replied(MetadataReply reply) {
        MetadataImage next = version == before.version()
                ? before
                : new MetadataImage(
                        version, level, nodes, membership, topics, deletedTopics, groupConfigs, access, nextProducerId);
        return new Decision(next, reply);
    }

    /** Returns a decision that refuses the command and discards the draft's changes. */
    Decision refused(Refusal refusal) {
        return new Decision(before, new MetadataReply.Refused(refusal));
    }

    private void put(RegisteredTopic topic) {
        topics.put(topic.name(), topic);
        if (replicas != null) {
            replicas.putAll(topic.replicas());
        }
    }
}
