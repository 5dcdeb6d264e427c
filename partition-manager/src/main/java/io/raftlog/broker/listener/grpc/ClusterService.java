package io.raftlog.broker.listener.grpc;

import io.grpc.stub.StreamObserver;
import io.raftlog.broker.api.AlterTopicHandler.TopicChange;
import io.raftlog.broker.api.ClusterStatus;
import io.raftlog.broker.api.CompactionHandler;
import io.raftlog.broker.api.CreateTopicHandler.NewTopic;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.api.LocalNodeStatus;
import io.raftlog.broker.api.TopicStatus;
import io.raftlog.broker.cluster.liveness.PeerHealth;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.format.Format;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.AlterTopicResponse;
import io.raftlog.protocol.v1.CancelMoveRequest;
import io.raftlog.protocol.v1.CancelMoveResponse;
import io.raftlog.protocol.v1.ChangeNodeRequest;
import io.raftlog.protocol.v1.ChangeNodeResponse;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.CreateTopicResponse;
import io.raftlog.protocol.v1.DeleteTopicRequest;
import io.raftlog.protocol.v1.DeleteTopicResponse;
import io.raftlog.protocol.v1.FollowerStatus;
import io.raftlog.protocol.v1.GetCompactionRequest;
import io.raftlog.protocol.v1.GetCompactionResponse;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.GetNodeStatusResponse;
import io.raftlog.protocol.v1.MoveReplicasRequest;
import io.raftlog.protocol.v1.MoveReplicasResponse;
import io.raftlog.protocol.v1.Notice;
import io.raftlog.protocol.v1.PeerStatus;
import io.raftlog.protocol.v1.QuarantinedReplica;
import io.raftlog.protocol.v1.RaiseLevelRequest;
import io.raftlog.protocol.v1.RaiseLevelResponse;
import io.raftlog.protocol.v1.ReplicaCompaction;
import io.raftlog.protocol.v1.ReplicaStatus;
import io.raftlog.protocol.v1.TopicInfo;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Nodes, topics and replicas, and changes to them.
 *
 * <p>Thread-safe.
 */
final class ClusterService extends ClusterGrpc.ClusterImplBase {
    private final Handlers handlers;

    ClusterService(Handlers handlers) {
        this.handlers = handlers;
    }

    @Override
    public void getMetadata(GetMetadataRequest request, StreamObserver<GetMetadataResponse> out) {
        Calls.answer(
                "getMetadata",
                out,
                () -> request.getUpToDate()
                        ? handlers.metadata().upToDate(request.getTopicsList())
                        : handlers.metadata().handle(request.getTopicsList()),
                ClusterService::metadataResponse,
                error -> GetMetadataResponse.newBuilder().setError(error).build());
    }

    @Override
    public void getNodeStatus(GetNodeStatusRequest request, StreamObserver<GetNodeStatusResponse> out) {
        // The response has no field for an error, so a failure becomes a gRPC status.
        LocalNodeStatus status = handlers.nodeStatus().handle();
        out.onNext(statusResponse(status).toBuilder()
                .setClusterLevel(handlers.clusterLevel().level())
                .setNewestLevel(Format.NEWEST_LEVEL)
                .setMaxHeapBytes(Runtime.getRuntime().maxMemory())
                .setJavaVersion(System.getProperty("java.version"))
                .build());
        out.onCompleted();
    }

    @Override
    public void createTopic(CreateTopicRequest request, StreamObserver<CreateTopicResponse> out) {
        Calls.answer(
                "createTopic",
                out,
                () -> handlers.createTopic()
                        .handle(new NewTopic(
                                request.getName(),
                                request.getPartitions(),
                                request.getReplicationFactor(),
                                request.getConfigsMap(),
                                request.getDryRun())),
                topic -> CreateTopicResponse.newBuilder()
                        .setTopic(CommonWire.topic(topic))
                        .build(),
                error -> CreateTopicResponse.newBuilder().setError(error).build());
    }

    @Override
    public void alterTopic(AlterTopicRequest request, StreamObserver<AlterTopicResponse> out) {
        Calls.answer(
                "alterTopic",
                out,
                () -> handlers.alterTopic()
                        .handle(new TopicChange(
                                request.getName(),
                                request.getSetConfigsMap(),
                                Set.copyOf(request.getUnsetConfigsList()),
                                request.getPartitions(),
                                request.getAcceptKeyOrderBreak(),
                                request.getDryRun())),
                topic -> AlterTopicResponse.newBuilder()
                        .setTopic(CommonWire.topic(topic))
                        .build(),
                error -> AlterTopicResponse.newBuilder().setError(error).build());
    }

    @Override
    public void deleteTopic(DeleteTopicRequest request, StreamObserver<DeleteTopicResponse> out) {
        Calls.answer(
                "deleteTopic",
                out,
                () -> handlers.deleteTopic().handle(request.getName(), request.getDryRun()),
                topic -> DeleteTopicResponse.getDefaultInstance(),
                error -> DeleteTopicResponse.newBuilder().setError(error).build());
    }

    @Override
    public void getCompaction(GetCompactionRequest request, StreamObserver<GetCompactionResponse> out) {
        Calls.answer(
                "getCompaction",
                out,
                () -> CompletableFuture.completedFuture(handlers.compaction()
                        .handle(CommonWire.uuid("topic_id", request.getTopicId()), request.getWithoutDelay())),
                ClusterService::compactionResponse,
                error -> GetCompactionResponse.newBuilder().setError(error).build());
    }

    private static GetCompactionResponse compactionResponse(List<CompactionHandler.Replica> replicas) {
        GetCompactionResponse.Builder wire = GetCompactionResponse.newBuilder();
        for (CompactionHandler.Replica replica : replicas) {
            wire.addReplicas(ReplicaCompaction.newBuilder()
                    .setPartition(replica.partition())
                    .setFirstDirtyOffset(replica.status().firstDirtyOffset())
                    .setTouchableOffset(replica.status().touchableOffset())
                    .setHighWatermark(replica.status().highWatermark())
                    .setAsked(replica.status().asked())
                    .setWorking(replica.status().working()));
        }
        return wire.build();
    }

    @Override
    public void moveReplicas(MoveReplicasRequest request, StreamObserver<MoveReplicasResponse> out) {
        Calls.answer(
                "moveReplicas",
                out,
                () -> request.getEvenOut()
                        ? handlers.membership().evenOut(request.getDryRun())
                        : handlers.membership().move(MembershipWire.targets(request), request.getDryRun()),
                moves -> MoveReplicasResponse.newBuilder()
                        .addAllMoves(MembershipWire.moves(moves))
                        .build(),
                error -> MoveReplicasResponse.newBuilder().setError(error).build());
    }

    @Override
    public void cancelMove(CancelMoveRequest request, StreamObserver<CancelMoveResponse> out) {
        Calls.answer(
                "cancelMove",
                out,
                () -> handlers.membership().cancel(request.getTopic(), request.getPartition()),
                moves -> CancelMoveResponse.getDefaultInstance(),
                error -> CancelMoveResponse.newBuilder().setError(error).build());
    }

    @Override
    public void changeNode(ChangeNodeRequest request, StreamObserver<ChangeNodeResponse> out) {
        Calls.answer(
                "changeNode",
                out,
                () -> handlers.membership()
                        .change(request.getNodeId(), MembershipWire.change(request), request.getDryRun()),
                moves -> ChangeNodeResponse.newBuilder()
                        .addAllMoves(MembershipWire.moves(moves))
                        .build(),
                error -> ChangeNodeResponse.newBuilder().setError(error).build());
    }

    @Override
    public void raiseLevel(RaiseLevelRequest request, StreamObserver<RaiseLevelResponse> out) {
        Calls.answer(
                "raiseLevel",
                out,
                () -> handlers.clusterLevel().raise(),
                level -> RaiseLevelResponse.newBuilder().setLevel(level).build(),
                error -> RaiseLevelResponse.newBuilder().setError(error).build());
    }

    private static GetMetadataResponse metadataResponse(ClusterStatus cluster) {
        return GetMetadataResponse.newBuilder()
                .setClusterId(cluster.clusterId())
                .setNodeId(cluster.nodeId())
                .setMetadataLeaderId(cluster.metadataLeaderId())
                .setMetadataVersion(cluster.metadataVersion())
                .addAllNodes(cluster.nodes().stream().map(MembershipWire::node).toList())
                .addAllAwaitedNodes(
                        cluster.awaited().stream().map(MembershipWire::awaited).toList())
                .addAllMoves(MembershipWire.moves(cluster.moves()))
                .addAllTopics(
                        cluster.topics().stream().map(ClusterService::topic).toList())
                .build();
    }

    private static TopicInfo topic(ClusterStatus.NamedTopic topic) {
        if (topic.description() instanceof Answer.Given<TopicStatus> given) {
            return CommonWire.topic(given.value());
        }
        return TopicInfo.newBuilder()
                .setName(topic.name())
                .setError(CommonWire.error((Answer.Refused<TopicStatus>) topic.description()))
                .build();
    }

    private static GetNodeStatusResponse statusResponse(LocalNodeStatus status) {
        return GetNodeStatusResponse.newBuilder()
                .setNodeId(status.nodeId())
                .setClusterId(status.clusterId())
                .setVersion(status.version())
                .setUptimeMs(status.uptime().toMillis())
                .setPid(status.pid())
                .setReady(status.ready())
                .setMetadataLeaderId(status.metadataLeaderId())
                .addAllReplicas(
                        status.replicas().stream().map(ClusterService::replica).toList())
                .addAllNotices(
                        status.notices().stream().map(ClusterService::notice).toList())
                .addAllPeers(status.peers().stream().map(ClusterService::peer).toList())
                .addAllQuarantined(status.quarantined().entrySet().stream()
                        .map(replica -> QuarantinedReplica.newBuilder()
                                .setPartition(CommonWire.partitionId(replica.getKey()))
                                .setReason(replica.getValue())
                                .build())
                        .toList())
                .build();
    }

    private static Notice notice(StatusNotice notice) {
        return Notice.newBuilder()
                .setCode(notice.code().id())
                .setMessage(notice.message())
                .setHint(notice.hint())
                .setOver(notice.over())
                .build();
    }

    private static PeerStatus peer(PeerHealth peer) {
        return PeerStatus.newBuilder()
                .setNodeId(peer.nodeId())
                .setSuspected(peer.state() == PeerHealth.State.SUSPECTED)
                .setQuietMs(peer.quietMs())
                .setReason(peer.reason())
                .build();
    }

    private static ReplicaStatus replica(LocalNodeStatus.Replica replica) {
        PartitionReplica.Status status = replica.status();
        return ReplicaStatus.newBuilder()
                .setPartition(CommonWire.partitionId(replica.partition()))
                .setLeader(status.leader())
                .setWritable(status.writable())
                .setLeaderId(status.leaderId())
                .setLeaderEpoch(status.leaderEpoch())
                .setLogStartOffset(status.logStartOffset())
                .setHighWatermark(status.highWatermark())
                .setLogEndOffset(status.logEndOffset())
                .setSizeBytes(status.sizeBytes())
                .addAllFollowers(status.followers().stream()
                        .map(follower -> FollowerStatus.newBuilder()
                                .setNodeId(follower.nodeId())
                                .setEntriesBehind(follower.entriesBehind())
                                .setLastContactMs(follower.lastContactMs())
                                .build())
                        .toList())
                .build();
    }
}
