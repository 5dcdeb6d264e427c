package io.raftlog.client.internal.admin;

import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.NodeChange;
import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.ReplicaMove;
import io.raftlog.client.admin.ReplicaTarget;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.v1.CancelMoveRequest;
import io.raftlog.protocol.v1.ChangeNodeRequest;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.MoveReplicasRequest;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.protocol.v1.PartitionInfo;
import io.raftlog.protocol.v1.PauseMovesRequest;
import io.raftlog.protocol.v1.ReserveNodeIdRequest;
import io.raftlog.protocol.v1.ReserveNodeIdResponse;
import io.raftlog.protocol.v1.TopicInfo;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Sends placement calls through a {@link ClusterRouter}. */
final class RoutedPlacement implements Placement {
    private final ClusterRouter router;
    private final Executor callbacks;

    RoutedPlacement(ClusterRouter router, Executor callbacks) {
        this.router = router;
        this.callbacks = callbacks;
    }

    @Override
    public CompletableFuture<PlacementDescription> describe() {
        return forApplications(
                router.change(ClusterGrpc.getGetMetadataMethod(), GetMetadataRequest.getDefaultInstance())
                        .thenApply(RoutedPlacement::description));
    }

    @Override
    public CompletableFuture<List<ReplicaMove>> move(List<ReplicaTarget> targets, ChangeMode mode) {
        MoveReplicasRequest.Builder request = MoveReplicasRequest.newBuilder().setDryRun(mode == ChangeMode.DRY_RUN);
        targets.forEach(target -> request.addMoves(io.raftlog.protocol.v1.ReplicaMove.newBuilder()
                .setTopic(target.partition().topic())
                .setPartition(target.partition().partition())
                .addAllTo(target.nodeIds())));
        return move(request.build());
    }

    @Override
    public CompletableFuture<List<ReplicaMove>> evenOut(ChangeMode mode) {
        return move(MoveReplicasRequest.newBuilder()
                .setEvenOut(true)
                .setDryRun(mode == ChangeMode.DRY_RUN)
                .build());
    }

    @Override
    public CompletableFuture<List<ReplicaMove>> setReplicationFactor(
            String topic, int replicationFactor, ChangeMode mode) {
        return move(MoveReplicasRequest.newBuilder()
                .setTopic(topic)
                .setReplicationFactor(replicationFactor)
                .setDryRun(mode == ChangeMode.DRY_RUN)
                .build());
    }

    private CompletableFuture<List<ReplicaMove>> move(MoveReplicasRequest request) {
        return forApplications(router.change(ClusterGrpc.getMoveReplicasMethod(), request)
                .thenApply(response -> moves(response.getMovesList())));
    }

    @Override
    public CompletableFuture<Void> cancelMove(TopicPartition partition) {
        CancelMoveRequest request = CancelMoveRequest.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .build();
        return forApplications(
                router.change(ClusterGrpc.getCancelMoveMethod(), request).thenAccept(response -> {}));
    }

    @Override
    public CompletableFuture<List<ReplicaMove>> changeNode(int nodeId, NodeChange change, ChangeMode mode) {
        ChangeNodeRequest request = ChangeNodeRequest.newBuilder()
                .setNodeId(nodeId)
                .setChange(
                        switch (change) {
                            case DRAIN -> ChangeNodeRequest.Change.DRAIN;
                            case UNDRAIN -> ChangeNodeRequest.Change.UNDRAIN;
                            case REMOVE -> ChangeNodeRequest.Change.REMOVE;
                            case REMOVE_WITH_REPLICAS -> ChangeNodeRequest.Change.REMOVE_WITH_REPLICAS;
                        })
                .setDryRun(mode == ChangeMode.DRY_RUN)
                .build();
        return forApplications(router.change(ClusterGrpc.getChangeNodeMethod(), request)
                .thenApply(response -> moves(response.getMovesList())));
    }

    @Override
    public CompletableFuture<Void> setMaintenance(int nodeId, Duration duration) {
        ChangeNodeRequest request = ChangeNodeRequest.newBuilder()
                .setNodeId(nodeId)
                .setChange(ChangeNodeRequest.Change.MAINTENANCE)
                .setMaintenanceMs(duration.toMillis())
                .build();
        return forApplications(
                router.change(ClusterGrpc.getChangeNodeMethod(), request).thenAccept(response -> {}));
    }

    @Override
    public CompletableFuture<Void> setMovesPaused(boolean paused) {
        PauseMovesRequest request =
                PauseMovesRequest.newBuilder().setPaused(paused).build();
        return forApplications(
                router.change(ClusterGrpc.getPauseMovesMethod(), request).thenAccept(response -> {}));
    }

    @Override
    public CompletableFuture<Integer> reserveNodeId(NodeAddress raftAddress, int initialNodes) {
        ReserveNodeIdRequest request = ReserveNodeIdRequest.newBuilder()
                .setRaftAddress(raftAddress.toString())
                .setInitialNodes(initialNodes)
                .build();
        return forApplications(router.change(ClusterGrpc.getReserveNodeIdMethod(), request)
                .thenApply(ReserveNodeIdResponse::getNodeId));
    }

    private static PlacementDescription description(GetMetadataResponse response) {
        List<PartitionInfo> partitions = response.getTopicsList().stream()
                .map(TopicInfo::getPartitionsList)
                .flatMap(List::stream)
                .toList();
        return new PlacementDescription(
                response.getNodesList().stream()
                        .sorted(Comparator.comparingInt(NodeInfo::getNodeId))
                        .map(node -> member(node, partitions))
                        .toList(),
                moves(response.getMovesList()),
                response.getMovesPaused());
    }

    private static PlacementDescription.Member member(NodeInfo node, List<PartitionInfo> partitions) {
        return new PlacementDescription.Member(
                node.getNodeId(),
                ClientWire.address(node.getHost(), node.getPort()),
                switch (node.getState()) {
                    case DRAINING -> PlacementDescription.State.DRAINING;
                    case LEAVING -> PlacementDescription.State.LEAVING;
                    case DOWN -> PlacementDescription.State.DOWN;
                    case ACTIVE, UNRECOGNIZED -> PlacementDescription.State.ACTIVE;
                },
                (int) partitions.stream()
                        .filter(partition -> partition.getReplicasList().contains(node.getNodeId()))
                        .count(),
                (int) partitions.stream()
                        .filter(partition -> partition.getLeaderId() == node.getNodeId())
                        .count(),
                Descriptions.maintenanceUntil(node));
    }

    private static List<ReplicaMove> moves(List<io.raftlog.protocol.v1.ReplicaMove> moves) {
        return moves.stream().map(RoutedPlacement::move).toList();
    }

    private static ReplicaMove move(io.raftlog.protocol.v1.ReplicaMove move) {
        return new ReplicaMove(
                new TopicPartition(move.getTopic(), move.getPartition()),
                move.getFromList(),
                move.getToList(),
                Descriptions.nodeId(move.getIncoming()),
                Descriptions.nodeId(move.getOutgoing()),
                switch (move.getPhase()) {
                    case QUEUED -> ReplicaMove.Phase.QUEUED;
                    case COPYING -> ReplicaMove.Phase.COPYING;
                    case REVERTING -> ReplicaMove.Phase.REVERTING;
                    case REMOVING -> ReplicaMove.Phase.REMOVING;
                    case WIPING -> ReplicaMove.Phase.WIPING;
                    case RECOVERING -> ReplicaMove.Phase.RECOVERING;
                    case PHASE_UNKNOWN, UNRECOGNIZED -> ReplicaMove.Phase.REORDERED;
                },
                switch (move.getReason()) {
                    case REQUESTED, UNRECOGNIZED -> ReplicaMove.Reason.REQUESTED;
                    case DRAIN -> ReplicaMove.Reason.DRAIN;
                    case NODE_DOWN -> ReplicaMove.Reason.NODE_DOWN;
                    case REPLENISH -> ReplicaMove.Reason.REPLENISH;
                    case BALANCE -> ReplicaMove.Reason.BALANCE;
                    case REBUILD -> ReplicaMove.Reason.REBUILD;
                });
    }

    private <T> CompletableFuture<T> forApplications(CompletableFuture<T> future) {
        return Failures.forApplications(future, callbacks);
    }
}
