package io.raftlog.metadata;

import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decides commands that create, alter and delete topics.
 *
 * <p>Confined to one decision.
 */
final class TopicDecisions {
    private final MetadataDraft draft;

    TopicDecisions(MetadataDraft draft) {
        this.draft = draft;
    }

    Decision create(MetadataCommand.CreateTopic command) {
        if (draft.wasDeleted(command.topicId())) {
            return draft.refused(TopicRules.unknownTopicId(command.topicId()));
        }
        if (draft.topic(command.topicId()).isPresent()) {
            return draft.done(); // A repetition of the same request, after its answer was lost.
        }
        if (!PartitionId.toTopicId(command.topicId()).equals(command.topicId())) {
            return draft.refused(Refusal.of(ErrorCode.INVALID_REQUEST, command.topicId() + " cannot be a topic's id"));
        }
        Optional<Refusal> refusal = TopicRules.checkNewName(command.name(), draft.before())
                .or(() -> checkNewPartitions(command.partitions(), command.replicationFactor(), command.assignments()))
                .or(() -> TopicConfigs.check(command.configs(), command.replicationFactor()));
        if (refusal.isPresent()) {
            return draft.refused(refusal.get());
        }
        ReplicaPlacement placement = placement();
        List<PartitionAssignment> placed =
                placement.place(command.partitions(), command.replicationFactor(), command.assignments());
        Optional<Refusal> full = placement.refusal();
        if (full.isPresent()) {
            return draft.refused(full.get());
        }
        draft.create(new RegisteredTopic(
                command.topicId(),
                command.name(),
                command.replicationFactor(),
                placed,
                new TreeMap<>(command.configs()),
                command.createdAtMs()));
        return draft.done();
    }

    Decision alter(MetadataCommand.AlterTopic command) {
        RegisteredTopic topic = draft.topic(command.topicId()).orElse(null);
        if (topic == null) {
            return draft.refused(TopicRules.unknownTopicId(command.topicId()));
        }
        SortedMap<String, String> configs = new TreeMap<>(topic.configs());
        configs.putAll(command.setConfigs());
        configs.keySet().removeAll(command.unsetConfigs());
        int partitions = command.partitions() == 0 ? topic.partitions().size() : command.partitions();
        Optional<Refusal> refusal = checkUnset(command)
                .or(() -> TopicConfigs.check(configs, topic.replicationFactor()))
                .or(() -> checkMorePartitions(topic, partitions, command));
        if (refusal.isPresent()) {
            return draft.refused(refusal.get());
        }
        ReplicaPlacement placement = placement();
        List<PartitionAssignment> added = placement.place(
                partitions - topic.partitions().size(), topic.replicationFactor(), command.assignments());
        Optional<Refusal> full = added.isEmpty() ? Optional.empty() : placement.refusal();
        if (full.isPresent()) {
            return draft.refused(full.get());
        }
        if (!configs.equals(topic.configs())) {
            draft.configure(topic, configs);
        }
        if (!added.isEmpty()) {
            draft.addPartitions(topic.id(), added);
        }
        return draft.done();
    }

    Decision delete(MetadataCommand.DeleteTopic command) {
        if (draft.wasDeleted(command.topicId())) {
            return draft.done();
        }
        RegisteredTopic topic = draft.topic(command.topicId()).orElse(null);
        if (topic == null) {
            return draft.refused(TopicRules.unknownTopicId(command.topicId()));
        }
        draft.delete(topic);
        // Reassignments that waited for those of this topic can start.
        return new ReplicaMoves(draft).settled();
    }

    private Optional<Refusal> checkNewPartitions(int count, int replicationFactor, List<List<Integer>> assignments) {
        Set<Integer> nodes = draft.activeNodes();
        return TopicRules.checkNewPartitions(count)
                .or(() -> assignments.isEmpty()
                        ? Optional.empty()
                        : TopicRules.checkAssignments(assignments, count, replicationFactor, nodes))
                .or(() -> TopicRules.checkReplicationFactor(replicationFactor, nodes.size()));
    }

    private static Optional<Refusal> checkUnset(MetadataCommand.AlterTopic command) {
        return command.unsetConfigs().stream()
                .sorted()
                .flatMap(key -> TopicConfigs.checkKey(key).stream())
                .findFirst();
    }

    private Optional<Refusal> checkMorePartitions(
            RegisteredTopic topic, int partitions, MetadataCommand.AlterTopic command) {
        int now = topic.partitions().size();
        if (partitions < now) {
            return Optional.of(new Refusal(
                    ErrorCode.INVALID_PARTITION_COUNT,
                    "topic \"" + topic.name() + "\" has " + now + " partitions; it cannot have fewer, " + partitions,
                    "create another topic and copy the records"));
        }
        if (partitions > now && !command.acceptKeyOrderBreak()) {
            return Optional.of(new Refusal(
                    ErrorCode.KEY_ORDER_WOULD_BREAK,
                    "with " + partitions + " partitions instead of " + now + " most keys of \"" + topic.name()
                            + "\" go to another partition: records of one key, written before and after, are no"
                            + " longer read in order",
                    "if no application depends on it: raftlog topic alter " + topic.name() + " --partitions "
                            + partitions + " --accept-key-order-break"));
        }
        return partitions == now
                ? Optional.empty()
                : checkNewPartitions(partitions - now, topic.replicationFactor(), command.assignments());
    }

    private ReplicaPlacement placement() {
        Set<Integer> active = draft.activeNodes();
        return new ReplicaPlacement(
                draft.nodes().values().stream()
                        .filter(node -> active.contains(node.nodeId()))
                        .toList(),
                draft.topics());
    }
}
