package io.raftlog.client.internal.admin;

import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.admin.GroupRebalance;
import io.raftlog.client.admin.OffsetReset;
import io.raftlog.client.routing.CallFailedException;
import io.raftlog.client.routing.ClientWire;
import io.raftlog.client.routing.ClusterRouter;
import io.raftlog.client.routing.Failure;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.DeleteGroupRequest;
import io.raftlog.protocol.v1.DescribeGroupRequest;
import io.raftlog.protocol.v1.GetGroupHistoryRequest;
import io.raftlog.protocol.v1.GetGroupLagRequest;
import io.raftlog.protocol.v1.GetGroupLagResponse;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.ListGroupsRequest;
import io.raftlog.protocol.v1.ResetOffsetsRequest;
import io.raftlog.protocol.v1.TopicToReset;
import io.raftlog.protocol.v1.UndoResetRequest;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Describes and changes consumer groups at their coordinator. */
final class GroupQueries {
    private final ClusterRouter router;

    GroupQueries(ClusterRouter router) {
        this.router = router;
    }

    CompletableFuture<List<GroupListing>> list() {
        return router.callCoordinator(GroupsGrpc.getListGroupsMethod(), ListGroupsRequest.getDefaultInstance())
                .thenApply(response -> response.getGroupsList().stream()
                        .map(group -> new GroupListing(
                                group.getGroupId(), GroupDescriptions.state(group.getState()), group.getMembers()))
                        .toList());
    }

    CompletableFuture<GroupDescription> describe(String groupId) {
        return router.callCoordinator(
                        GroupsGrpc.getDescribeGroupMethod(),
                        DescribeGroupRequest.newBuilder().setGroupId(groupId).build())
                .thenApply(response -> GroupDescriptions.group(response.getGroup()));
    }

    CompletableFuture<GroupLag> lag(String groupId) {
        return router.callCoordinator(
                        GroupsGrpc.getGetGroupLagMethod(),
                        GetGroupLagRequest.newBuilder().addGroupIds(groupId).build(),
                        GroupQueries::checkGroupErrors,
                        router.requestTimeout())
                .thenApply(response -> {
                    if (response.getGroupsCount() != 1) {
                        throw new CallFailedException(Failure.of(
                                ErrorCode.INTERNAL,
                                "requested the lag of one group, got " + response.getGroupsCount()));
                    }
                    return GroupDescriptions.lag(response.getGroups(0));
                });
    }

    /** Throws the error of any group entry. A node that is no longer the coordinator reports its error there. */
    static GetGroupLagResponse checkGroupErrors(GetGroupLagResponse response) {
        response.getGroupsList().forEach(ClientWire::checkError);
        return response;
    }

    CompletableFuture<List<GroupRebalance>> history(String groupId, int limit) {
        return router.callCoordinator(
                        GroupsGrpc.getGetGroupHistoryMethod(),
                        GetGroupHistoryRequest.newBuilder()
                                .setGroupId(groupId)
                                .setLimit(limit)
                                .build())
                .thenApply(response -> response.getRebalancesList().stream()
                        .map(GroupDescriptions::rebalance)
                        .toList());
    }

    CompletableFuture<OffsetReset> reset(
            String groupId, OffsetReset.Scope scope, OffsetReset.Target target, ChangeMode mode) {
        ResetOffsetsRequest.Builder request =
                ResetOffsetsRequest.newBuilder().setGroupId(groupId).setApply(mode == ChangeMode.APPLY);
        scope.topics()
                .forEach((topic, partitions) -> request.addTopics(
                        TopicToReset.newBuilder().setTopic(topic).addAllPartitions(partitions)));
        if (target instanceof OffsetReset.Target.Beginning) {
            request.setEarliest(true);
        } else if (target instanceof OffsetReset.Target.End) {
            request.setLatest(true);
        } else if (target instanceof OffsetReset.Target.Offset to) {
            request.setOffset(to.offset());
        } else if (target instanceof OffsetReset.Target.Time to) {
            request.setTimestamp(to.time().toEpochMilli());
        } else if (target instanceof OffsetReset.Target.By by) {
            request.setShiftBy(by.records());
        } else {
            throw new AssertionError(target);
        }
        return router.changeAtCoordinator(GroupsGrpc.getResetOffsetsMethod(), request.build())
                .thenApply(response -> new OffsetReset(
                        groupId,
                        response.getApplied(),
                        GroupDescriptions.moves(response.getMovesList()),
                        Optional.empty()));
    }

    CompletableFuture<OffsetReset> undo(String groupId, ChangeMode mode) {
        return router.changeAtCoordinator(
                        GroupsGrpc.getUndoResetMethod(),
                        UndoResetRequest.newBuilder()
                                .setGroupId(groupId)
                                .setApply(mode == ChangeMode.APPLY)
                                .build())
                .thenApply(response -> new OffsetReset(
                        groupId,
                        response.getApplied(),
                        GroupDescriptions.moves(response.getMovesList()),
                        Optional.of(Instant.ofEpochMilli(response.getResetAtMs()))));
    }

    CompletableFuture<Void> delete(String groupId) {
        return router.changeAtCoordinator(
                        GroupsGrpc.getDeleteGroupMethod(),
                        DeleteGroupRequest.newBuilder().setGroupId(groupId).build())
                .thenAccept(response -> {});
    }
}
