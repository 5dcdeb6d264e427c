package io.raftlog.metadata;

import io.raftlog.metadata.access.AccessImage;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.Refusal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;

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
    /** The topics without {@link #changedReplicas}. */
    private Topics topics;
    /**
     * The ids of deleted topics. The set may be large, so it is immutable and is copied only when a topic is deleted.
     */
    private Set<UUID> deletedTopics;
    /** New replicas by topic and partition. They are collected, so that a topic is copied once for all of them. */
    private final Map<UUID, Map<Integer, PartitionAssignment>> changedReplicas = new HashMap<>();

    private ClusterMembership membership;
    private GroupConfigs groupConfigs;
    private AccessImage access;
    private int level;
    private Optional<FoundingId> founding;
    private long nextProducerId;
    private long version;

    MetadataDraft(MetadataImage before) {
        this.before = before;
        nodes = new TreeMap<>(before.nodes());
        topics = before.indexedTopics();
        deletedTopics = before.deletedTopics();
        membership = before.membership();
        groupConfigs = before.groupConfigs();
        access = before.access();
        level = before.level();
        founding = before.founding();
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

    Optional<RegisteredTopic> topic(UUID id) {
        return topics().find(id);
    }

    /** Whether a topic with this id was deleted. */
    boolean wasDeleted(UUID id) {
        return deletedTopics.contains(id);
    }

    ClusterMembership membership() {
        return membership;
    }

    /** The nodes of a partition; empty if it does not exist. */
    List<Integer> replicas(PartitionId partition) {
        PartitionAssignment changed =
                changedReplicas.getOrDefault(partition.topicId(), Map.of()).get(partition.partition());
        return changed == null ? topics.replicas(partition) : changed.replicas();
    }

    boolean holds(PartitionId partition, int nodeId) {
        return replicas(partition).contains(nodeId);
    }

    int replicasOn(int nodeId) {
        return topics().load(nodeId).replicas();
    }

    /** The partitions with a replica on the node. This visits all partitions, so it is only for a lost disk or node. */
    List<PartitionId> partitionsOn(Integer nodeId) {
        List<PartitionId> held = new ArrayList<>();
        for (RegisteredTopic topic : topics().byName().values()) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                if (topic.partitions().get(number).replicas().contains(nodeId)) {
                    held.add(topic.partitionId(number));
                }
            }
        }
        return held;
    }

    /** Whether the node may be given replicas. */
    boolean isActive(int nodeId) {
        return nodes.containsKey(nodeId)
                && membership.state(nodeId) == NodeState.ACTIVE
                && !membership.lostMetadata().containsKey(nodeId);
    }

    NavigableSet<Integer> activeNodes() {
        NavigableSet<Integer> active = new TreeSet<>(nodes.keySet());
        active.removeIf(nodeId -> !isActive(nodeId));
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

    void setTopicDefaults(Map<String, String> defaults) {
        topics = topics().withDefaults(defaults);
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

    void addPartitions(UUID topicId, List<PartitionAssignment> added, String owner) {
        RegisteredTopic topic = topic(topicId).orElseThrow();
        RegisteredTopic larger = topic.withMorePartitions(added, owner);
        put(larger);
        change(it -> it.addBlank(larger, topic.partitions().size()));
    }

    /**
     * Deletes a topic and remembers its id. Beyond {@link #MAX_DELETED_TOPICS}, the oldest id is evicted for which no node waits. The replicas of
     * silent nodes count as departed until these report their deletion.
     */
    void delete(RegisteredTopic topic, List<Integer> silentNodes) {
        ClusterMembership membership = membership();
        topics = topics().without(topic);
        SequencedSet<UUID> latest = new LinkedHashSet<>(deletedTopics);
        latest.add(topic.id());
        if (latest.size() > MAX_DELETED_TOPICS) {
            Set<UUID> awaited = membership.departed().keySet().stream()
                    .map(PartitionId::topicId)
                    .collect(Collectors.toSet());
            // These become the newest, so that a node has time for its retired copies after its report.
            latest.stream().takeWhile(awaited::contains).toList().forEach(latest::addLast);
            latest.removeFirst();
        }
        deletedTopics = latest;
        change(it -> it.forgetTopic(topic.id()));
        silentNodes.forEach(nodeId -> topic.partitionIds()
                .filter(partition -> mayHold(nodeId, partition, topic, membership))
                .forEach(partition -> change(it -> it.leave(partition, nodeId))));
    }

    private static boolean mayHold(
            int nodeId, PartitionId partition, RegisteredTopic topic, ClusterMembership membership) {
        return topic.partitions().get(partition.partition()).replicas().contains(nodeId)
                || membership.hasLeft(partition, nodeId)
                || membership
                        .reassignment(partition)
                        .filter(step -> step.involves(nodeId))
                        .isPresent();
    }

    void setReplicas(PartitionId partition, List<Integer> nodeIds) {
        PartitionAssignment changed =
                changedReplicas.getOrDefault(partition.topicId(), Map.of()).get(partition.partition());
        setReplicas(
                partition,
                nodeIds,
                changed == null ? before.replicationFactor(partition) : changed.replicationFactor());
    }

    void setReplicas(PartitionId partition, List<Integer> nodeIds, int replicationFactor) {
        changedReplicas
                .computeIfAbsent(partition.topicId(), id -> new HashMap<>())
                .put(partition.partition(), new PartitionAssignment(nodeIds, replicationFactor));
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

    void raiseLevel(int to, Optional<FoundingId> offered) {
        level = to;
        founding = founding.or(() -> offered);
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
                        version,
                        level,
                        founding,
                        nodes,
                        membership,
                        topics(),
                        deletedTopics,
                        groupConfigs,
                        access,
                        nextProducerId);
        return new Decision(next, reply);
    }

    /** Returns a decision that refuses the command and discards the draft's changes. */
    Decision refused(Refusal refusal) {
        return new Decision(before, new MetadataReply.Refused(refusal));
    }

    private void put(RegisteredTopic topic) {
        topics = topics().with(topic);
    }

    private Topics topics() {
        changedReplicas.forEach((id, changed) ->
                topics = topics.with(topics.find(id).orElseThrow().withReplicas(changed)));
        changedReplicas.clear();
        return topics;
    }
}
