package io.raftlog.broker.api;

import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.MetadataState;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.TopicRules;
import io.raftlog.metadata.v1.Command;
import io.raftlog.metadata.v1.Move;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Moves replicas, and drains and removes nodes. Answers once this node's copy of the metadata shows the request, not
 * when it is carried out.
 *
 * <p>Thread-safe.
 */
public final class MembershipHandler {
    /** The nodes that are to hold a partition. */
    public record Target(String topic, int partition, List<Integer> nodeIds) {
        public Target {
            nodeIds = List.copyOf(nodeIds);
        }
    }

    private final MetadataAccess metadata;
    private final ServingGate gate;

    public MembershipHandler(MetadataAccess metadata, ServingGate gate) {
        this.metadata = metadata;
        this.gate = gate;
    }

    /** @param dryRun only list the moves */
    public CompletableFuture<Answer<List<ReplicaMoveStatus>>> move(List<Target> targets, boolean dryRun) {
        return withImage(image -> {
            List<Move> moves = new ArrayList<>();
            for (Target target : targets) {
                Answer<PartitionId> id = partition(target.topic(), target.partition(), image);
                if (id instanceof Answer.Refused<PartitionId> refused) {
                    return CompletableFuture.completedFuture(refused.as());
                }
                moves.add(Commands.move(((Answer.Given<PartitionId>) id).value(), target.nodeIds()));
            }
            return change(Commands.moveReplicas(moves), image, dryRun);
        });
    }

    /** Starts the moves after which all nodes hold and lead about equally many replicas. */
    public CompletableFuture<Answer<List<ReplicaMoveStatus>>> evenOut(boolean dryRun) {
        return withImage(image -> change(Commands.moveReplicas(MetadataState.movesToEvenOut(image)), image, dryRun));
    }

    public CompletableFuture<Answer<List<ReplicaMoveStatus>>> cancel(String topic, int partition) {
        return withImage(image -> {
            Answer<PartitionId> id = partition(topic, partition, image);
            return id instanceof Answer.Given<PartitionId> given
                    ? change(Commands.cancelMove(given.value()), image, false)
                    : CompletableFuture.completedFuture(((Answer.Refused<PartitionId>) id).as());
        });
    }

    public CompletableFuture<Answer<List<ReplicaMoveStatus>>> change(
            int nodeId, NodeStateRequest change, boolean dryRun) {
        Command command = switch (change) {
            case DRAIN -> Commands.drainNode(nodeId);
            case UNDRAIN -> Commands.undrainNode(nodeId);
            case REMOVE -> Commands.removeNode(nodeId, false);
            case REMOVE_WITH_REPLICAS -> Commands.removeNode(nodeId, true);
        };
        return withImage(image -> image.node(nodeId).isPresent()
                ? change(command, image, dryRun)
                : CompletableFuture.completedFuture(Answer.refused(
                        ErrorCode.UNKNOWN_NODE,
                        "there is no node " + nodeId + "; there are "
                                + image.nodes().keySet(),
                        "see the nodes: raftlog node list")));
    }

    private CompletableFuture<Answer<List<ReplicaMoveStatus>>> change(
            Command command, MetadataImage before, boolean dryRun) {
        return (dryRun ? metadata.dryRun(command) : metadata.change(command)).thenApply(answer -> {
            if (answer instanceof Answer.Given<MetadataImage> after) {
                return Answer.of(ReplicaMoveStatus.begun(before, after.value()));
            }
            return ((Answer.Refused<MetadataImage>) answer).as();
        });
    }

    private interface Asked {
        CompletableFuture<Answer<List<ReplicaMoveStatus>>> of(MetadataImage image);
    }

    private CompletableFuture<Answer<List<ReplicaMoveStatus>>> withImage(Asked asked) {
        Optional<Refusal> closed = gate.refusal();
        if (closed.isPresent()) {
            return CompletableFuture.completedFuture(Answer.refused(closed.get()));
        }
        return metadata.freshImage().thenCompose(fresh -> {
            if (fresh instanceof Answer.Given<MetadataImage> image) {
                return asked.of(image.value());
            }
            return CompletableFuture.completedFuture(((Answer.Refused<MetadataImage>) fresh).as());
        });
    }

    private static Answer<PartitionId> partition(String name, int partition, MetadataImage image) {
        RegisteredTopic topic = image.topic(name).orElse(null);
        if (topic == null) {
            return Answer.refused(TopicRules.unknownTopic(name, image.topics().keySet()));
        }
        if (partition < 0 || partition >= topic.partitions().size()) {
            return Answer.refused(
                    ErrorCode.UNKNOWN_PARTITION,
                    "topic \"" + name + "\" has no partition " + partition + ", only 0 to "
                            + (topic.partitions().size() - 1),
                    "see them: raftlog topic describe " + name);
        }
        return Answer.of(topic.partitionId(partition));
    }
}
