package io.raftlog.metadata;

import io.raftlog.metadata.transaction.PartitionIds;
import io.raftlog.metadata.v1.ChangeMembership;
import io.raftlog.metadata.v1.DirectoryOfNode;
import io.raftlog.metadata.v1.Move;
import io.raftlog.metadata.v1.RemoveNode;
import io.raftlog.metadata.v1.ReplicaOfNode;
import io.raftlog.metadata.v1.ReplicasOfNode;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.ShellCommand;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Applies the commands that change replica assignments and node states.
 *
 * <p>An instance handles a single command.
 */
final class MembershipRules {
    private final MetadataDraft draft;
    private final ReplicaMoves moves;
    /** The membership before the command. */
    private final ClusterMembership membership;

    MembershipRules(MetadataDraft draft) {
        this.draft = draft;
        this.moves = new ReplicaMoves(draft);
        this.membership = draft.membership();
    }

    Decision decide(ChangeMembership change) {
        return switch (change.getChangeCase()) {
            case MOVE_REPLICAS -> moveReplicas(change.getMoveReplicas().getMovesList());
            case PLAN_MOVES ->
                forEach(change.getPlanMoves().getMovesList(), move -> moves.queue(MetadataCodec.fromProto(move)));
            case START_MOVES ->
                forEach(change.getStartMoves().getStepsList(), step -> moves.start(MetadataCodec.fromProto(step)));
            case CANCEL_MOVE -> cancelMove(PartitionIds.fromProto(change.getCancelMove()));
            case REBUILD_REPLICA -> rebuildReplica(change.getRebuildReplica());
            case STEP_DONE -> stepDone(MetadataCodec.fromProto(change.getStepDone()));
            case REPLICA_DELETED -> replicaDeleted(change.getReplicaDeleted());
            case DRAIN_NODE -> drainNode(change.getDrainNode());
            case UNDRAIN_NODE -> undrainNode(change.getUndrainNode());
            case REMOVE_NODE -> removeNode(change.getRemoveNode());
            case REPLICAS_BEGUN -> replicasBegun(change.getReplicasBegun());
            case REPLACE_METADATA_REPLICA -> replaceMetadataReplica(change.getReplaceMetadataReplica());
            case METADATA_REPLICA_REMOVED -> metadataReplicaRemoved(change.getMetadataReplicaRemoved());
            case RESERVE_NODE_ID -> new RegistrationRules(draft).reserve(change.getReserveNodeId());
            case RECOVER -> new RecoveryRules(draft).recover(change.getRecover());
            case NODE_DOWN -> new RepairRules(draft).nodeDown(change.getNodeDown());
            case NODE_UP -> new RepairRules(draft).nodeUp(change.getNodeUp());
            case MAINTENANCE -> new RepairRules(draft).maintenance(change.getMaintenance());
            case PAUSE_MOVES -> new RepairRules(draft).pauseMoves(change.getPauseMoves());
            case THROTTLE_NODE -> new RepairRules(draft).throttle(change.getThrottleNode());
            case CHANGE_NOT_SET -> throw new IllegalArgumentException("empty membership change");
        };
    }

    private <T> Decision forEach(List<T> piece, Consumer<T> apply) {
        if (piece.size() > Commands.MAX_MOVES) {
            return tooManyMoves(piece.size());
        }
        piece.forEach(apply);
        return moves.settled();
    }

    private Decision tooManyMoves(int count) {
        return refuse(
                ErrorCode.LIMIT_EXCEEDED,
                count + " moves exceed the limit of " + Commands.MAX_MOVES + " in one request",
                "request them in several steps");
    }

    private Decision moveReplicas(List<Move> requested) {
        if (requested.size() > Commands.MAX_MOVES) {
            return tooManyMoves(requested.size());
        }
        Set<PartitionId> moved = new HashSet<>();
        for (Move move : requested) {
            PartitionId partition = PartitionIds.fromProto(move.getPartition());
            if (!moved.add(partition)) {
                return refuse(
                        ErrorCode.INVALID_PLACEMENT,
                        draft.before().nameOf(partition) + " is moved twice in one request",
                        "name each partition once");
            }
            Optional<Refusal> refusal =
                    check(partition, move.getTargetList()).or(() -> checkReplicaCount(partition, move));
            if (refusal.isPresent()) {
                return draft.refused(refusal.get());
            }
            if (membership.reassignment(partition).isEmpty()) {
                start(partition, move);
            }
        }
        return checkCapacity(moved).map(draft::refused).orElseGet(moves::settled);
    }

    private void start(PartitionId partition, Move move) {
        List<Integer> current = draft.replicas(partition);
        if (move.getSetsReplicationFactor()
                && move.getTargetCount() == current.size()
                && current.size() != draft.before().replicationFactor(partition)) {
            // The partition has lost replicas, and is to do without them.
            draft.setReplicas(partition, current, current.size());
        }
        moves.towards(partition, move.getTargetList(), Reassignment.Reason.REQUESTED);
    }

    private Optional<Refusal> checkReplicaCount(PartitionId partition, Move move) {
        RegisteredTopic topic = draft.before().topic(partition.topicId()).orElseThrow();
        int count = move.getTargetCount();
        if (move.getSetsReplicationFactor()) {
            return TopicRules.checkReplicationFactor(count, draft.nodes().size())
                    .or(() -> TopicRules.checkInSync(topic.configs(), count));
        }
        int current = draft.replicas(partition).size();
        return count == current
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.INVALID_REPLICATION_FACTOR,
                        move.getTargetList() + " are not " + current + " different nodes for "
                                + draft.before().nameOf(partition),
                        "a move keeps the number of replicas; to change it: "
                                + ShellCommand.of("topic alter", topic.name()).with("--replicas", "COUNT")));
    }

    /** Refuses additional replicas that a node cannot hold, together with those that are on their way to it. */
    private Optional<Refusal> checkCapacity(Set<PartitionId> moved) {
        ClusterMembership after = draft.membership();
        List<Integer> receivers = moved.stream()
                .flatMap(partition -> after.reassignment(partition).stream())
                .filter(Reassignment::isResize)
                .flatMap(step -> step.incoming().stream())
                .distinct()
                .sorted()
                .toList();
        for (int nodeId : receivers) {
            RegisteredNode node = draft.before().node(nodeId).orElseThrow();
            int replicas = draft.replicasOn(nodeId)
                    + (int) after.reassignments().values().stream()
                            .filter(step -> step.adds(nodeId) && !step.isRebuild())
                            .count();
            if (replicas > node.capacity()) {
                return Optional.of(node.overCapacity(replicas));
            }
        }
        return Optional.empty();
    }

    private Optional<Refusal> check(PartitionId partition, List<Integer> target) {
        List<Integer> current = draft.replicas(partition);
        if (current.isEmpty()) {
            return Optional.of(unknownPartition(partition));
        }
        Optional<Reassignment> inProgress = membership.reassignment(partition);
        if (inProgress.isPresent() && !inProgress.get().target().equals(target)) {
            return Optional.of(new Refusal(
                    ErrorCode.CHANGE_IN_PROGRESS,
                    "replicas of " + draft.before().nameOf(partition) + " are being moved to "
                            + inProgress.get().target() + " already",
                    "wait for that, or cancel it: "
                            + ShellCommand.of("partition cancel", draft.before().nameOf(partition))));
        }
        if (target.isEmpty() || new HashSet<>(target).size() != target.size()) {
            return Optional.of(new Refusal(
                    ErrorCode.INVALID_PLACEMENT,
                    target + " is not a list of distinct nodes for "
                            + draft.before().nameOf(partition),
                    "name one node for each replica"));
        }
        for (int nodeId : target) {
            if (!current.contains(nodeId) && !draft.isActive(nodeId)) {
                return Optional.of(draft.nodes().containsKey(nodeId) ? inactive(nodeId) : unknownNode(nodeId));
            }
        }
        return Optional.empty();
    }

    private Decision cancelMove(PartitionId partition) {
        if (draft.replicas(partition).isEmpty()) {
            return draft.refused(unknownPartition(partition));
        }
        Reassignment inProgress = membership.reassignment(partition).orElse(null);
        if (inProgress == null || inProgress.phase() == Reassignment.Phase.REVERTING) {
            return draft.done();
        }
        if (inProgress.isRebuild()) {
            return refuse(
                    ErrorCode.CHANGE_IN_PROGRESS,
                    "the replica of " + draft.before().nameOf(partition) + " on node " + inProgress.rebuiltNode()
                            + " is being rebuilt; the partition is under-replicated until then",
                    "see the progress: raftlog partition list");
        }
        if (inProgress.isRecovery() || inProgress.reason() == Reassignment.Reason.REPLENISH) {
            return refuse(
                    ErrorCode.CHANGE_IN_PROGRESS,
                    draft.before().nameOf(partition) + " has lost replicas, and is under-replicated until they are"
                            + " replaced",
                    "see the progress: raftlog partition list");
        }
        if (inProgress.isResize()
                && inProgress.incoming().isEmpty()
                && inProgress.phase() != Reassignment.Phase.QUEUED) {
            // A leader that has not seen the cancellation could drop the voters after the revert was reported as done.
            return refuse(
                    ErrorCode.CHANGE_IN_PROGRESS,
                    draft.before().nameOf(partition) + " is already dropping its replicas",
                    "raise the replication factor afterwards; if a remaining node is lost: raftlog node drain NODE");
        }
        if (!inProgress.isResize()) {
            int outgoing = inProgress.outgoing().get(0);
            // A repair may be stuck on its receiver. After the cancellation the planner chooses again.
            boolean startedRepair =
                    membership.state(outgoing) == NodeState.DOWN && inProgress.phase() == Reassignment.Phase.ADDING;
            if (membership.state(outgoing) != NodeState.ACTIVE && !startedRepair) {
                return draft.refused(inactive(outgoing));
            }
        }
        moves.cancel(inProgress);
        return moves.settled();
    }

    private Decision rebuildReplica(ReplicaOfNode replica) {
        PartitionId partition = PartitionIds.fromProto(replica.getPartition());
        int nodeId = replica.getNodeId();
        Reassignment step = membership.reassignment(partition).orElse(null);
        if (step != null && step.adds(nodeId)) {
            if (step.phase() == Reassignment.Phase.REVERTING) {
                return draft.done(); // The replica is already being removed.
            }
            if (step.phase() == Reassignment.Phase.ADDING) {
                // The replica that was being added is lost. It may already be a voter, so it must be removed from the
                // group before it is copied again.
                moves.reassign(step.in(step.isRebuild() ? Reassignment.Phase.REMOVING : Reassignment.Phase.REVERTING));
                return moves.settled();
            }
        }
        if (!draft.holds(partition, nodeId)) {
            return refuse(
                    ErrorCode.INVALID_PLACEMENT,
                    "node " + nodeId + " holds no replica of " + draft.before().nameOf(partition),
                    "see the replicas: raftlog partition list");
        }
        if (step != null && (membership.isPaused(step) || (replica.getOvertakes() && step.needsVoteOf(nodeId)))) {
            // This step may never end, so the replica must not wait for it.
            moves.rebuildBefore(step, nodeId);
            return moves.settled();
        }
        if (step != null && step.shrinksTo(nodeId)) {
            // The rebuild needs the replicas that would be dropped. After a revert, the node requests it again.
            if (step.phase() == Reassignment.Phase.QUEUED) {
                moves.rebuild(partition, nodeId);
            } else if (step.phase() == Reassignment.Phase.ADDING) {
                moves.cancel(step);
            }
            return moves.settled();
        }
        if (step != null) {
            return step.isRebuild() && step.involves(nodeId)
                    ? draft.done()
                    : refuse(
                            ErrorCode.CHANGE_IN_PROGRESS,
                            draft.before().nameOf(partition) + " has another change of replicas in progress",
                            "wait for it to end: raftlog partition list");
        }
        moves.rebuild(partition, nodeId);
        return moves.settled();
    }

    private Decision stepDone(Reassignment step) {
        Optional<Reassignment> inProgress = membership.reassignment(step.partition());
        boolean cancelledTooLate = step.phase() == Reassignment.Phase.ADDING
                && inProgress.equals(Optional.of(step.in(Reassignment.Phase.REVERTING)));
        if (!inProgress.equals(Optional.of(step)) && !cancelledTooLate) {
            return draft.done(); // The report is a duplicate.
        }
        switch (step.phase()) {
            case QUEUED -> {
                return draft.done();
            }
            case ADDING -> added(step);
            case REVERTING -> {
                step.incoming().forEach(nodeId -> draft.change(it -> it.leave(step.partition(), nodeId)));
                moves.end(step.partition());
            }
            case REMOVING -> {
                moves.reassign(step.in(Reassignment.Phase.WIPING));
                if (membership.state(step.rebuiltNode()) == NodeState.DOWN) {
                    moves.abandonRebuild(step.in(Reassignment.Phase.WIPING));
                }
            }
            case WIPING -> moves.reassign(step.in(Reassignment.Phase.QUEUED));
            case RECOVERING, RECREATING, SHRINKING -> {
                step.obsolete().stream()
                        .filter(draft.nodes()::containsKey)
                        .forEach(nodeId -> draft.change(it -> it.leave(step.partition(), nodeId)));
                moves.end(step.partition());
            }
        }
        return moves.settled();
    }

    private void added(Reassignment step) {
        if (!step.isRebuild()) {
            List<Integer> replicas = step.appliedTo(draft.replicas(step.partition()));
            if (step.isResize() && step.reason() == Reassignment.Reason.REQUESTED) {
                draft.setReplicas(step.partition(), replicas, replicas.size());
            } else {
                draft.setReplicas(step.partition(), replicas);
            }
            step.outgoing().forEach(nodeId -> draft.change(it -> it.leave(step.partition(), nodeId)));
        }
        moves.towards(step.partition(), step.target(), step.reason());
    }

    private Decision replicaDeleted(ReplicaOfNode replica) {
        PartitionId partition = PartitionIds.fromProto(replica.getPartition());
        int nodeId = replica.getNodeId();
        if (membership.hasLeft(partition, nodeId)) {
            draft.change(it -> it.replicaDeleted(partition, nodeId));
        }
        return draft.done();
    }

    private Decision drainNode(int nodeId) {
        if (draft.activeNodes().equals(Set.of(nodeId))) {
            return refuse(
                    ErrorCode.INVALID_PLACEMENT,
                    "node " + nodeId + " is the only active node",
                    "add a node first: raftlog local add, or start a server with a new node.id");
        }
        return draft.nodes().containsKey(nodeId)
                ? leave(nodeId, NodeState.DRAINING)
                : draft.refused(unknownNode(nodeId));
    }

    private Decision undrainNode(int nodeId) {
        if (!draft.nodes().containsKey(nodeId)) {
            return draft.refused(unknownNode(nodeId));
        }
        if (membership.state(nodeId) == NodeState.ACTIVE) {
            return draft.done();
        }
        if (membership.state(nodeId) == NodeState.DOWN) {
            return draft.refused(inactive(nodeId));
        }
        return moves.activate(nodeId);
    }

    private Decision removeNode(RemoveNode command) {
        int nodeId = command.getNodeId();
        if (!draft.nodes().containsKey(nodeId)) {
            // The node is already removed, or never existed.
            return draft.done();
        }
        if (draft.nodes().size() == 1) {
            return refuse(ErrorCode.INVALID_PLACEMENT, "node " + nodeId + " is the only node", "");
        }
        if (!command.getMoveReplicas() && !moves.isEmpty(nodeId)) {
            return refuse(
                    ErrorCode.NODE_IN_USE,
                    "node " + nodeId + " holds replicas",
                    "if it runs: raftlog node drain " + nodeId + " --wait, then remove it; if it will not come back:"
                            + " raftlog node remove " + nodeId + " --dead");
        }
        return leave(nodeId, NodeState.LEAVING);
    }

    private Decision leave(int nodeId, NodeState state) {
        if (membership.state(nodeId) == state || membership.state(nodeId) == NodeState.LEAVING) {
            return moves.settled();
        }
        return moves.deactivate(nodeId, state);
    }

    /**
     * Records that replicas hold entries. The command increments the metadata version even if it has no effect. Do not
     * optimize that away: old and new releases must compute the same version.
     */
    private Decision replicasBegun(ReplicasOfNode replicas) {
        draft.change(it -> it.markWritten(replicas.getNodeId(), PartitionIds.fromProto(replicas.getPartitionsList())));
        return draft.done();
    }

    private Decision replaceMetadataReplica(DirectoryOfNode directory) {
        RegisteredNode node = draft.nodes().get(directory.getNodeId());
        if (node == null || !node.directoryId().equals(ByteStrings.uuid(directory.getDirectoryId()))) {
            // The node has not registered its new data directory yet, so there is nothing to do. The node's metadata
            // replica will be marked as lost when the node registers that directory.
            return draft.done();
        }
        new RegistrationRules(draft).markMetadataLost(node);
        return moves.settled();
    }

    private Decision metadataReplicaRemoved(int nodeId) {
        RegisteredNode node = draft.nodes().get(nodeId);
        // Keep the node in lostMetadata until its new directory is registered. Until then, the node must not get
        // replicas or rejoin the metadata group.
        if (node == null || !node.directoryId().equals(membership.lostMetadata().get(nodeId))) {
            return draft.done();
        }
        draft.change(it -> it.metadataReplicaRemoved(nodeId));
        return moves.settled();
    }

    private Refusal unknownPartition(PartitionId partition) {
        return new Refusal(
                ErrorCode.UNKNOWN_PARTITION,
                "there is no partition " + draft.before().nameOf(partition),
                "see the partitions: raftlog partition list");
    }

    private static Refusal unknownNode(int nodeId) {
        return new Refusal(
                ErrorCode.UNKNOWN_NODE, "node " + nodeId + " is not registered", "see the nodes: raftlog node list");
    }

    private Refusal inactive(int nodeId) {
        if (membership.state(nodeId) == NodeState.DOWN) {
            return new Refusal(
                    ErrorCode.INVALID_PLACEMENT,
                    "node " + nodeId + " is down, and its replicas are being created elsewhere",
                    "start it; or, to leave its replicas where they are: raftlog node maintenance " + nodeId);
        }
        return new Refusal(
                ErrorCode.INVALID_PLACEMENT,
                "node " + nodeId + " is being drained",
                "undo that first: raftlog node undrain " + nodeId);
    }

    private Decision refuse(ErrorCode code, String message, String hint) {
        return draft.refused(new Refusal(code, message, hint));
    }
}
