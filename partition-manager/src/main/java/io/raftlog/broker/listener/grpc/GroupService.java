package io.raftlog.broker.listener.grpc;

import static io.raftlog.broker.access.Permission.Operation.ALTER_CONFIGS;
import static io.raftlog.broker.access.Permission.Operation.DELETE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.READ;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.ConfigHandler;
import io.raftlog.broker.api.GroupHandler;
import io.raftlog.broker.api.TransactionHandler;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.protocol.v1.CommitOffsetsRequest;
import io.raftlog.protocol.v1.FetchOffsetsRequest;
import io.raftlog.protocol.v1.GroupsGrpc;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Binds the {@code Groups} service to its handler, and declares the permissions of each method. */
final class GroupService {
    /**
     * How many lag queries, each for one group, may run concurrently. One at a time would be too slow, because a
     * query waits a second or more if a partition has no leader.
     */
    private static final int LAG_QUEUES = 32;

    private GroupService() {}

    static void bind(GrpcEndpoints endpoints, GroupHandler groups, ConfigHandler configs) {
        Api api = endpoints.api();
        endpoints.unary(
                GroupsGrpc.getGroupHeartbeatMethod(),
                request -> Stream.concat(
                                Stream.of(READ.group(request.getGroupId())),
                                request.getSubscription().getTopicsList().stream()
                                        .map(DESCRIBE::topic))
                        .toList(),
                (caller, request) -> groups.heartbeat(caller, request).thenApply(api.view(caller)::requireShown));
        endpoints.longPoll(
                GroupsGrpc.getAwaitAssignmentChangeMethod(),
                request -> List.of(READ.group(request.getGroupId())),
                (caller, request) -> groups.awaitAssignmentChange(request, api.view(caller)));
        endpoints.unary(
                GroupsGrpc.getCommitOffsetsMethod(),
                GroupService::commitPermissions,
                (caller, request) -> groups.commitOffsets(request, api.view(caller)));
        endpoints.unary(
                GroupsGrpc.getFetchOffsetsMethod(),
                GroupService::fetchPermissions,
                (caller, request) -> groups.fetchOffsets(request)
                        .thenApply(offsets -> api.view(caller).filter(offsets, request.getPartitionsCount() > 0)));
        endpoints.bulk(
                GroupsGrpc.getListGroupsMethod(),
                request -> List.of(),
                (caller, request) -> groups.list().thenApply(api.view(caller)::filter));
        endpoints.bulk(
                GroupsGrpc.getDescribeGroupMethod(),
                request -> List.of(DESCRIBE.group(request.getGroupId())),
                (caller, request) -> groups.describe(request).thenApply(api.view(caller)::filter));
        endpoints.bulk(
                GroupsGrpc.getGetGroupLagMethod(),
                (caller, request) -> request.getGroupIdsCount() == 1
                        ? Math.floorMod(request.getGroupIds(0).hashCode(), LAG_QUEUES)
                        : LAG_QUEUES,
                request ->
                        request.getGroupIdsList().stream().map(DESCRIBE::group).toList(),
                (caller, request) -> groups.lag(request, api.view(caller)));
        endpoints.bulk(
                GroupsGrpc.getGetGroupHistoryMethod(),
                request -> List.of(DESCRIBE.group(request.getGroupId())),
                (caller, request) -> groups.history(request));
        endpoints.bulk(
                GroupsGrpc.getResetOffsetsMethod(),
                request -> Stream.concat(
                                Stream.of(resetPermission(request.getGroupId(), request.getApply())),
                                request.getTopicsList().stream().map(topic -> READ.topic(topic.getTopic())))
                        .toList(),
                (caller, request) -> groups.resetOffsets(request, caller, requireRead(api, caller, "ResetOffsets")));
        endpoints.bulk(
                GroupsGrpc.getUndoResetMethod(),
                request -> List.of(resetPermission(request.getGroupId(), request.getApply())),
                (caller, request) -> groups.undoReset(request, requireRead(api, caller, "UndoReset")));
        endpoints.unary(
                GroupsGrpc.getDeleteGroupMethod(),
                request -> List.of(DELETE.group(request.getGroupId())),
                (caller, request) -> groups.delete(request));
        endpoints.bulk(
                GroupsGrpc.getListGroupConfigsMethod(),
                request -> List.of(),
                (caller, request) -> configs.listGroups().thenApply(api.view(caller)::filter));
        endpoints.unary(
                GroupsGrpc.getSetGroupConfigsMethod(),
                request -> List.of(ALTER_CONFIGS.group(request.getGroup().getGroupId())),
                (caller, request) -> configs.setGroup(request));
    }

    private static Permission resetPermission(String groupId, boolean apply) {
        return apply ? READ.offsetReset(groupId) : READ.group(groupId);
    }

    /** Checks the topics that only the group's offsets name. */
    private static Consumer<UUID> requireRead(Api api, Caller caller, String request) {
        return topic -> RequestException.throwIfPresent(api.admit(caller, request, READ.topic(topic)));
    }

    /** A member's request can abort the transactions of former members, so it needs more than Describe. */
    private static List<Permission> fetchPermissions(FetchOffsetsRequest request) {
        return Stream.concat(
                        Stream.of((request.getMemberId().isEmpty() ? DESCRIBE : READ).group(request.getGroupId())),
                        request.getPartitionsList().stream()
                                .map(partition -> DESCRIBE.topic(
                                        Protos.partitionId(partition).topicId())))
                .toList();
    }

    private static List<Permission> commitPermissions(CommitOffsetsRequest request) {
        List<Permission> permissions = new ArrayList<>();
        permissions.add(
                resetPermission(request.getGroupId(), request.getMemberId().isEmpty()));
        request.getOffsetsList().stream()
                .map(offset -> Protos.partitionId(offset.getPartition()).topicId())
                .distinct()
                .forEach(topic -> permissions.add(READ.topic(topic)));
        if (request.hasTransaction()) {
            permissions.add(
                    TransactionHandler.permission(request.getTransaction().getTransactionalId()));
        }
        return permissions;
    }
}
