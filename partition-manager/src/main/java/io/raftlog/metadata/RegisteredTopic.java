package io.raftlog.metadata;

import io.raftlog.budget.UserShare;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import io.raftlog.record.BatchRules;
import io.raftlog.record.RecordBatch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A topic and the nodes of its partitions.
 *
 * <p>Immutable.
 *
 * @param replicationFactor the lowest one of its partitions, which a reassignment changes one by one
 * @param partitions by partition number
 * @param configs only the values set for this topic
 * @param owner the principal whose {@link UserShare} the replicas count for, or {@link UserShare#NO_OWNER}
 * @param defaults the {@linkplain MetadataImage#topicDefaults defaults of the cluster}, which all topics share
 */
public record RegisteredTopic(
        UUID id,
        String name,
        int replicationFactor,
        List<PartitionAssignment> partitions,
        SortedMap<String, String> configs,
        long createdAtMs,
        String owner,
        Map<String, String> defaults) {
    public RegisteredTopic {
        partitions = List.copyOf(partitions);
        configs = Collections.unmodifiableSortedMap(new TreeMap<>(configs));
        defaults = Map.copyOf(defaults);
    }

    public PartitionId partitionId(int partition) {
        return new PartitionId(id, partition);
    }

    public Stream<PartitionId> partitionIds() {
        return IntStream.range(0, partitions.size()).mapToObj(this::partitionId);
    }

    public boolean hasPartition(int partition) {
        return partition >= 0 && partition < partitions.size();
    }

    /** The nodes of each partition, the preferred leader first; partitions in the order of their numbers. */
    Map<PartitionId, List<Integer>> replicas() {
        Map<PartitionId, List<Integer>> nodes = new LinkedHashMap<>();
        for (int partition = 0; partition < partitions.size(); partition++) {
            nodes.put(partitionId(partition), partitions.get(partition).replicas());
        }
        return nodes;
    }

    /** The topic's configs including defaults: the cluster's, then {@code nodeDefaults}, then the built-in ones. */
    public SortedMap<String, String> effectiveConfigs(Map<String, String> nodeDefaults) {
        return TopicConfigs.effective(inherited(), replicationFactor, nodeDefaults);
    }

    /** The largest batch that the topic accepts, in bytes. */
    public int maxMessageBytes() {
        return Math.min(BatchConfigs.maxMessageBytes(inherited()), RecordBatch.MAX_BYTES);
    }

    /**
     * Returns the topic's validation rules for a batch that arrives now.
     *
     * @param earliestMs the lower bound of the current time
     * @param latestMs the upper bound of the current time
     */
    public BatchRules batchRules(long earliestMs, long latestMs) {
        Map<String, String> all = inherited();
        TimestampLimits limits = TopicConfigs.timestampLimits(all);
        return new BatchRules(
                maxMessageBytes(),
                BatchConfigs.maxDecompressedMessageBytes(all),
                isCompacted(),
                TopicConfigs.hasLogAppendTime(all),
                timestamp -> limits.check(name, timestamp, earliestMs, latestMs),
                BatchConfigs.compression(all));
    }

    /** Whether old segments are deleted by age or size. A mirror follows the log start offset of its source instead. */
    public boolean hasRetention() {
        return mirrorSource().isEmpty() && TopicConfigs.hasRetention(inherited());
    }

    /** The topic that this one mirrors, as {@code CLUSTER/TOPIC_ID}; empty if it takes the records of producers. */
    public String mirrorSource() {
        return configs.getOrDefault(TopicConfigs.MIRROR_SOURCE, "").trim();
    }

    /** The refusal for producers and their transactions; empty unless the topic is a mirror. */
    public Optional<Refusal> refusalOfProducers() {
        return mirrorSource().isEmpty()
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.TOPIC_MIRRORED,
                        "topic " + name + " is a mirror of " + mirrorSource() + ", and takes no other records",
                        "write to its source, or promote it:  "
                                + ShellCommand.of("mirror promote").with("--topic", name)));
    }

    /** Whether the topic is compacted by key, so that every record needs a key. */
    public boolean isCompacted() {
        return TopicConfigs.isCompacted(inherited());
    }

    /** Whether its {@code cleanup.policy} is {@code compact} without {@code delete}. */
    public boolean isOnlyCompacted() {
        return isCompacted() && !TopicConfigs.hasRetention(inherited());
    }

    /** The topic's own settings, and the cluster's defaults for the other keys. */
    public Map<String, String> inherited() {
        return TopicConfigs.inherit(configs, defaults);
    }

    RegisteredTopic withDefaults(Map<String, String> newDefaults) {
        return new RegisteredTopic(id, name, replicationFactor, partitions, configs, createdAtMs, owner, newDefaults);
    }

    RegisteredTopic withConfigs(SortedMap<String, String> newConfigs) {
        return new RegisteredTopic(id, name, replicationFactor, partitions, newConfigs, createdAtMs, owner, defaults);
    }

    /** @param changed the new replicas, by partition number */
    RegisteredTopic withReplicas(Map<Integer, PartitionAssignment> changed) {
        List<PartitionAssignment> all = new ArrayList<>(partitions);
        changed.forEach(all::set);
        return withPartitions(all, owner);
    }

    RegisteredTopic withMorePartitions(List<PartitionAssignment> added, String newOwner) {
        List<PartitionAssignment> all = new ArrayList<>(partitions);
        all.addAll(added);
        return withPartitions(all, newOwner);
    }

    private RegisteredTopic withPartitions(List<PartitionAssignment> all, String newOwner) {
        int lowest = all.stream()
                .mapToInt(PartitionAssignment::replicationFactor)
                .min()
                .orElseThrow();
        return new RegisteredTopic(id, name, lowest, all, configs, createdAtMs, newOwner, defaults);
    }
}
