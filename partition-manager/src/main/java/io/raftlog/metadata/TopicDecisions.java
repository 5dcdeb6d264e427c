package io.raftlog.metadata;

import io.raftlog.metadata.access.UserShare;
import io.raftlog.metadata.v1.AlterTopic;
import io.raftlog.metadata.v1.AlterTopicDefaults;
import io.raftlog.metadata.v1.AssignedNodes;
import io.raftlog.metadata.v1.CreateTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Applies the commands that create, alter and delete topics.
 *
 * <p>An instance handles a single command.
 */
final class TopicDecisions {
    /** A {@code min.insync.replicas} that three replicas guarantee is valid for one and for five too. */
    private static final int USUAL_REPLICATION_FACTOR = 3;

    private final MetadataDraft draft;

    TopicDecisions(MetadataDraft draft) {
        this.draft = draft;
    }

    Decision create(CreateTopic command) {
        UUID topicId = ByteStrings.uuid(command.getTopicId());
        if (draft.wasDeleted(topicId)) {
            return draft.refused(TopicRules.unknownTopicId(topicId));
        }
        if (draft.topic(topicId).isPresent()) {
            return draft.done(); // The command is a retry.
        }
        if (!PartitionId.toTopicId(topicId).equals(topicId)) {
            return draft.refused(Refusal.of(ErrorCode.INVALID_REQUEST, topicId + " cannot be a topic's id"));
        }
        Optional<Refusal> refusal = TopicRules.checkNewName(command.getName(), draft.before())
                .or(() -> checkNewPartitions(
                        command.getPartitions(), command.getReplicationFactor(), nodeIds(command.getAssignmentsList())))
                .or(() -> checkConfigs(command.getConfigsMap(), command.getReplicationFactor()));
        if (refusal.isPresent()) {
            return draft.refused(refusal.get());
        }
        var placement = new ReplicaPlacement(draft.before(), draft.activeNodes(), List.of(), command.getOwner(), false);
        placement.avoid(command.getSilentNodesList());
        List<PartitionAssignment> placed = placement.place(
                command.getPartitions(), command.getReplicationFactor(), nodeIds(command.getAssignmentsList()));
        Optional<Refusal> overCapacity = placement.refusal();
        if (overCapacity.isPresent()) {
            return draft.refused(overCapacity.get());
        }
        draft.create(new RegisteredTopic(
                topicId,
                command.getName(),
                command.getReplicationFactor(),
                placed,
                new TreeMap<>(command.getConfigsMap()),
                command.getCreatedAtMs(),
                command.getOwner(),
                draft.before().topicDefaults()));
        return draft.done();
    }

    Decision alter(AlterTopic command) {
        UUID topicId = ByteStrings.uuid(command.getTopicId());
        RegisteredTopic topic = draft.topic(topicId).orElse(null);
        if (topic == null) {
            return draft.refused(TopicRules.unknownTopicId(topicId));
        }
        var configs = new TreeMap<>(topic.configs());
        configs.putAll(command.getSetConfigsMap());
        command.getUnsetConfigsList().forEach(configs::remove);
        int partitions = command.getPartitions() == 0 ? topic.partitions().size() : command.getPartitions();
        Optional<Refusal> refusal = checkUnset(command)
                .or(() -> checkConfigs(configs, replicationFactor(topic)))
                .or(() -> checkMorePartitions(topic, partitions, command));
        if (refusal.isPresent()) {
            return draft.refused(refusal.get());
        }
        List<PartitionAssignment> added = List.of();
        String owner = UserShare.owner(topic.owner(), command.getOwner());
        if (partitions > topic.partitions().size()) {
            // A superuser may add partitions beyond the share of the topic's owner.
            String limited = command.getOwner().equals(UserShare.NO_OWNER) ? UserShare.NO_OWNER : owner;
            boolean adopts = !owner.equals(topic.owner());
            var placement =
                    new ReplicaPlacement(draft.before(), draft.activeNodes(), topic.partitions(), limited, adopts);
            placement.avoid(command.getSilentNodesList());
            added = placement.place(
                    partitions - topic.partitions().size(),
                    replicationFactor(topic),
                    nodeIds(command.getAssignmentsList()));
            Optional<Refusal> overCapacity = placement.refusal();
            if (overCapacity.isPresent()) {
                return draft.refused(overCapacity.get());
            }
        }
        if (!configs.equals(topic.configs())) {
            draft.configure(topic, configs);
        }
        if (!added.isEmpty()) {
            draft.addPartitions(topic.id(), added, owner);
        }
        return draft.done();
    }

    /** The defaults must be valid for a new topic, and together with the settings of each existing one. */
    Decision alterDefaults(AlterTopicDefaults command) {
        var defaults = new TreeMap<>(draft.before().topicDefaults());
        defaults.putAll(command.getSetConfigsMap());
        command.getUnsetConfigsList().forEach(defaults::remove);
        Optional<Refusal> refusal = TopicConfigs.check(defaults, USUAL_REPLICATION_FACTOR)
                .or(() -> draft.before().topics().values().stream()
                        .flatMap(topic -> conflict(topic, defaults).stream())
                        .findFirst());
        if (refusal.isPresent()) {
            return draft.refused(refusal.get());
        }
        if (!defaults.equals(draft.before().topicDefaults())) {
            draft.setTopicDefaults(defaults);
        }
        return draft.done();
    }

    private static Optional<Refusal> conflict(RegisteredTopic topic, Map<String, String> defaults) {
        return TopicConfigs.check(TopicConfigs.inherit(topic.configs(), defaults), topic.replicationFactor())
                .map(refusal -> new Refusal(
                        refusal.code(),
                        "in topic \"" + topic.name() + "\", " + refusal.message(),
                        "change that topic first: " + ShellCommand.of("topic describe", topic.name())));
    }

    private Optional<Refusal> checkConfigs(Map<String, String> configs, int replicationFactor) {
        return TopicConfigs.check(TopicConfigs.inherit(configs, draft.before().topicDefaults()), replicationFactor);
    }

    Decision delete(UUID topicId) {
        if (draft.wasDeleted(topicId)) {
            return draft.done();
        }
        RegisteredTopic topic = draft.topic(topicId).orElse(null);
        if (topic == null) {
            return draft.refused(TopicRules.unknownTopicId(topicId));
        }
        draft.delete(topic);
        // A leaving node may have held its last replicas in this topic.
        return new ReplicaMoves(draft).settled();
    }

    /** The topic's replication factor once the reassignments in progress are complete. */
    private int replicationFactor(RegisteredTopic topic) {
        return topic.partitionIds()
                .mapToInt(draft.before()::targetReplicationFactor)
                .min()
                .orElseThrow();
    }

    private Optional<Refusal> checkNewPartitions(int count, int replicationFactor, List<List<Integer>> assignments) {
        Set<Integer> nodes = draft.activeNodes();
        return TopicRules.checkNewPartitions(count)
                .or(() -> assignments.isEmpty()
                        ? Optional.empty()
                        : TopicRules.checkAssignments(assignments, count, replicationFactor, nodes))
                .or(() -> TopicRules.checkReplicationFactor(replicationFactor, nodes.size()));
    }

    private static Optional<Refusal> checkUnset(AlterTopic command) {
        return command.getUnsetConfigsList().stream()
                .sorted()
                .flatMap(key -> TopicConfigs.checkKey(key).stream())
                .findFirst();
    }

    private Optional<Refusal> checkMorePartitions(RegisteredTopic topic, int partitions, AlterTopic command) {
        int current = topic.partitions().size();
        if (partitions < current) {
            return Optional.of(new Refusal(
                    ErrorCode.INVALID_PARTITION_COUNT,
                    "topic \"" + topic.name() + "\" has " + current + " partitions; it cannot have fewer, "
                            + partitions,
                    "create another topic and copy the records"));
        }
        if (partitions > current && !command.getAcceptKeyOrderBreak()) {
            return Optional.of(new Refusal(
                    ErrorCode.KEY_ORDER_WOULD_BREAK,
                    "with " + partitions + " partitions instead of " + current + " most keys of \"" + topic.name()
                            + "\" go to another partition: records of one key, written before and after, are no"
                            + " longer read in order",
                    "if no application depends on it: "
                            + ShellCommand.of("topic alter", topic.name())
                                    .with("--partitions", partitions)
                                    .with("--accept-key-order-break")));
        }
        return partitions == current
                ? Optional.empty()
                : checkNewPartitions(
                        partitions - current, replicationFactor(topic), nodeIds(command.getAssignmentsList()));
    }

    private static List<List<Integer>> nodeIds(List<AssignedNodes> assignments) {
        return assignments.stream().map(AssignedNodes::getNodeIdsList).toList();
    }
}
