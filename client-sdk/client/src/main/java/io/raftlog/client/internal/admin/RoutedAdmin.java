package io.raftlog.client.internal.admin;

import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.CompactionReport;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.DeadRecords;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupLagListing;
import io.raftlog.client.admin.GroupListing;
import io.raftlog.client.admin.GroupRebalance;
import io.raftlog.client.admin.LostOutcome;
import io.raftlog.client.admin.LostRecords;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.OffsetReset;
import io.raftlog.client.admin.Placement;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.Security;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.TopicChange;
import io.raftlog.client.admin.TopicDescription;
import io.raftlog.client.admin.TransactionListing;
import io.raftlog.client.internal.routing.CachedCluster;
import io.raftlog.client.internal.routing.CachedTopic;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.common.Futures;
import io.raftlog.model.Acl.Operation;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AbortTransactionRequest;
import io.raftlog.protocol.v1.AlterTopicDefaultsRequest;
import io.raftlog.protocol.v1.AlterTopicRequest;
import io.raftlog.protocol.v1.AlterTopicResponse;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CreateTopicRequest;
import io.raftlog.protocol.v1.CreateTopicResponse;
import io.raftlog.protocol.v1.DeleteGroupRequest;
import io.raftlog.protocol.v1.DeleteTopicRequest;
import io.raftlog.protocol.v1.DescribeGroupRequest;
import io.raftlog.protocol.v1.GetGroupHistoryRequest;
import io.raftlog.protocol.v1.GetGroupLagRequest;
import io.raftlog.protocol.v1.GetNodeStatusRequest;
import io.raftlog.protocol.v1.GetTopicDefaultsRequest;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.ListGroupsRequest;
import io.raftlog.protocol.v1.ListTransactionsRequest;
import io.raftlog.protocol.v1.RaiseLevelRequest;
import io.raftlog.protocol.v1.RaiseLevelResponse;
import io.raftlog.protocol.v1.ResetOffsetsRequest;
import io.raftlog.protocol.v1.ResetPlan;
import io.raftlog.protocol.v1.SkipLostRecordsRequest;
import io.raftlog.protocol.v1.TopicDefaultsResponse;
import io.raftlog.protocol.v1.TopicInfo;
import io.raftlog.protocol.v1.TopicToReset;
import io.raftlog.protocol.v1.TransactionsGrpc;
import io.raftlog.protocol.v1.TrimPartitionRequest;
import io.raftlog.protocol.v1.TrimPartitionResponse;
import io.raftlog.protocol.v1.UndoResetRequest;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** Sends admin calls through a {@link ClusterRouter}. */
public final class RoutedAdmin implements Admin {
    private final ClusterRouter router;

    private final Executor callbacks;

    public RoutedAdmin(ClusterRouter router, Executor callbacks) {
        this.router = router;

        this.callbacks = callbacks;
    }

    @Override
    public CompletableFuture<Topic> createTopic(NewTopic topic, ChangeMode mode) {
        CreateTopicRequest request = CreateTopicRequest.newBuilder()
                .setName(topic.name())
                .setPartitions(topic.partitions().orElse(0))
                .setReplicationFactor(topic.replicationFactor().orElse(0))
                .putAllConfigs(topic.configs())
                .setDryRun(mode == ChangeMode.DRY_RUN)
                .build();
        return forApplications(router.change(ClusterGrpc.getCreateTopicMethod(), request)
                .thenApply(CreateTopicResponse::getTopic)
                .thenApply(created -> changed(created, mode)));
    }

    @Override
    public CompletableFuture<Topic> alterTopic(TopicChange change, ChangeMode mode) {
        AlterTopicRequest request = AlterTopicRequest.newBuilder()
                .setName(change.name())
                .putAllSetConfigs(change.setConfigs())
                .addAllUnsetConfigs(change.unsetConfigs())
                .setPartitions(change.partitions().orElse(0))
                .setAcceptKeyOrderBreak(change.acceptKeyOrderBreak())
                .setDryRun(mode == ChangeMode.DRY_RUN)
                .build();
        return forApplications(router.change(ClusterGrpc.getAlterTopicMethod(), request)
                .thenApply(AlterTopicResponse::getTopic)
                .thenApply(altered -> changed(altered, mode)));
    }

    @Override
    public CompletableFuture<Map<String, String>> topicDefaults() {
        return forApplications(
                router.change(ClusterGrpc.getGetTopicDefaultsMethod(), GetTopicDefaultsRequest.getDefaultInstance())
                        .thenApply(TopicDefaultsResponse::getConfigsMap));
    }

    @Override
    public CompletableFuture<Map<String, String>> alterTopicDefaults(
            Map<String, String> set, Set<String> unset, ChangeMode mode) {
        AlterTopicDefaultsRequest request = AlterTopicDefaultsRequest.newBuilder()
                .putAllSetConfigs(set)
                .addAllUnsetConfigs(unset)
                .setDryRun(mode == ChangeMode.DRY_RUN)
                .build();
        return forApplications(router.change(ClusterGrpc.getAlterTopicDefaultsMethod(), request)
                .thenApply(TopicDefaultsResponse::getConfigsMap));
    }

    @Override
    public CompletableFuture<Void> deleteTopic(String name, ChangeMode mode) {
        DeleteTopicRequest request = DeleteTopicRequest.newBuilder()
                .setName(name)
                .setDryRun(mode == ChangeMode.DRY_RUN)
                .build();
        return forApplications(router.change(ClusterGrpc.getDeleteTopicMethod(), request)
                .thenAccept(response -> {
                    if (mode == ChangeMode.APPLY) {
                        router.metadata().deleted(name);
                    }
                }));
    }

    @Override
    public CompletableFuture<Integer> raiseLevel() {
        return forApplications(router.change(ClusterGrpc.getRaiseLevelMethod(), RaiseLevelRequest.getDefaultInstance())
                .thenApply(RaiseLevelResponse::getLevel));
    }

    @Override
    public CompletableFuture<Long> trim(TopicPartition partition, long beforeOffset) {
        return forApplications(router.beforeOperation(
                        Operation.DELETE, partition.topic(), router.metadata().topicOf(partition))
                .thenCompose(topic -> trim(topic.partitionId(partition.partition()), beforeOffset)));
    }

    /** Trims the partition at its leader. Retries are safe, because the log start offset never decreases. */
    private CompletableFuture<Long> trim(PartitionId partition, long beforeOffset) {
        TrimPartitionRequest request = TrimPartitionRequest.newBuilder()
                .setPartition(ClientWire.encode(partition))
                .setBeforeOffset(beforeOffset)
                .build();
        return router.callLeader(
                partition, BrokerGrpc.getTrimPartitionMethod(), request, TrimPartitionResponse::getLogStartOffset);
    }

    @Override
    public CompletableFuture<List<LostRecords>> skipLostRecords(
            TopicPartition partition, LostRecords range, boolean force, ChangeMode mode) {
        return skipLostRecords(partition, range, force, LostOutcome.REFUSE, mode);
    }

    @Override
    public CompletableFuture<List<LostRecords>> skipLostRecords(
            TopicPartition partition, LostRecords range, boolean force, LostOutcome transactions, ChangeMode mode) {
        var request = SkipLostRecordsRequest.newBuilder()
                .setFromOffset(range.fromOffset())
                .setToOffset(range.toOffset())
                .setTransactions(
                        switch (transactions) {
                            case REFUSE -> SkipLostRecordsRequest.Outcome.OUTCOME_UNSPECIFIED;
                            case ABORT -> SkipLostRecordsRequest.Outcome.OUTCOME_ABORT;
                            case COMMIT -> SkipLostRecordsRequest.Outcome.OUTCOME_COMMIT;
                        })
                .setForce(force)
                .setDryRun(mode == ChangeMode.DRY_RUN);
        return forApplications(router.beforeOperation(
                        Operation.DELETE, partition.topic(), router.metadata().topicOf(partition))
                .thenCompose(topic -> new LostRecordsSkip(
                                router,
                                request.setPartition(ClientWire.encode(topic.partitionId(partition.partition())))
                                        .build())
                        .run(topic.partitions().get(partition.partition()).getReplicasList())));
    }

    @Override
    public CompletableFuture<CompactionReport> compaction(String topic) {
        return forApplications(
                router.metadata().lookUp(topic).thenCompose(found -> new CompactionQuery(router).run(found, false)));
    }

    @Override
    public CompletableFuture<CompactionReport> compactNow(String topic) {
        return forApplications(
                router.beforeOperation(Operation.ALTER, topic, router.metadata().lookUp(topic))
                        .thenCompose(found -> new CompactionQuery(router).run(found, true)));
    }

    @Override
    public CompletableFuture<List<Topic>> listTopics() {
        return forApplications(router.metadata()
                .all()
                .thenApply(view -> view.topics().values().stream()
                        .sorted(Comparator.comparing(CachedTopic::name))
                        .map(Descriptions::topic)
                        .toList()));
    }

    @Override
    public CompletableFuture<TopicDescription> describeTopic(String name) {
        return forApplications(router.metadata().lookUp(name).thenCompose(this::describe));
    }

    private CompletableFuture<TopicDescription> describe(CachedTopic topic) {
        Map<Integer, NodeAddress> nodes = router.metadata().view().nodes();
        List<CompletableFuture<Optional<NodeStatus>>> futures = topic.partitions().stream()
                .flatMap(partition -> partition.getReplicasList().stream())
                .distinct()
                .map(nodes::get)
                .filter(Objects::nonNull)
                .map(node -> requestStatus(
                                node,
                                GetNodeStatusRequest.newBuilder()
                                        .setTopicId(ByteStrings.of(topic.id()))
                                        .build())
                        .handle((status, thrown) -> Optional.ofNullable(status)))
                .toList();
        return Futures.all(futures).thenApply(statuses -> {
            Map<PartitionId, ReplicaStatus> leaders = new HashMap<>();
            List<NodeStatus> nodeStatuses =
                    statuses.stream().flatMap(Optional::stream).toList();
            nodeStatuses.stream()
                    .flatMap(node -> node.replicas().stream())
                    .filter(ReplicaStatus::leader)
                    .forEach(leader -> leaders.merge(
                            leader.partition(),
                            leader,
                            // If two replicas both claim to be the leader, the one with the higher term is the current
                            // leader.
                            (one, other) -> one.leaderEpoch() > other.leaderEpoch() ? one : other));
            return Descriptions.topic(
                    topic, leaders, nodeStatuses, router.metadata().view());
        });
    }

    @Override
    public CompletableFuture<ClusterDescription> describeCluster() {
        return forApplications(router.metadata().all().thenCompose(this::describe));
    }

    private CompletableFuture<ClusterDescription> describe(CachedCluster view) {
        List<CompletableFuture<ClusterDescription.Node>> futures = view.nodes().entrySet().stream()
                .map(node -> requestStatus(node.getValue())
                        .handle((status, thrown) -> new ClusterDescription.Node(
                                node.getKey(),
                                node.getValue(),
                                Optional.ofNullable(status),
                                thrown == null
                                        ? ""
                                        : CallFailedException.failureOf(thrown)
                                                .refusal()
                                                .message(),
                                view.member(node.getKey()).getRack(),
                                view.member(node.getKey()).getVoter(),
                                Descriptions.maintenanceUntil(view.member(node.getKey())))))
                .toList();
        Stream<ClusterDescription.Node> awaited = view.awaited().entrySet().stream()
                .map(node -> new ClusterDescription.Node(
                        node.getKey(),
                        node.getValue(),
                        Optional.empty(),
                        "it has not joined the cluster yet",
                        "",
                        true,
                        Optional.empty()));
        return Futures.all(futures).thenApply(nodes -> {
            // The view comes from one arbitrary node, which may have been cut off. The leader's own status is better.
            int leader = ClusterDescription.metadataLeaderAmong(nodes).orElse(view.metadataLeaderId());
            return new ClusterDescription(
                    view.clusterId(),
                    Descriptions.nodeId(leader),
                    Stream.concat(nodes.stream(), awaited)
                            .sorted(Comparator.comparingInt(ClusterDescription.Node::nodeId))
                            .toList());
        });
    }

    @Override
    public CompletableFuture<NodeStatus> nodeStatus(int nodeId) {
        return forApplications(router.metadata().all().thenCompose(view -> {
            NodeAddress address = view.nodes().get(nodeId);
            return address == null
                    ? CompletableFuture.failedFuture(new CallFailedException(Failure.of(
                            ErrorCode.NOT_FOUND,
                            "no node " + nodeId + "; there are "
                                    + view.nodes().keySet().stream().sorted().toList(),
                            "raftlog cluster info")))
                    : requestStatus(address);
        }));
    }

    @Override
    public CompletableFuture<NodeStatus> nodeStatus(NodeAddress address) {
        return forApplications(requestStatus(address));
    }

    @Override
    public CompletableFuture<List<GroupListing>> listGroups() {
        return forApplications(router.callCoordinator(
                        GroupsGrpc.getListGroupsMethod(), ListGroupsRequest.getDefaultInstance())
                .thenApply(response -> response.getGroupsList().stream()
                        .map(group -> new GroupListing(
                                group.getGroupId(),
                                GroupDescriptions.state(group.getState()),
                                group.getMembers(),
                                group.getQueue()))
                        .toList()));
    }

    @Override
    public CompletableFuture<GroupDescription> describeGroup(String groupId) {
        return forApplications(router.callCoordinator(
                        GroupsGrpc.getDescribeGroupMethod(),
                        DescribeGroupRequest.newBuilder().setGroupId(groupId).build())
                .thenApply(response -> GroupDescriptions.group(response.getGroup())));
    }

    @Override
    public CompletableFuture<GroupLag> groupLag(String groupId) {
        return forApplications(router.callCoordinator(
                        GroupsGrpc.getGetGroupLagMethod(),
                        GetGroupLagRequest.newBuilder().addGroupIds(groupId).build(),
                        GroupDescriptions::checkGroupErrors,
                        router.requestTimeout())
                .thenApply(response -> {
                    if (response.getGroupsCount() != 1) {
                        throw new CallFailedException(Failure.of(
                                ErrorCode.INTERNAL,
                                "requested the lag of one group, got " + response.getGroupsCount()));
                    }
                    return GroupDescriptions.lag(response.getGroups(0));
                }));
    }

    @Override
    public CompletableFuture<List<GroupLagListing>> listGroupLags() {
        return forApplications(router.callCoordinatorInBulk(
                GroupsGrpc.getGetGroupLagMethod(),
                GetGroupLagRequest.newBuilder().setByTopic(true).build(),
                GroupDescriptions::lagListings));
    }

    @Override
    public CompletableFuture<List<GroupRebalance>> groupHistory(String groupId, int limit) {
        return forApplications(router.callCoordinator(
                        GroupsGrpc.getGetGroupHistoryMethod(),
                        GetGroupHistoryRequest.newBuilder()
                                .setGroupId(groupId)
                                .setLimit(limit)
                                .build())
                .thenApply(response -> response.getRebalancesList().stream()
                        .map(GroupDescriptions::rebalance)
                        .toList()));
    }

    @Override
    public CompletableFuture<OffsetReset> resetOffsets(
            String groupId, OffsetReset.Scope scope, OffsetReset.Target target, ChangeMode mode) {
        ResetOffsetsRequest.Builder request =
                ResetOffsetsRequest.newBuilder().setGroupId(groupId).setApply(mode == ChangeMode.APPLY);
        scope.topics()
                .forEach((topic, partitions) -> request.addTopics(
                        TopicToReset.newBuilder().setTopic(topic).addAllPartitions(partitions)));
        switch (target) {
            case OffsetReset.Target.Beginning _ -> request.setEarliest(true);
            case OffsetReset.Target.End _ -> request.setLatest(true);
            case OffsetReset.Target.Offset to -> request.setOffset(to.offset());
            case OffsetReset.Target.Time to -> request.setTimestamp(to.time().toEpochMilli());
            case OffsetReset.Target.By by -> request.setShiftBy(by.records());
        }
        return reset(request.build());
    }

    @Override
    public CompletableFuture<OffsetReset> applyReset(OffsetReset plan) {
        if (plan.moves().stream().anyMatch(move -> !move.problem().isEmpty())) {
            throw new IllegalArgumentException("the plan has a move with a problem");
        }
        if (plan.undoneResetAt().isPresent()) {
            return undo(UndoResetRequest.newBuilder()
                    .setGroupId(plan.groupId())
                    .setApply(true)
                    .setPlan(encode(plan))
                    .setResetAtMs(plan.undoneResetAt().get().toEpochMilli())
                    .build());
        }
        if (plan.moves().isEmpty()) {
            throw new IllegalArgumentException("the plan has no moves");
        }
        ResetOffsetsRequest.Builder request = ResetOffsetsRequest.newBuilder()
                .setGroupId(plan.groupId())
                .setApply(true)
                .setPlan(encode(plan));
        Map<String, TopicToReset.Builder> topics = new HashMap<>();
        for (OffsetReset.Move move : plan.moves()) {
            TopicPartition partition = move.partition();
            topics.computeIfAbsent(
                            partition.topic(),
                            topic -> request.addTopicsBuilder().setTopic(topic))
                    .addPartitions(partition.partition());
        }
        return reset(request.build());
    }

    private static ResetPlan encode(OffsetReset plan) {
        ResetPlan.Builder encoded = ResetPlan.newBuilder();
        for (OffsetReset.Move move : plan.moves()) {
            var partition = new PartitionId(move.topicId(), move.partition().partition());
            encoded.addMovesBuilder()
                    .setTopic(move.partition().topic())
                    .setPartition(ClientWire.encode(partition))
                    .setFromOffset(move.from().orElse(-1))
                    .setToOffset(move.to().orElse(-1));
        }
        return encoded.build();
    }

    private CompletableFuture<OffsetReset> reset(ResetOffsetsRequest request) {
        return forApplications(router.changeAtCoordinator(GroupsGrpc.getResetOffsetsMethod(), request)
                .thenApply(response -> new OffsetReset(
                        request.getGroupId(),
                        response.getApplied(),
                        GroupDescriptions.moves(response.getMovesList()),
                        Optional.empty())));
    }

    @Override
    public CompletableFuture<OffsetReset> undoReset(String groupId, ChangeMode mode) {
        return undo(UndoResetRequest.newBuilder()
                .setGroupId(groupId)
                .setApply(mode == ChangeMode.APPLY)
                .build());
    }

    private CompletableFuture<OffsetReset> undo(UndoResetRequest request) {
        return forApplications(router.changeAtCoordinator(GroupsGrpc.getUndoResetMethod(), request)
                .thenApply(response -> new OffsetReset(
                        request.getGroupId(),
                        response.getApplied(),
                        GroupDescriptions.moves(response.getMovesList()),
                        Optional.of(Instant.ofEpochMilli(response.getResetAtMs())))));
    }

    @Override
    public CompletableFuture<List<DeadRecords>> deadRecords(String queue, TopicPartition partition) {
        return deadRecords(queue, partition, 0, Integer.MAX_VALUE);
    }

    @Override
    public CompletableFuture<List<DeadRecords>> deadRecords(
            String queue, TopicPartition partition, long firstOffset, int maxRanges) {
        return forApplications(new DeadRecordCalls(router, queue).list(partition, firstOffset, maxRanges));
    }

    @Override
    public CompletableFuture<Long> retryDeadRecords(String queue, DeadRecords records) {
        return forApplications(new DeadRecordCalls(router, queue).retry(records));
    }

    @Override
    public CompletableFuture<Void> deleteGroup(String groupId) {
        return forApplications(router.changeAtCoordinator(
                        GroupsGrpc.getDeleteGroupMethod(),
                        DeleteGroupRequest.newBuilder().setGroupId(groupId).build())
                .thenAccept(response -> {}));
    }

    @Override
    public CompletableFuture<List<TransactionListing>> listTransactions() {
        return forApplications(router.callCoordinator(
                        TransactionsGrpc.getListTransactionsMethod(), ListTransactionsRequest.getDefaultInstance())
                .thenApply(response -> response.getTransactionsList().stream()
                        .map(Descriptions::transaction)
                        .toList()));
    }

    @Override
    public CompletableFuture<Void> abortTransaction(String id) {
        // Aborts a transaction. The request is not retried after an unknown outcome, because a retry could abort the
        // producer's next transaction.
        return forApplications(router.changeAtCoordinator(
                        TransactionsGrpc.getAbortTransactionMethod(),
                        AbortTransactionRequest.newBuilder()
                                .setTransactionalId(id)
                                .build())
                .thenAccept(response -> {}));
    }

    @Override
    public Placement placement() {
        return new RoutedPlacement(router, callbacks);
    }

    @Override
    public Security security() {
        return new RoutedSecurity(router, callbacks);
    }

    @Override
    public Copies copies() {
        return new RoutedCopies(router, callbacks);
    }

    private CompletableFuture<NodeStatus> requestStatus(NodeAddress node) {
        return requestStatus(node, GetNodeStatusRequest.getDefaultInstance());
    }

    private CompletableFuture<NodeStatus> requestStatus(NodeAddress node, GetNodeStatusRequest request) {
        return router.callOnce(node, ClusterGrpc.getGetNodeStatusMethod(), request)
                .thenApply(response ->
                        Descriptions.node(response, router.metadata().view()));
    }

    private Topic changed(TopicInfo topic, ChangeMode mode) {
        return Descriptions.topic(mode == ChangeMode.APPLY ? router.metadata().changed(topic) : CachedTopic.of(topic));
    }

    private <T> CompletableFuture<T> forApplications(CompletableFuture<T> future) {
        return Failures.forApplications(future, callbacks);
    }
}
