package io.raftlog.client.admin;

import io.raftlog.model.NodeAddress;
import io.raftlog.model.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Describes the nodes and their replicas, moves replicas, and drains or removes nodes. The future of a change completes
 * as soon as the cluster has accepted the change. Use {@link #describe} to follow its progress. Partitions stay
 * available meanwhile.
 *
 * <p>Thread-safe.
 */
public interface Placement {
    /** The nodes, and the replica moves in progress. */
    CompletableFuture<PlacementDescription> describe();

    /**
     * Moves each partition to its target nodes. The moves are accepted or refused as a whole. Completes with the moves
     * that were started, or that would be started in a dry run.
     */
    CompletableFuture<List<ReplicaMove>> move(List<ReplicaTarget> targets, ChangeMode mode);

    /**
     * Balances the number of replicas and leaders across the nodes. Completes with the required moves, which are empty
     * if the cluster is already balanced.
     */
    CompletableFuture<List<ReplicaMove>> evenOut(ChangeMode mode);

    /**
     * Changes a topic's replication factor to 1, 3 or 5. The cluster chooses the nodes, by their racks and loads. Completes
     * with the moves that were started, which are none if the topic has this factor or is on its way to it. Each partition
     * has the new factor once its move is complete, and keeps the old one if its move is cancelled.
     *
     * <p>Refused if too few nodes can take a replica, if a partition has another move in progress, or if the new majority
     * is less than the topic's {@code min.insync.replicas}.
     */
    CompletableFuture<List<ReplicaMove>> setReplicationFactor(String topic, int replicationFactor, ChangeMode mode);

    /** Cancels the move of a partition. A move that has reached its last step completes anyway. */
    CompletableFuture<Void> cancelMove(TopicPartition partition);

    /**
     * Completes with the id for the node at a Raft address: the one that it has, or else a new one that no other address gets.
     *
     * @param initialNodes the ids up to this one are left to the initial nodes, which may not have joined yet
     */
    CompletableFuture<Integer> reserveNodeId(NodeAddress raftAddress, int initialNodes);

    /** Changes a node's membership. Completes with the moves that start, or would start in a dry run. */
    CompletableFuture<List<ReplicaMove>> changeNode(int nodeId, NodeChange change, ChangeMode mode);

    /**
     * Announces that a node may be silent for this long from now, at most 30 days. Meanwhile the cluster neither creates
     * the node's replicas elsewhere nor balances itself. A later call replaces the time, and zero ends the maintenance.
     */
    CompletableFuture<Void> setMaintenance(int nodeId, Duration duration);

    /**
     * Pauses or resumes moves in the whole cluster. While they are paused, no copy starts, not even to repair the
     * replicas of a node that is down. Copies that have begun complete. Damaged replicas are still rebuilt, and
     * partitions still get their replicas back after a recovery.
     */
    CompletableFuture<Void> setMovesPaused(boolean paused);
}
