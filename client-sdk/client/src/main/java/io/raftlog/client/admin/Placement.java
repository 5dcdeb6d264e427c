package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Describes the nodes and their replicas, moves replicas, and drains or removes nodes. A change completes once the
 * cluster has accepted it; {@link #describe} shows its progress. Partitions stay available meanwhile.
 *
 * <p>Thread-safe.
 */
public interface Placement {
    /** The nodes, and the replica moves in progress. */
    CompletableFuture<PlacementDescription> describe();

    /**
     * Moves each partition to its target nodes; either all moves are accepted or none. Completes with the moves that
     * start, or would start in a dry run.
     */
    CompletableFuture<List<ReplicaMove>> move(List<ReplicaTarget> targets, ChangeMode mode);

    /**
     * Balances the number of replicas and of leaders per node. Completes with the moves that are needed; empty if none
     * are.
     */
    CompletableFuture<List<ReplicaMove>> evenOut(ChangeMode mode);

    /** Cancels a move. If its last step has begun, it is completed anyway. */
    CompletableFuture<Void> cancelMove(TopicPartition partition);

    /** Changes a node's membership. Completes with the moves that start, or would start in a dry run. */
    CompletableFuture<List<ReplicaMove>> changeNode(int nodeId, NodeChange change, ChangeMode mode);
}
