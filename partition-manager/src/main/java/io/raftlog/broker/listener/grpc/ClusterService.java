package io.raftlog.broker.listener.grpc;

import static io.raftlog.broker.access.Permission.Operation.ALTER;
import static io.raftlog.broker.access.Permission.Operation.ALTER_CONFIGS;
import static io.raftlog.broker.access.Permission.Operation.CREATE;
import static io.raftlog.broker.access.Permission.Operation.DELETE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE_CONFIGS;

import io.raftlog.broker.access.Permission;
import io.raftlog.broker.access.Permission.Resource;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.Handlers;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.DeleteTopicResponse;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.TopicDefaultsResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Binds the gRPC service for nodes, topics and replicas. */
final class ClusterService {
    private ClusterService() {}

    static void bind(GrpcEndpoints endpoints, Handlers handlers) {
        Api api = endpoints.api();
        endpoints.unary(
                ClusterGrpc.getGetMetadataMethod(),
                ClusterService::permissions,
                (caller, request) ->
                        handlers.metadata().describe(request, api.view(caller), endpoints.executorOf(caller)));
        endpoints.unary(
                ClusterGrpc.getGetNodeStatusMethod(),
                /* requiresReadyNode= */ false,
                request -> List.of(
                        request.getTopicId().isEmpty()
                                ? DESCRIBE.cluster()
                                : DESCRIBE.topic(Protos.uuid("topic_id", request.getTopicId()))),
                (caller, request) -> CompletableFuture.completedFuture(
                        api.view(caller).filter(handlers.nodeStatus().handle(request))),
                GrpcEndpoints.errorField(ClusterGrpc.getGetNodeStatusMethod()));
        endpoints.unary(
                ClusterGrpc.getCreateTopicMethod(),
                request -> List.of(CREATE.topic(request.getName())),
                (caller, request) -> handlers.topics()
                        .create(caller, request, List.of())
                        .thenApply(created -> created.toBuilder()
                                .setTopic(api.view(caller).filter(created.getTopic()))
                                .build()));
        endpoints.unary(
                ClusterGrpc.getAlterTopicMethod(),
                ClusterService::permissions,
                (caller, request) -> handlers.topics()
                        .alter(caller, request, List.of())
                        .thenApply(altered -> altered.toBuilder()
                                .setTopic(api.view(caller).filter(altered.getTopic()))
                                .build()));
        endpoints.unary(
                ClusterGrpc.getDeleteTopicMethod(),
                request -> List.of(DELETE.topic(request.getName())),
                (caller, request) -> handlers.topics()
                        .delete(request.getName(), request.getDryRun())
                        .thenApply(deleted -> DeleteTopicResponse.getDefaultInstance()));
        endpoints.unary(
                ClusterGrpc.getGetTopicDefaultsMethod(),
                request -> List.of(DESCRIBE_CONFIGS.cluster()),
                (caller, request) -> handlers.configs().topicDefaults().thenApply(ClusterService::defaults));
        endpoints.unary(
                ClusterGrpc.getAlterTopicDefaultsMethod(),
                request -> List.of(ALTER_CONFIGS.cluster()),
                (caller, request) ->
                        handlers.configs().alterTopicDefaults(caller, request).thenApply(ClusterService::defaults));
        endpoints.bulk(
                ClusterGrpc.getGetCompactionMethod(),
                request -> List.of((request.getWithoutDelay() ? ALTER : DESCRIBE)
                        .topic(Protos.uuid("topic_id", request.getTopicId()))),
                (caller, request) ->
                        CompletableFuture.completedFuture(handlers.compaction().handle(request)));
        endpoints.unary(
                ClusterGrpc.getSkipLostRecordsMethod(),
                request -> List.of(DELETE.topic(
                        Protos.uuid("topic_id", request.getPartition().getTopicId()))),
                (caller, request) -> handlers.skip().handle(request));
        endpoints.unary(
                ClusterGrpc.getMoveReplicasMethod(),
                request -> List.of(ALTER.cluster()),
                (caller, request) -> handlers.membership()
                        .move(request)
                        .thenApply(plan -> plan.toBuilder()
                                .clearMoves()
                                .addAllMoves(api.view(caller).filterMoves(plan.getMovesList()))
                                .build()));
        endpoints.unary(
                ClusterGrpc.getCancelMoveMethod(),
                request -> List.of(ALTER.cluster()),
                (caller, request) -> handlers.membership().cancel(request));
        endpoints.unary(
                ClusterGrpc.getPauseMovesMethod(),
                request -> List.of(ALTER.cluster()),
                (caller, request) -> handlers.membership().pauseMoves(request));
        endpoints.unary(
                ClusterGrpc.getReserveNodeIdMethod(),
                request -> List.of(ALTER.cluster()),
                (caller, request) -> handlers.membership().reserveNodeId(request));
        endpoints.unary(
                ClusterGrpc.getChangeNodeMethod(),
                request -> List.of(ALTER.cluster()),
                (caller, request) -> handlers.membership()
                        .changeNode(request)
                        .thenApply(plan -> plan.toBuilder()
                                .clearMoves()
                                .addAllMoves(api.view(caller).filterMoves(plan.getMovesList()))
                                .build()));
        endpoints.unary(
                ClusterGrpc.getRaiseLevelMethod(),
                request -> List.of(ALTER.cluster()),
                (caller, request) -> handlers.membership().raiseLevel());
        endpoints.unary(
                ClusterGrpc.getRecoverMethod(),
                /* requiresReadyNode= */ false,
                // The plan names every topic that loses records, and a filtered plan would hide a loss.
                request -> List.of(ALTER.cluster(), DESCRIBE.allTopics()),
                (caller, request) -> handlers.recovery().handle(request),
                GrpcEndpoints.errorField(ClusterGrpc.getRecoverMethod()));
    }

    private static TopicDefaultsResponse defaults(Map<String, String> configs) {
        return TopicDefaultsResponse.newBuilder().putAllConfigs(configs).build();
    }

    private static List<Permission> permissions(GetMetadataRequest request) {
        return DESCRIBE.topics(request.getTopicsList(), Resource.Topic::new);
    }

    private static List<Permission> permissions(AlterTopicRequest request) {
        Permission configs = ALTER_CONFIGS.topic(request.getName());
        if (request.getPartitions() == 0) {
            return List.of(configs);
        }
        Permission partitions = ALTER.topic(request.getName());
        return request.getSetConfigsCount() + request.getUnsetConfigsCount() == 0
                ? List.of(partitions)
                : List.of(partitions, configs);
    }
}
