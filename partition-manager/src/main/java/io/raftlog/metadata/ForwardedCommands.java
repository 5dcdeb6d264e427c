package io.raftlog.metadata;

import io.raftlog.format.Format;
import io.raftlog.metadata.access.AccessRules;
import io.raftlog.metadata.v1.ChangeMembership;
import io.raftlog.metadata.v1.ChangeTransactions;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.Racks;
import java.util.Map;

/**
 * Decides whether the leader of the metadata group appends a command that another node has forwarded. A decoded command
 * can always be applied, but bad values in it could harm Raft groups, partitions and clients. The leader therefore also
 * refuses values that a correct node would never propose.
 */
public final class ForwardedCommands {
    /** The maximum number of changes in one command. Every replica builds a reply for each change. */
    public static final int MAX_TRANSACTION_CHANGES = 1_000;

    private static final int MAX_REPLICA_LIMIT_LENGTH = 1_000;

    private ForwardedCommands() {}

    /**
     * Throws {@link IllegalArgumentException} if the node may not propose the command.
     *
     * @param command a valid command, with its format field
     * @param image the leader's metadata
     */
    static void validate(Command command, int nodeId, MetadataImage image) {
        // Replicas of an older version could not apply a command that needs a higher cluster level.
        require(
                Commands.minLevel(command) <= image.level()
                        && command.getFormat() <= Format.METADATA_COMMAND.at(image.level()),
                "the command needs a higher cluster level than " + image.level());
        require(image.node(nodeId).isPresent() || isForJoining(command), "node " + nodeId + " is not registered");
        switch (command.getCommandCase()) {
            case REGISTER_NODE -> {
                validate(MetadataCodec.fromProto(command.getRegisterNode()), nodeId);
                Racks.requireValid(command.getRegisterNode().getPreviousRack());
            }
            case CREATE_TOPIC -> validate(command, command.getCreateTopic().getConfigsMap());
            case ALTER_TOPIC -> validate(command, command.getAlterTopic().getSetConfigsMap());
            case ALTER_TOPIC_DEFAULTS ->
                validate(command, command.getAlterTopicDefaults().getSetConfigsMap());
            case MEMBERSHIP -> validate(command.getMembership(), nodeId);
            case CHANGE_TRANSACTIONS -> validate(command.getChangeTransactions());
            case ACCESS ->
                AccessRules.check(command.getAccess()).ifPresent(refusal -> require(false, refusal.message()));
            case OPEN_GROUP_LOG, APPEND_GROUP_RECORDS ->
                throw new IllegalArgumentException("only the leader's group coordinator writes the group log");
            default -> {}
        }
    }

    /** Whether the command is needed to join the cluster, so that an unregistered node may send it. */
    private static boolean isForJoining(Command command) {
        return command.hasBarrier()
                || command.hasRegisterNode()
                || command.getMembership().hasReplaceMetadataReplica()
                // A new cluster's level is raised before any node has registered. Several founding nodes may try; only
                // the first attempt has an effect.
                || (command.hasRaiseLevel() && command.getRaiseLevel().getAbleNodesCount() == 0);
    }

    /** Replicas store the settings of a decided command unchecked, and could not open a partition with invalid ones. */
    private static void validate(Command command, Map<String, String> settings) {
        if (command.hasValidated()) {
            TopicConfigs.check(settings, 1).ifPresent(refusal -> require(false, refusal.message()));
        }
    }

    private static void validate(RegisteredNode node, int nodeId) {
        require(node.nodeId() == nodeId, "a node can register only itself");
        node.clientAddress().requireDialable();
        node.raftAddress().requireDialable();
        Racks.requireValid(node.rack());
        require(
                node.maxReplicas() >= 0 && node.replicaLimit().length() <= MAX_REPLICA_LIMIT_LENGTH,
                "the node has an invalid replica limit");
    }

    private static void validate(ChangeMembership change, int nodeId) {
        require(
                !change.hasReplaceMetadataReplica()
                        || change.getReplaceMetadataReplica().getNodeId() == nodeId,
                "a node can replace only its own replica");
        // Only a node that takes over the metadata group appends a command with metadata_lost, and it never forwards
        // that command. So refuse a forwarded one here. Applying it would fence every transactional producer, even if
        // its recovery plan is rejected.
        require(!change.getRecover().getMetadataLost(), "the metadata group has its majority");
    }

    private static void validate(ChangeTransactions command) {
        require(command.getChangesCount() <= MAX_TRANSACTION_CHANGES, "the command has too many changes");
        for (TransactionChange change : command.getChangesList()) {
            // A transaction with a negative producer id could never end, because no partition would accept its markers.
            require(change.getBegin().getNewProducerId() >= 0, "a producer id is negative");
        }
    }

    private static void require(boolean valid, String problem) {
        if (!valid) {
            throw new IllegalArgumentException(problem);
        }
    }
}
