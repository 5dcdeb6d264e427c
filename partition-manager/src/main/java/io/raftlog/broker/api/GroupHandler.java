package io.raftlog.broker.api;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.cluster.MetadataAccess;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.LeaderQueries;
import io.raftlog.broker.runtime.LeaderRedirect;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.transaction.TransactionCoordinator;
import io.raftlog.common.Futures;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.AwaitAssignmentChangeRequest;
import io.raftlog.protocol.v1.AwaitAssignmentChangeResponse;
import io.raftlog.protocol.v1.CommitOffsetsRequest;
import io.raftlog.protocol.v1.CommitOffsetsResponse;
import io.raftlog.protocol.v1.DeleteGroupRequest;
import io.raftlog.protocol.v1.DeleteGroupResponse;
import io.raftlog.protocol.v1.DescribeGroupRequest;
import io.raftlog.protocol.v1.DescribeGroupResponse;
import io.raftlog.protocol.v1.FetchOffsetsRequest;
import io.raftlog.protocol.v1.FetchOffsetsResponse;
import io.raftlog.protocol.v1.GetGroupHistoryRequest;
import io.raftlog.protocol.v1.GetGroupHistoryResponse;
import io.raftlog.protocol.v1.GetGroupLagRequest;
import io.raftlog.protocol.v1.GetGroupLagResponse;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.GroupLag;
import io.raftlog.protocol.v1.ListGroupsResponse;
import io.raftlog.protocol.v1.ListedGroup;
import io.raftlog.protocol.v1.QueueHeartbeatRequest;
import io.raftlog.protocol.v1.QueueHeartbeatResponse;
import io.raftlog.protocol.v1.ResetOffsetsRequest;
import io.raftlog.protocol.v1.ResetOffsetsResponse;
import io.raftlog.protocol.v1.UndoResetRequest;
import io.raftlog.protocol.v1.UndoResetResponse;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Handles the SDK's requests about consumer groups. If a request needs the group coordinator and this node is not the
 * coordinator, it fails with {@code NOT_COORDINATOR}. The error names the right node.
 *
 * <p>Thread-safe.
 */
public final class GroupHandler {
    /**
     * The maximum concurrency of a query over all groups. Such a query shares the coordinator's bounded queue with
     * heartbeats and commits, and must not fill it.
     */
    public static final int MAX_GROUPS_IN_FLIGHT = 500;

    private static final int MAX_WAIT_MS = 30_000;
    /** The client polls again after this time, and so a deleted ACL takes effect. */
    private static final int MAX_RESTRICTED_WAIT_MS = 4_000;

    /**
     * The floor of the limit on how many partitions and members one lag request may cover. The limit is the larger of
     * this value and the cluster's limit on committed offsets.
     */
    private static final int MIN_LAG_ROWS = 25_000;

    private final int nodeId;
    private final GroupCoordinator coordinator;
    private final MetadataAccess metadata;
    private final long maxLagRows;
    private final GroupOffsetHandler offsets;
    private final LeaderQueries leaders;
    private final CatchUpEstimator estimator;
    private final ResetOffsetsHandler resets;
    private final InstantSource clock;

    /**
     * @param clock the cluster time, for the age of a queue's oldest record
     * @param nanoTime a monotonic clock, used to measure how fast groups consume
     */
    public GroupHandler(
            int nodeId,
            GroupCoordinator coordinator,
            TransactionCoordinator transactions,
            MetadataAccess metadata,
            LeaderQueries leaders,
            GroupSettings settings,
            InstantSource clock,
            LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.coordinator = coordinator;
        this.metadata = metadata;
        this.clock = clock;
        this.maxLagRows = Math.max(MIN_LAG_ROWS, settings.limits().offsets());
        this.offsets = new GroupOffsetHandler(coordinator, transactions, metadata, new EndOffsets(leaders));
        // A row needs two timestamps at most.
        this.leaders = new RecordTimestampCache(leaders, 2 * maxLagRows, nanoTime);
        this.estimator = new CatchUpEstimator(nanoTime);
        this.resets = new ResetOffsetsHandler(coordinator, metadata, leaders);
    }

    /** Handles a heartbeat. Unlike Kafka's coordinator, it refuses subscriptions to unknown topics. */
    public CompletableFuture<GroupHeartbeatResponse> heartbeat(Caller caller, GroupHeartbeatRequest request) {
        validate(request);
        List<String> unknownTopics = request.getSubscription().getTopicsList().stream()
                .filter(topic -> metadata.image().topic(topic).isEmpty())
                .toList();
        return atCoordinator(
                        request.getGroupId(),
                        () -> Futures.inBatches(unknownTopics, 1, name -> metadata.topic(name))
                                .thenCompose(found -> coordinator.heartbeat(request, caller)))
                .thenApply(response -> {
                    if (response.getMemberEpoch() == GroupCoordinator.LEAVE_EPOCH && request.getMemberEpoch() >= 0) {
                        throw progressTimeoutExceeded(request);
                    }
                    return response;
                });
    }

    /** Handles the heartbeat of a queue's worker. It refuses unknown topics. */
    public CompletableFuture<QueueHeartbeatResponse> heartbeat(Caller caller, QueueHeartbeatRequest request) {
        Protos.uuid("member_id", request.getMemberId());
        require(!request.getQueue().isBlank(), "the queue has no name");
        require(request.getMemberEpoch() >= GroupCoordinator.LEAVE_EPOCH, "the member epoch is below -1");
        require(request.getTopicsCount() > 0, "a worker needs topics");
        require(
                request.getClientId().length() <= Names.MAX_LENGTH,
                "a client id is longer than " + Names.MAX_LENGTH + " characters");
        // A worker whose topic is deleted later keeps its other topics.
        List<String> required =
                request.getMemberEpoch() == GroupCoordinator.JOIN_EPOCH ? request.getTopicsList() : List.of();
        return atCoordinator(
                request.getQueue(),
                () -> Futures.inBatches(required, 1, name -> metadata.topic(name))
                        .thenCompose(found -> coordinator.heartbeat(request, caller)));
    }

    private static void validate(GroupHeartbeatRequest request) {
        Protos.uuid("member_id", request.getMemberId());
        request.getOwned().getPartitionsList().forEach(Protos::partitionId);
        request.getProgressList().forEach(progress -> Protos.partitionId(progress.getPartition()));
        if (request.getGroupId().isEmpty()) {
            // As in Kafka, the group with the empty id can have offsets but no members.
            throw new RequestException(ErrorCode.INVALID_NAME, "the group id is empty", "name the group");
        }
        int epoch = request.getMemberEpoch();
        require(epoch >= GroupCoordinator.STATIC_LEAVE_EPOCH, "member epoch " + epoch + " is invalid");
        if (epoch == GroupCoordinator.JOIN_EPOCH) {
            require(
                    request.hasSubscription() && request.getRebalanceTimeoutMs() > 0,
                    "to join, a subscription and a rebalance timeout are needed");
            require(
                    request.hasOwned() && request.getOwned().getPartitionsCount() == 0,
                    "a member that joins must not own partitions");
        }
        require(
                epoch != GroupCoordinator.STATIC_LEAVE_EPOCH
                        || !request.getInstanceId().isEmpty(),
                "only a member with an instance id can leave temporarily");
        require(
                Math.max(request.getInstanceId().length(), request.getClientId().length()) <= Names.MAX_LENGTH,
                "an instance id or client id is longer than " + Names.MAX_LENGTH + " characters");
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw RequestException.invalid(message);
        }
    }

    private static RequestException progressTimeoutExceeded(GroupHeartbeatRequest request) {
        return new RequestException(
                ErrorCode.UNKNOWN_MEMBER,
                "member " + ByteStrings.uuid(request.getMemberId()) + " of group \"" + request.getGroupId()
                        + "\" made no progress for " + request.getIdleMs() + " ms, longer than its progress timeout of "
                        + request.getProgressTimeoutMs() + " ms: its partitions go to the other members",
                "the member rejoins with its next poll; if processing takes that long, increase its progressTimeout");
    }

    public CompletableFuture<AwaitAssignmentChangeResponse> awaitAssignmentChange(
            AwaitAssignmentChangeRequest request, CallerView view) {
        UUID memberId = Protos.uuid("member_id", request.getMemberId());
        int maxWaitMs = view.isRestricted() ? MAX_RESTRICTED_WAIT_MS : MAX_WAIT_MS;
        Duration timeout = Duration.ofMillis(Math.max(0, Math.min(maxWaitMs, request.getMaxWaitMs())));
        return atCoordinator(
                        request.getGroupId(),
                        () -> coordinator.awaitAssignmentChange(request.getGroupId(), memberId, timeout))
                .thenApply(changed -> AwaitAssignmentChangeResponse.newBuilder()
                        .setChanged(changed)
                        .build());
    }

    public CompletableFuture<CommitOffsetsResponse> commitOffsets(CommitOffsetsRequest request, CallerView view) {
        return atCoordinator(request.getGroupId(), () -> offsets.commit(request, view));
    }

    public CompletableFuture<FetchOffsetsResponse> fetchOffsets(FetchOffsetsRequest request) {
        return atCoordinator(request.getGroupId(), () -> offsets.fetch(request));
    }

    /** @param authorize throws {@link RequestException} unless the caller may move the offsets of a topic */
    public CompletableFuture<ResetOffsetsResponse> resetOffsets(
            ResetOffsetsRequest request, Caller caller, Consumer<UUID> authorize) {
        return atCoordinator(request.getGroupId(), () -> resets.reset(request, caller, authorize));
    }

    /** @param authorize as for {@link #resetOffsets} */
    public CompletableFuture<UndoResetResponse> undoReset(UndoResetRequest request, Consumer<UUID> authorize) {
        return atCoordinator(request.getGroupId(), () -> resets.undo(request, authorize));
    }

    public CompletableFuture<ListGroupsResponse> list() {
        return withRedirect(coordinator.list())
                .thenApply(groups ->
                        ListGroupsResponse.newBuilder().addAllGroups(groups).build());
    }

    public CompletableFuture<DescribeGroupResponse> describe(DescribeGroupRequest request) {
        return atCoordinator(request.getGroupId(), () -> coordinator.describe(request.getGroupId()))
                .thenApply(group -> DescribeGroupResponse.newBuilder()
                        .setGroup(group.toBuilder().setCoordinatorId(nodeId))
                        .build());
    }

    public CompletableFuture<GetGroupLagResponse> lag(GetGroupLagRequest request, CallerView view) {
        return mapLags(request, view, CompletableFuture::completedFuture)
                .thenApply(all -> request.getGroupIdsCount() > 0
                        ? all
                        : all.stream()
                                .sorted(Comparator.comparing(GroupLag::getGroupId))
                                .toList())
                .thenApply(all ->
                        GetGroupLagResponse.newBuilder().addAllGroups(all).build());
    }

    /** Like {@link #lag} without a filter, but applies {@code mapper} to each group's lag and keeps only the results. */
    public <T> CompletableFuture<List<T>> mapLags(
            GetGroupLagRequest request, Function<GroupLag, CompletableFuture<T>> mapper) {
        return mapLags(request, CallerView.UNRESTRICTED, mapper);
    }

    private <T> CompletableFuture<List<T>> mapLags(
            GetGroupLagRequest request, CallerView view, Function<GroupLag, CompletableFuture<T>> mapper) {
        CompletableFuture<List<String>> groupIds = request.getGroupIdsCount() > 0
                ? CompletableFuture.completedFuture(
                        request.getGroupIdsList().stream().distinct().toList())
                : list().thenApply(all -> all.getGroupsList().stream()
                        // If the query reaches its limit, only the longest idle groups go without a lag.
                        .sorted(Comparator.comparingLong(ListedGroup::getIdleMs))
                        .map(ListedGroup::getGroupId)
                        .filter(view::showsGroup)
                        .toList());
        var query = new GroupLagQuery(
                coordinator, metadata, leaders, estimator, clock, request.getGroupIdsCount() != 1, maxLagRows);
        return groupIds.thenCompose(ids -> Futures.inBatches(
                ids,
                MAX_GROUPS_IN_FLIGHT,
                id -> lagOrError(id, query)
                        .thenApply(view::filter)
                        .thenApply(lag -> request.getByTopic() ? GroupLagQuery.byTopic(lag) : lag)
                        .thenCompose(mapper)));
    }

    private CompletableFuture<GroupLag> lagOrError(String groupId, GroupLagQuery query) {
        return atCoordinator(groupId, () -> query.lag(groupId))
                .exceptionally(failure -> GroupLag.newBuilder()
                        .setGroupId(groupId)
                        .setError(Protos.error(RequestException.unwrap(failure)))
                        .build());
    }

    public CompletableFuture<GetGroupHistoryResponse> history(GetGroupHistoryRequest request) {
        long limit = request.getLimit() > 0 ? request.getLimit() : Long.MAX_VALUE;
        return atCoordinator(request.getGroupId(), () -> coordinator.history(request.getGroupId()))
                .thenApply(history -> GetGroupHistoryResponse.newBuilder()
                        .addAllRebalances(history.stream().limit(limit).toList())
                        .build());
    }

    public CompletableFuture<DeleteGroupResponse> delete(DeleteGroupRequest request) {
        return atCoordinator(request.getGroupId(), () -> coordinator.delete(request.getGroupId()))
                .thenApply(deleted -> DeleteGroupResponse.getDefaultInstance());
    }

    private <T> CompletableFuture<T> atCoordinator(String groupId, Supplier<CompletableFuture<T>> operation) {
        return Names.checkId("group id", groupId)
                .map(refusal -> new RequestException(refusal).<T>toFuture())
                .orElseGet(() -> withRedirect(operation.get()));
    }

    private <T> CompletableFuture<T> withRedirect(CompletableFuture<T> response) {
        return response.exceptionally(failure -> {
            RequestException error = RequestException.unwrap(failure);
            throw error.code() == ErrorCode.NOT_COORDINATOR ? redirect(error.refusal()) : error;
        });
    }

    private RequestException redirect(Refusal refusal) {
        int leaderId = metadata.leaderId();
        Optional<LeaderRedirect> leader = metadata.image()
                .node(leaderId)
                .filter(node -> leaderId != nodeId)
                .map(node -> new LeaderRedirect(leaderId, node.clientAddress(), 0));
        String message = "node " + nodeId + ": " + refusal.message() + ", "
                + (leader.isPresent() ? "node " + leaderId + " does" : "no coordinator is known");
        return new RequestException(new Refusal(refusal.code(), message, refusal.hint()), leader);
    }
}
