package io.raftlog.metadata;

import io.raftlog.metadata.v1.AssignedNodes;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * A change of topics as its proposer decides it, with the {@link TopicPolicy} of this version. The command carries the
 * result, so replicas of other versions need not know the policy. A new setting, limit or placement rule therefore
 * belongs here, or in what this class calls.
 *
 * <p>Immutable.
 *
 * @param command what to propose, unless there is a refusal
 * @param next the metadata after the command, if no other command comes first; the same object as before if the command
 *     is refused or changes nothing
 */
public record TopicProposal(Command command, MetadataImage next, Optional<Refusal> refusal) {

    /**
     * Validates a request against the image, and places its new partitions. The metadata group refuses the command if
     * the settings have changed meanwhile, or if an assigned node is full or no longer active. The caller then decides
     * again.
     *
     * @param request a command that creates or alters a topic, or alters the defaults of topics
     */
    public static TopicProposal decide(MetadataImage image, Command request) {
        Decision decision = new TopicDecisions(new MetadataDraft(image), new Current(image.level())).decide(request);
        if (decision.reply() instanceof MetadataReply.Refused refused) {
            return new TopicProposal(request, image, Optional.of(refused.refusal()));
        }
        Command.Builder command = request.toBuilder().setValidated(TopicDecisions.fingerprint(request, image));
        if (request.hasCreateTopic()) {
            UUID topicId = ByteStrings.uuid(request.getCreateTopic().getTopicId());
            command.getCreateTopicBuilder()
                    .clearSilentNodes()
                    .clearAssignments()
                    .addAllAssignments(added(topicId, image, decision.next()));
        } else if (request.hasAlterTopic()) {
            UUID topicId = ByteStrings.uuid(request.getAlterTopic().getTopicId());
            command.getAlterTopicBuilder()
                    .clearSilentNodes()
                    .clearAssignments()
                    .addAllAssignments(added(topicId, image, decision.next()));
        }
        return new TopicProposal(command.build(), decision.next(), Optional.empty());
    }

    private static List<AssignedNodes> added(UUID topicId, MetadataImage before, MetadataImage after) {
        return Commands.assignedNodes(after.topic(topicId).orElseThrow().partitions().stream()
                .skip(before.topic(topicId)
                        .map(topic -> topic.partitions().size())
                        .orElse(0))
                .map(PartitionAssignment::replicas)
                .toList());
    }

    /** The policy of this version, in a cluster at this level. */
    private record Current(int level) implements TopicPolicy {
        @Override
        public Optional<Refusal> checkKey(String key) {
            return TopicConfigs.checkKey(key).or(() -> Commands.checkLevel(TopicConfigs.minLevel(key), level));
        }

        @Override
        public Optional<Refusal> checkConfigs(Map<String, String> configs, int replicationFactor) {
            return TopicConfigs.check(configs, replicationFactor)
                    .or(() -> Commands.checkLevel(TopicConfigs.minLevel(configs, replicationFactor), level));
        }

        @Override
        public Optional<Refusal> checkChange(
                Map<String, String> before, Map<String, String> own, Map<String, String> after) {
            return TieringConfigs.check(before, own, after);
        }

        @Override
        public List<List<Integer>> place(NewPartitions partitions) {
            return new ReplicaPlacement(partitions).place(partitions.count(), partitions.replicationFactor());
        }
    }
}
