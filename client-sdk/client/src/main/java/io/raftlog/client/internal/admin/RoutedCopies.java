package io.raftlog.client.internal.admin;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.client.internal.routing.OffsetQuery;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AppendCopiesRequest;
import io.raftlog.protocol.v1.AwaitMarkersRequest;
import io.raftlog.protocol.v1.AwaitMarkersResponse;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CommitOffsetsRequest;
import io.raftlog.protocol.v1.ExportQueueRequest;
import io.raftlog.protocol.v1.FetchOffsetsRequest;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchedOffset;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.GroupConfigs;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.HoldTransactionsRequest;
import io.raftlog.protocol.v1.HoldTransactionsResponse;
import io.raftlog.protocol.v1.ImportQueueRequest;
import io.raftlog.protocol.v1.ListGroupConfigsRequest;
import io.raftlog.protocol.v1.ListedOffset;
import io.raftlog.protocol.v1.OffsetToCommit;
import io.raftlog.protocol.v1.QueuesGrpc;
import io.raftlog.protocol.v1.SetGroupConfigsRequest;
import io.raftlog.protocol.v1.TakeMomentRequest;
import io.raftlog.protocol.v1.TakeMomentResponse;
import io.raftlog.protocol.v1.TransactionsGrpc;
import io.raftlog.protocol.v1.TruncateCopyRequest;
import io.raftlog.protocol.v1.TruncateCopyResponse;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Sends the calls of backups and mirrors through a {@link ClusterRouter}. */
final class RoutedCopies implements Copies {
    private static final Duration MAX_FETCH_WAIT = Duration.ofMillis(500);
    /** A silent node must not use up the time in which the others hold their transactions. */
    private static final Duration MAX_HOLD_WAIT = Duration.ofSeconds(1);

    private static final Duration MAX_INCARNATION_WAIT = Duration.ofSeconds(3);
    private static final int READ_BYTES = 2 << 20;
    private static final int UNKNOWN_EPOCH = -1;

    private final ClusterRouter router;
    private final Executor callbacks;

    RoutedCopies(ClusterRouter router, Executor callbacks) {
        this.router = router;
        this.callbacks = callbacks;
    }

    @Override
    public CompletableFuture<List<Topic>> topics() {
        return forApplications(router.change(
                        ClusterGrpc.getGetMetadataMethod(),
                        GetMetadataRequest.newBuilder().setUpToDate(true).build())
                .thenApply(response -> response.getTopicsList().stream()
                        .map(topic -> Descriptions.topic(router.metadata().changed(topic)))
                        .toList()));
    }

    @Override
    public CompletableFuture<Set<UUID>> deletedAmong(Set<UUID> topicIds) {
        Map<ByteString, UUID> ids = topicIds.stream().collect(Collectors.toMap(ByteStrings::of, id -> id));
        var request = GetMetadataRequest.newBuilder().setUpToDate(true).addAllMissingTopicIds(ids.keySet());
        return forApplications(router.change(ClusterGrpc.getGetMetadataMethod(), request.build())
                .thenApply(response -> response.getDeletedTopicIdsList().stream()
                        .map(ids::get)
                        .collect(Collectors.toUnmodifiableSet())));
    }

    @Override
    public CompletableFuture<Set<Long>> incarnations() {
        List<CompletableFuture<Long>> calls = router.metadata().view().nodes().values().stream()
                .map(node -> router.call(
                                node, ClusterGrpc.getGetMetadataMethod(), GetMetadataRequest.getDefaultInstance())
                        .thenApply(GetMetadataResponse::getIncarnation)
                        .completeOnTimeout(0L, MAX_INCARNATION_WAIT.toMillis(), TimeUnit.MILLISECONDS)
                        .exceptionally(_ -> 0L))
                .toList();
        return forApplications(CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
                .thenApply(_ -> calls.stream()
                        .map(CompletableFuture::join)
                        .filter(incarnation -> incarnation != 0)
                        .collect(Collectors.toUnmodifiableSet())));
    }

    @Override
    public CompletableFuture<Long> firstOffset(PartitionId partition) {
        return forApplications(
                router.offset(partition, new OffsetQuery.Earliest()).thenApply(ListedOffset::getOffset));
    }

    @Override
    public CompletableFuture<Long> endOffset(PartitionId partition) {
        return forApplications(
                router.offset(partition, new OffsetQuery.HighWatermark()).thenApply(ListedOffset::getOffset));
    }

    @Override
    public CompletableFuture<ByteBuffer> read(PartitionId partition, long offset) {
        return read(partition, offset, READ_BYTES);
    }

    @Override
    public CompletableFuture<ByteBuffer> read(PartitionId partition, long offset, int maxBytes) {
        FetchRequest request = FetchRequest.newBuilder()
                .setMaxWaitMs((int) MAX_FETCH_WAIT.toMillis())
                .setMinBytes(1)
                .setMaxBytes(maxBytes)
                .addPartitions(FetchPartition.newBuilder()
                        .setPartition(ClientWire.encode(partition))
                        .setOffset(offset)
                        .setMaxBytes(maxBytes))
                .build();
        return forApplications(router.callLeader(partition, BrokerGrpc.getFetchMethod(), request, response -> {
            FetchedPartition fetched = response.getPartitions(0);
            ClientWire.checkError(fetched);
            return ByteStrings.arrayBacked(fetched.getBatches());
        }));
    }

    @Override
    public CompletableFuture<End> end(PartitionId partition) {
        return forApplications(router.offset(partition, new OffsetQuery.HighWatermark())
                .thenApply(listed -> new End(listed.getOffset(), Map.copyOf(listed.getOpenTransactionsMap()))));
    }

    @Override
    public CompletableFuture<Void> append(
            PartitionId partition, String source, List<ByteBuffer> batches, long logStartOffset) {
        AppendCopiesRequest.Builder request = AppendCopiesRequest.newBuilder()
                .setPartition(ClientWire.encode(partition))
                .setSource(source)
                .setLogStartOffset(logStartOffset);
        batches.forEach(batch -> request.addBatches(UnsafeByteOperations.unsafeWrap(batch)));
        return forApplications(
                router.callLeader(partition, BrokerGrpc.getAppendCopiesMethod(), request.build(), response -> response)
                        .thenAccept(response -> {}));
    }

    @Override
    public CompletableFuture<Long> truncationPoint(PartitionId partition, String source, long offset) {
        return truncate(
                partition,
                TruncateCopyRequest.newBuilder()
                        .setSource(source)
                        .setOffset(offset)
                        .setDryRun(true));
    }

    @Override
    public CompletableFuture<Void> truncate(PartitionId partition, String source, long offset, long endOffset) {
        return truncate(
                        partition,
                        TruncateCopyRequest.newBuilder()
                                .setSource(source)
                                .setOffset(offset)
                                .setEndOffset(endOffset))
                .thenAccept(end -> {});
    }

    private CompletableFuture<Long> truncate(PartitionId partition, TruncateCopyRequest.Builder request) {
        return forApplications(router.callLeader(
                partition,
                BrokerGrpc.getTruncateCopyMethod(),
                request.setPartition(ClientWire.encode(partition)).build(),
                TruncateCopyResponse::getOffset));
    }

    @Override
    public CompletableFuture<Void> limitCompaction(PartitionId partition, String source, long offset) {
        var request = AppendCopiesRequest.newBuilder()
                .setPartition(ClientWire.encode(partition))
                .setSource(source)
                .setCompactionLimit(offset)
                .build();
        return forApplications(
                router.callLeader(partition, BrokerGrpc.getAppendCopiesMethod(), request, response -> response)
                        .thenAccept(response -> {}));
    }

    @Override
    public CompletableFuture<Moment> takeMoment(List<UUID> topicIds, Set<String> groupIds) {
        var request = TakeMomentRequest.newBuilder()
                .addAllTopicIds(topicIds.stream().map(ByteStrings::of).toList())
                .addAllGroupIds(groupIds)
                .build();
        return forApplications(
                router.callCoordinatorInBulk(TransactionsGrpc.getTakeMomentMethod(), request, RoutedCopies::moment));
    }

    private static Moment moment(TakeMomentResponse response) {
        return new Moment(
                response.getConsistent(),
                response.getTimeMs(),
                response.getEndsList().stream()
                        .collect(Collectors.toUnmodifiableMap(
                                end -> ClientWire.decode(end.getPartition()),
                                end -> new End(end.getOffset(), Map.copyOf(end.getOpenTransactionsMap())))),
                response.getGroupsList().stream()
                        .collect(Collectors.toUnmodifiableMap(
                                TakeMomentResponse.Group::getGroupId,
                                group -> group.getOffsetsList().stream()
                                        .map(each -> new CommittedOffset(
                                                ClientWire.decode(each.getPartition()),
                                                each.getOffset(),
                                                each.getMetadata()))
                                        .toList())));
    }

    @Override
    public CompletableFuture<ByteBuffer> exportQueue(String queue, PartitionId partition, ByteBuffer known) {
        var request = ExportQueueRequest.newBuilder()
                .setQueue(queue)
                .setPartition(ClientWire.encode(partition))
                .setKnownHash(sha256(known))
                .build();
        return forApplications(router.callLeaderInBulk(
                partition,
                QueuesGrpc.getExportQueueMethod(),
                request,
                response -> response.hasState() ? ByteStrings.arrayBacked(response.getState()) : known));
    }

    private static ByteString sha256(ByteBuffer bytes) {
        try {
            var digest = MessageDigest.getInstance("SHA-256");
            digest.update(bytes.duplicate());
            return ByteString.copyFrom(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    @Override
    public CompletableFuture<Void> importQueue(String queue, PartitionId partition, ByteBuffer state) {
        return forApplications(importQueue(
                partition,
                ImportQueueRequest.newBuilder()
                        .setQueue(queue)
                        .setPartition(ClientWire.encode(partition))
                        .setState(UnsafeByteOperations.unsafeWrap(state))
                        .build()));
    }

    private CompletableFuture<Void> importQueue(PartitionId partition, ImportQueueRequest request) {
        return router.callLeaderInBulk(partition, QueuesGrpc.getImportQueueMethod(), request, response -> response)
                .thenCompose(response -> response.hasNextOffset()
                        ? importQueue(
                                partition,
                                request.toBuilder()
                                        .setFirstOffset(response.getNextOffset())
                                        .build())
                        : CompletableFuture.completedFuture(null));
    }

    @Override
    public CompletableFuture<Long> awaitMarkers(List<UUID> topicIds) {
        var request = AwaitMarkersRequest.newBuilder()
                .addAllTopicIds(topicIds.stream().map(ByteStrings::of).toList())
                .build();
        return forApplications(router.change(TransactionsGrpc.getAwaitMarkersMethod(), request)
                .thenApply(AwaitMarkersResponse::getFingerprint));
    }

    @Override
    public CompletableFuture<Void> holdTransactions(Duration timeout) {
        var request = HoldTransactionsRequest.newBuilder()
                .setTimeoutMs((int) timeout.toMillis())
                .build();
        return forApplications(CompletableFuture.allOf(router.metadata().view().nodes().values().stream()
                .map(node -> router.call(node, TransactionsGrpc.getHoldTransactionsMethod(), request)
                        .completeOnTimeout(
                                HoldTransactionsResponse.getDefaultInstance(),
                                MAX_HOLD_WAIT.toMillis(),
                                TimeUnit.MILLISECONDS)
                        .exceptionallyCompose(thrown -> CallFailedException.isDenial(thrown)
                                ? CompletableFuture.failedFuture(thrown)
                                : CompletableFuture.completedFuture(HoldTransactionsResponse.getDefaultInstance())))
                .toArray(CompletableFuture[]::new)));
    }

    @Override
    public CompletableFuture<List<CommittedOffset>> offsets(String groupId) {
        return forApplications(router.callCoordinator(
                        GroupsGrpc.getFetchOffsetsMethod(),
                        FetchOffsetsRequest.newBuilder().setGroupId(groupId).build(),
                        response -> offsets(response.getPartitionsList()),
                        router.requestTimeout())
                .exceptionallyCompose(
                        thrown -> CallFailedException.failureOf(thrown).code() == ErrorCode.UNKNOWN_GROUP
                                ? CompletableFuture.completedFuture(List.of())
                                : CompletableFuture.failedFuture(thrown)));
    }

    private static List<CommittedOffset> offsets(List<FetchedOffset> fetched) {
        List<CommittedOffset> offsets = new ArrayList<>();
        for (FetchedOffset each : fetched) {
            if (each.hasError() && each.getError().getCode() == ErrorCode.UNKNOWN_TOPIC.id()) {
                continue;
            }
            ClientWire.checkError(each);
            if (each.getOffset() >= 0) {
                offsets.add(new CommittedOffset(
                        ClientWire.decode(each.getPartition()),
                        each.getOffset(),
                        each.getMetadata(),
                        each.getCopied()));
            }
        }
        return offsets;
    }

    @Override
    public CompletableFuture<Void> commit(String groupId, List<CommittedOffset> offsets) {
        return commit(groupId, offsets, /* queue= */ false);
    }

    @Override
    public CompletableFuture<Void> commitQueue(String queue, List<CommittedOffset> offsets) {
        return commit(queue, offsets, /* queue= */ true);
    }

    private CompletableFuture<Void> commit(String groupId, List<CommittedOffset> offsets, boolean queue) {
        CommitOffsetsRequest request = CommitOffsetsRequest.newBuilder()
                .setGroupId(groupId)
                .addAllOffsets(offsets.stream()
                        .map(each -> OffsetToCommit.newBuilder()
                                .setPartition(ClientWire.encode(each.partition()))
                                .setOffset(each.offset())
                                .setLeaderEpoch(UNKNOWN_EPOCH)
                                .setMetadata(each.metadata())
                                .build())
                        .toList())
                .setRewind(true)
                .setCopies(true)
                .setQueue(queue)
                .build();
        return forApplications(router.callCoordinator(
                        GroupsGrpc.getCommitOffsetsMethod(),
                        request,
                        response -> {
                            response.getPartitionsList().forEach(ClientWire::checkError);
                            return response;
                        },
                        router.requestTimeout())
                .thenAccept(response -> {}));
    }

    @Override
    public CompletableFuture<Map<String, Map<String, String>>> groupConfigs() {
        return forApplications(router.change(
                        GroupsGrpc.getListGroupConfigsMethod(), ListGroupConfigsRequest.getDefaultInstance())
                .thenApply(response -> response.getGroupsList().stream()
                        .collect(Collectors.toUnmodifiableMap(GroupConfigs::getGroupId, GroupConfigs::getConfigsMap))));
    }

    @Override
    public CompletableFuture<Void> alterGroupConfigs(String groupId, Map<String, String> configs, Set<String> unset) {
        return forApplications(router.change(
                        GroupsGrpc.getSetGroupConfigsMethod(),
                        SetGroupConfigsRequest.newBuilder()
                                .setGroup(GroupConfigs.newBuilder()
                                        .setGroupId(groupId)
                                        .putAllConfigs(configs))
                                .addAllUnset(unset)
                                .build())
                .thenAccept(response -> {}));
    }

    private <T> CompletableFuture<T> forApplications(CompletableFuture<T> future) {
        return Failures.forApplications(future, callbacks);
    }
}
