package io.raftlog.metadata;

import io.raftlog.budget.UserShare;
import io.raftlog.metadata.v1.AlterTopic;
import io.raftlog.metadata.v1.AlterTopicDefaults;
import io.raftlog.metadata.v1.AssignedNodes;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.CreateTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Applies the commands that create, alter and delete topics. The rules in this class are the same in all versions, and
 * those that may change are in the {@link TopicPolicy}.
 *
 * <p>An instance handles a single command.
 */
final class TopicDecisions {
    /** A {@code min.insync.replicas} that three replicas guarantee is valid for one and for five too. */
    private static final int USUAL_REPLICATION_FACTOR = 3;

    private final MetadataDraft draft;
    private final TopicPolicy policy;

    TopicDecisions(MetadataDraft draft, TopicPolicy policy) {
        this.draft = draft;
        this.policy = policy;
    }

    /** Applies a committed command that creates or alters a topic, or alters the defaults. */
    static Decision apply(MetadataDraft draft, Command command) {
        if (draft.before().level() == 1 || !command.hasValidated()) {
            return new TopicDecisions(draft, Level1Policy.INSTANCE).decide(command);
        }
        return command.getValidated() == fingerprint(command, draft.before())
                ? new TopicDecisions(draft, TopicPolicy.DECIDED).decide(command)
                : draft.refused(new Refusal(
                        ErrorCode.CHANGE_IN_PROGRESS, "other requests keep changing the same settings", "try again"));
    }

    /**
     * Hashes all that the validation of a command's settings reads from the metadata. Two changes that are each valid may
     * conflict, such as a minimum and a maximum, so the later one must be validated again.
     */
    static int fingerprint(Command command, MetadataImage image) {
        SortedSet<String> inputs = new TreeSet<>();
        inputs.add(new TreeMap<>(image.topicDefaults()).toString());
        if (command.hasAlterTopic()) {
            image.topic(ByteStrings.uuid(command.getAlterTopic().getTopicId()))
                    .ifPresent(topic -> inputs.add(replicationFactor(topic, image) + " " + topic.configs()));
        } else if (command.hasAlterTopicDefaults()) {
            image.topics().values().forEach(topic -> inputs.add(topic.replicationFactor() + " " + topic.configs()));
        }
        var crc = new CRC32C();
        inputs.forEach(input -> crc.update(input.getBytes(StandardCharsets.UTF_8)));
        return (int) crc.getValue();
    }

    /** @param command creates or alters a topic, or alters the defaults */
    Decision decide(Command command) {
        if (command.hasCreateTopic()) {
            return create(command.getCreateTopic());
        }
        return command.hasAlterTopic()
                ? alter(command.getAlterTopic())
                : alterDefaults(command.getAlterTopicDefaults());
    }

    private Decision create(CreateTopic command) {
        UUID topicId = ByteStrings.uuid(command.getTopicId());
        if (draft.wasDeleted(topicId)) {
            return draft.refused(TopicRules.unknownTopicId(topicId));
        }
        if (draft.topic(topicId).isPresent()) {
            return draft.done(); // The command is a retry.
        }
        if (!PartitionId.isTopicId(topicId)) {
            return draft.refused(Refusal.of(ErrorCode.INVALID_REQUEST, topicId + " cannot be a topic's id"));
        }
        Optional<Refusal> refusal = TopicRules.checkNewName(command.getName(), draft.before())
                .or(() -> checkNewPartitions(
                        command.getPartitions(), command.getReplicationFactor(), nodeIds(command.getAssignmentsList())))
                .or(() -> checkConfigs(
                        Map.of(),
                        command.getConfigsMap(),
                        draft.before().topicDefaults(),
                        command.getReplicationFactor()));
        if (refusal.isPresent()) {
            return draft.refused(refusal.get());
        }
        var partitions = new NewPartitions(
                draft.before(),
                command.getPartitions(),
                command.getReplicationFactor(),
                draft.activeNodes(),
                command.getSilentNodesList(),
                List.of(),
                command.getOwner(),
                false);
        return assign(
                partitions,
                command.getAssignmentsList(),
                placed -> draft.create(new RegisteredTopic(
                        topicId,
                        command.getName(),
                        command.getReplicationFactor(),
                        placed,
                        new TreeMap<>(command.getConfigsMap()),
                        command.getCreatedAtMs(),
                        command.getOwner(),
                        draft.before().topicDefaults())));
    }

    private Decision alter(AlterTopic command) {
        UUID topicId = ByteStrings.uuid(command.getTopicId());
        RegisteredTopic topic = draft.topic(topicId).orElse(null);
        if (topic == null) {
            return draft.refused(TopicRules.unknownTopicId(topicId));
        }
        var configs = new TreeMap<>(topic.configs());
        configs.putAll(command.getSetConfigsMap());
        command.getUnsetConfigsList().forEach(configs::remove);
        int count = command.getPartitions() == 0 ? topic.partitions().size() : command.getPartitions();
        int replicationFactor = replicationFactor(topic, draft.before());
        Optional<Refusal> refusal = checkUnset(command)
                .or(() ->
                        checkConfigs(topic.inherited(), configs, draft.before().topicDefaults(), replicationFactor))
                .or(() -> checkMorePartitions(topic, count, command));
        if (refusal.isPresent()) {
            return draft.refused(refusal.get());
        }
        if (!configs.equals(topic.configs())) {
            draft.configure(topic, configs);
        }
        if (count == topic.partitions().size()) {
            return draft.done();
        }
        String owner = UserShare.owner(topic.owner(), command.getOwner());
        var partitions = new NewPartitions(
                draft.before(),
                count - topic.partitions().size(),
                replicationFactor,
                draft.activeNodes(),
                command.getSilentNodesList(),
                topic.partitions(),
                // A superuser may add partitions beyond the share of the topic's owner.
                command.getOwner().equals(UserShare.NO_OWNER) ? UserShare.NO_OWNER : owner,
                !owner.equals(topic.owner()));
        return assign(partitions, command.getAssignmentsList(), added -> draft.addPartitions(topicId, added, owner));
    }

    /** Adds partitions on the given nodes, or else on those that the policy chooses, if the nodes have room. */
    private Decision assign(
            NewPartitions partitions, List<AssignedNodes> given, Consumer<List<PartitionAssignment>> add) {
        List<List<Integer>> assignments = given.isEmpty() ? policy.place(partitions) : nodeIds(given);
        Optional<Refusal> refusal = TopicRules.checkAssignments(
                        assignments, partitions.count(), partitions.replicationFactor(), partitions.active())
                .or(() -> partitions.checkLimits(assignments));
        if (refusal.isPresent()) {
            return draft.refused(refusal.get());
        }
        add.accept(assignments.stream()
                .map(nodeIds -> new PartitionAssignment(nodeIds, nodeIds.size()))
                .toList());
        return draft.done();
    }

    /** The defaults must be valid for a new topic, and together with the settings of each existing one. */
    private Decision alterDefaults(AlterTopicDefaults command) {
        var defaults = new TreeMap<>(draft.before().topicDefaults());
        defaults.putAll(command.getSetConfigsMap());
        command.getUnsetConfigsList().forEach(defaults::remove);
        Optional<Refusal> refusal = policy.checkConfigs(defaults, USUAL_REPLICATION_FACTOR)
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

    private Optional<Refusal> conflict(RegisteredTopic topic, Map<String, String> defaults) {
        return checkConfigs(topic.inherited(), topic.configs(), defaults, topic.replicationFactor())
                .map(refusal -> new Refusal(
                        refusal.code(),
                        "in topic \"" + topic.name() + "\", " + refusal.message(),
                        "change that topic first: " + ShellCommand.of("topic describe", topic.name())));
    }

    private Optional<Refusal> checkConfigs(
            Map<String, String> before, Map<String, String> own, Map<String, String> defaults, int replicationFactor) {
        Map<String, String> after = TopicConfigs.inherit(own, defaults);
        return policy.checkConfigs(after, replicationFactor).or(() -> policy.checkChange(before, own, after));
    }

    static Decision delete(MetadataDraft draft, UUID topicId, List<Integer> silentNodes) {
        if (draft.wasDeleted(topicId)) {
            return draft.done();
        }
        RegisteredTopic topic = draft.topic(topicId).orElse(null);
        if (topic == null) {
            return draft.refused(TopicRules.unknownTopicId(topicId));
        }
        draft.delete(topic, silentNodes);
        // A leaving node may have held its last replicas in this topic.
        return new ReplicaMoves(draft).settled();
    }

    /** The topic's replication factor once the reassignments in progress are complete. */
    private static int replicationFactor(RegisteredTopic topic, MetadataImage image) {
        return topic.partitionIds()
                .mapToInt(image::targetReplicationFactor)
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

    private Optional<Refusal> checkUnset(AlterTopic command) {
        return command.getUnsetConfigsList().stream()
                .sorted()
                .flatMap(key -> policy.checkKey(key).stream())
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
                        partitions - current,
                        replicationFactor(topic, draft.before()),
                        nodeIds(command.getAssignmentsList()));
    }

    private static List<List<Integer>> nodeIds(List<AssignedNodes> assignments) {
        return assignments.stream().map(AssignedNodes::getNodeIdsList).toList();
    }
}
