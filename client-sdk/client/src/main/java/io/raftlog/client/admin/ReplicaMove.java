package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.util.List;
import java.util.OptionalInt;

/**
 * A change of a partition's replicas, requested or in progress.
 *
 * <p>Immutable.
 *
 * @param from the nodes that hold the partition now
 * @param to the nodes that will hold it at the end, the preferred leader first
 * @param incoming the node that gets the next copy; empty if nothing is copied
 * @param outgoing the node that is replaced; equal to {@code incoming} if a replica is rebuilt on the same node
 */
public record ReplicaMove(
        TopicPartition partition,
        List<Integer> from,
        List<Integer> to,
        OptionalInt incoming,
        OptionalInt outgoing,
        Phase phase,
        Reason reason) {
    /** Why a move was made. */
    public enum Reason {
        /** An operator has asked for the move. */
        REQUESTED,
        /** The outgoing node is being drained or removed. */
        DRAIN,
        /** The outgoing node has been silent for {@code node.down.after.ms}. */
        NODE_DOWN,
        /** The partition has fewer replicas than its replication factor. */
        REPLENISH,
        /** The cluster balances itself; see {@code auto.balance}. */
        BALANCE,
        /** The replica is damaged or lost. */
        REBUILD
    }

    /** The current phase of a move. */
    public enum Phase {
        /** The move is waiting for other moves to finish. */
        QUEUED,
        /** The incoming node is copying the replica, and will then replace the outgoing node. */
        COPYING,
        /** The move was cancelled; the incoming node is being removed again. */
        REVERTING,
        /** Replicas leave their Raft group: one that is to be rebuilt, or those beyond a lowered replication factor. */
        REMOVING,
        /** The replica's files are being deleted before it is rebuilt. */
        WIPING,
        /** The partition is being restarted without its lost replicas, after {@code raftlog cluster recover}. */
        RECOVERING,
        /** Only the order of the replicas changes, which needs no copying. */
        REORDERED
    }

    public ReplicaMove {
        from = List.copyOf(from);
        to = List.copyOf(to);
    }
}
