package io.raftlog.metadata;

import io.raftlog.metadata.transaction.PartitionIds;
import io.raftlog.metadata.transaction.Transactions;
import io.raftlog.metadata.v1.Recover;
import io.raftlog.metadata.v1.ReplicaOfNode;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Applies a {@link RecoveryPlan}: removes the lost nodes, and starts the recovery step of each affected partition.
 *
 * <p>An instance handles a single command.
 */
public final class RecoveryRules {

    /**
     * How many producer ids and metadata versions are skipped after the metadata group has lost entries. The lost
     * entries cannot have used that many, so none is used twice.
     */
    static final long GAP = 1L << 40;

    private final MetadataDraft draft;

    RecoveryRules(MetadataDraft draft) {
        this.draft = draft;
    }

    /**
     * Returns the producer id at which allocation continued after the latest recovery of the metadata; 0 if there was
     * no recovery.
     */
    public static long firstProducerIdSinceRecovery(MetadataImage image) {
        return image.nextProducerId() / GAP * GAP;
    }

    Decision recover(Recover command) {
        List<Reassignment> steps = steps(command);
        boolean applicable = command.getVersion() == draft.before().version() && isConsistent(command, steps);
        if (command.getMetadataLost()) {
            // Advance past the ids and versions that lost entries may have used, so that none is used twice. Do so even
            // if the plan is rejected: the survivors have already taken over the metadata group, so the entries are
            // gone.
            draft.skipLostEntries();
        } else if (!applicable) {
            return draft.refused(new Refusal(
                    ErrorCode.CHANGE_IN_PROGRESS,
                    "the metadata has changed since the recovery was planned",
                    "run the command again"));
        }
        if (!applicable) {
            return draft.done();
        }
        var moves = new ReplicaMoves(draft);
        for (Reassignment step : steps) {
            draft.setReplicas(step.partition(), step.target());
            moves.reassign(step);
        }
        for (ReplicaOfNode stray : command.getStraysList()) {
            draft.change(it -> it.leave(PartitionIds.fromProto(stray.getPartition()), stray.getNodeId()));
        }
        for (RegisteredNode node : draft.before().nodes().values()) {
            if (command.getLostNodesList().contains(node.nodeId())) {
                draft.remove(node.nodeId(), node.directoryId());
            }
        }
        return moves.settled();
    }

    /** Whether at least one node survives the command, and all remaining replicas are on surviving nodes. */
    private boolean isConsistent(Recover command, List<Reassignment> steps) {
        Set<Integer> survivors = new HashSet<>(draft.nodes().keySet());
        command.getLostNodesList().forEach(survivors::remove);
        Set<PartitionId> changed = new HashSet<>();
        for (Reassignment step : steps) {
            List<Integer> target = step.target();
            if (!step.isRecovery()
                    || !step.incoming().isEmpty()
                    || !step.outgoing().isEmpty()
                    || draft.replicas(step.partition()).isEmpty()
                    || target.isEmpty()
                    || Set.copyOf(target).size() != target.size()
                    || !survivors.containsAll(target)) {
                return false;
            }
            changed.add(step.partition());
        }
        for (int nodeId : draft.nodes().keySet()) {
            if (!survivors.contains(nodeId) && !changed.containsAll(draft.partitionsOn(nodeId))) {
                return false;
            }
        }
        return !survivors.isEmpty()
                && command.getStraysList().stream()
                        .noneMatch(stray -> draft.before().contains(PartitionIds.fromProto(stray.getPartition())));
    }

    /** Ends the transactions that may have lost records or state, so that they cannot commit. */
    static void fence(Recover command, Transactions transactions) {
        if (command.getMetadataLost()) {
            transactions.fenceAll(command.getNowMs());
        } else {
            transactions.abortIn(
                    steps(command).stream()
                            .filter(Reassignment::isTakeover)
                            .map(Reassignment::partition)
                            .collect(Collectors.toSet()),
                    command.getNowMs());
        }
    }

    private static List<Reassignment> steps(Recover command) {
        return command.getStepsList().stream().map(MetadataCodec::fromProto).toList();
    }
}
