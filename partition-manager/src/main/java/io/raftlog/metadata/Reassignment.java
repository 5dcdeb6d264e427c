package io.raftlog.metadata;

import io.raftlog.model.PartitionId;
import java.util.List;
import java.util.stream.Stream;

/**
 * An ongoing change of a partition's replicas. If several replicas move, they do so one at a time. A change of the
 * replication factor is a single step, so that a cancellation never leaves an even number of replicas. Below are the
 * phases of each kind of change. {@code incoming} are the nodes that gain a replica in this step, and {@code outgoing}
 * those that lose one.
 *
 * <pre>
 * a move, from outgoing to incoming:      QUEUED → ADDING → done, or again for the next replica
 * a cancelled move:                       ADDING → REVERTING → ended
 * a rebuild, incoming = outgoing:         REMOVING → WIPING → QUEUED → ADDING → done
 * more replicas, no outgoing:             QUEUED → ADDING → done
 * fewer replicas, no incoming:            QUEUED → ADDING → done
 * a recovery, no incoming or outgoing:    RECOVERING, RECREATING or SHRINKING → done
 * </pre>
 *
 * <p>The metadata leader starts a QUEUED step. The group's leader executes ADDING, REVERTING and REMOVING, and
 * reports each when it is committed in the group. The node whose replica is rebuilt executes WIPING. Every step is
 * idempotent and may be reported twice, so a new leader can continue at any point. Immutable.
 *
 * @param target the final replica nodes; the first is the preferred leader
 * @param term in a recovery, the term in which the group continues
 * @param obsolete in a recovery, the nodes that delete their replicas when it is done
 */
public record Reassignment(
        PartitionId partition,
        List<Integer> target,
        List<Integer> incoming,
        List<Integer> outgoing,
        Phase phase,
        long term,
        List<Integer> obsolete,
        Reason reason) {

    /** Stands for a node id if there is no such node. */
    public static final int NO_NODE = 0;
    /** The step that the reassignment has to execute next. */
    public enum Phase {
        /** The reassignment is queued, because the number of concurrent copies is limited to save bandwidth. */
        QUEUED,
        /** Each incoming node catches up as a non-voting member and becomes a voter. The outgoing nodes leave. */
        ADDING,
        /** The move was cancelled, and the incoming nodes are being removed from the group. */
        REVERTING,
        /** The lost or damaged replica is removed from its group. */
        REMOVING,
        /** The replica is no longer in the group; its node deletes the files. */
        WIPING,
        /**
         * The group has lost its majority. The single target node takes the group over, with the entries of its own
         * replica.
         */
        RECOVERING,
        /** The group has no usable replica left. The single target node recreates the group without entries. */
        RECREATING,
        /**
         * The group still has a majority. Its leader reduces the voters to the target nodes, which removes the lost
         * nodes.
         */
        SHRINKING
    }

    /** Why the replicas change. */
    public enum Reason {
        /** An operator has asked for the move, the rebalance or the recovery. */
        REQUESTED,
        /** The outgoing node is being drained or removed. */
        DRAIN,
        /** The outgoing node has been silent for {@code node.down.after.ms}. */
        NODE_DOWN,
        /** The partition has fewer replicas than its replication factor. */
        REPLENISH,
        /** The cluster balances itself. */
        BALANCE,
        /** The replica is lost or damaged. */
        REBUILD;

        /** Whether the partition needs a replica on another node, and any node will do. */
        public boolean isRepair() {
            return this == DRAIN || this == NODE_DOWN || this == REPLENISH;
        }
    }

    public Reassignment {
        target = List.copyOf(target);
        incoming = List.copyOf(incoming);
        outgoing = List.copyOf(outgoing);
        obsolete = List.copyOf(obsolete);
    }

    /** Creates a move that an operator has requested. */
    public Reassignment(PartitionId partition, List<Integer> target, int incoming, int outgoing, Phase phase) {
        this(partition, target, List.of(incoming), List.of(outgoing), phase, 0, List.of(), Reason.REQUESTED);
    }

    /** Whether this is a step of a recovery from a lost majority. */
    public boolean isRecovery() {
        return isTakeover() || phase == Phase.SHRINKING;
    }

    /** Whether the target node continues the group without a quorum, which may lose acknowledged records. */
    public boolean isTakeover() {
        return phase == Phase.RECOVERING || phase == Phase.RECREATING;
    }

    /** Returns the replicas after this step. In a move, the incoming node takes the position of the outgoing one. */
    public List<Integer> appliedTo(List<Integer> replicas) {
        return isResize()
                ? Stream.concat(replicas.stream().filter(id -> !outgoing.contains(id)), incoming.stream())
                        .toList()
                : replicas.stream()
                        .map(id -> outgoing.contains(id) ? incoming.get(0) : id)
                        .toList();
    }

    /** Whether this step changes the number of replicas. */
    public boolean isResize() {
        return incoming.size() != outgoing.size();
    }

    /** Whether this step drops replicas, and relies on the one of the given node instead. */
    public boolean shrinksTo(int nodeId) {
        return incoming.size() < outgoing.size() && target.contains(nodeId);
    }

    /** Whether the node gains a replica in this step. */
    public boolean adds(int nodeId) {
        return incoming.contains(nodeId);
    }

    /** The node of a {@linkplain #isRebuild rebuild}. */
    int rebuiltNode() {
        return incoming.get(0);
    }

    /** Whether this reassignment rebuilds a replica on the same node, instead of moving it to another node. */
    public boolean isRebuild() {
        return incoming.equals(outgoing) && !isRecovery();
    }

    public boolean involves(int nodeId) {
        return adds(nodeId) || outgoing.contains(nodeId);
    }

    /** Whether a repair may take the place of this move: the cluster has chosen its nodes, and it has not started. */
    public boolean yieldsToRepair() {
        return phase == Phase.QUEUED && (reason.isRepair() || reason == Reason.BALANCE);
    }

    /**
     * Whether this rebuild cannot remove its replica without the vote of another one, on the given node. If that one is lost, it
     * must be rebuilt first.
     */
    public boolean needsVoteOf(int nodeId) {
        return phase == Phase.REMOVING && !involves(nodeId) && target.size() == 3;
    }

    Reassignment withReason(Reason changed) {
        return new Reassignment(partition, target, incoming, outgoing, phase, term, obsolete, changed);
    }

    /** The same reassignment in another phase. */
    public Reassignment in(Phase next) {
        return new Reassignment(partition, target, incoming, outgoing, next, term, obsolete, reason);
    }
}
