package io.raftlog.client.internal.admin;

import com.google.protobuf.UnsafeByteOperations;
import io.raftlog.client.admin.Copies;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failures;
import io.raftlog.client.internal.routing.OffsetQuery;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AppendCopiesRequest;
import io.raftlog.protocol.v1.AppendCopiesResponse;
import io.raftlog.protocol.v1.BrokerGrpc;
import io.raftlog.protocol.v1.ClusterGrpc;
import io.raftlog.protocol.v1.CommitOffsetsRequest;
import io.raftlog.protocol.v1.FetchOffsetsRequest;
import io.raftlog.protocol.v1.FetchPartition;
import io.raftlog.protocol.v1.FetchRequest;
import io.raftlog.protocol.v1.FetchedOffset;
import io.raftlog.protocol.v1.FetchedPartition;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.GroupConfigs;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.ListGroupConfigsRequest;
import io.raftlog.protocol.v1.ListedOffset;
import io.raftlog.protocol.v1.OffsetToCommit;
import io.raftlog.protocol.v1.SetGroupConfigsRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/** Sends backup and restore calls through a {@link ClusterRouter}. */
final class RoutedCopies implements Copies {
    private static final Duration MAX_FETCH_WAIT = Duration.ofMillis(500);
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
    public CompletableFuture<Long> newProducerId() {
        return forApplications(router.initProducer().thenApply(ProducerIdentity::producerId));
    }

    @Override
    public CompletableFuture<Long> append(PartitionId partition, List<ByteBuffer> batches) {
        AppendCopiesRequest.Builder request =
                AppendCopiesRequest.newBuilder().setPartition(ClientWire.encode(partition));
        batches.forEach(batch -> request.addBatches(UnsafeByteOperations.unsafeWrap(batch)));
        return forApplications(router.callLeader(
                partition, BrokerGrpc.getAppendCopiesMethod(), request.build(), AppendCopiesResponse::getNextOffset));
    }

    @Override
    public CompletableFuture<List<CommittedOffset>> offsets(String groupId) {
        return forApplications(router.callCoordinator(
                GroupsGrpc.getFetchOffsetsMethod(),
                FetchOffsetsRequest.newBuilder().setGroupId(groupId).build(),
                response -> offsets(response.getPartitionsList()),
                router.requestTimeout()));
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
                        ClientWire.decode(each.getPartition()), each.getOffset(), each.getMetadata()));
            }
        }
        return offsets;
    }

    @Override
    public CompletableFuture<Void> commit(String groupId, List<CommittedOffset> offsets) {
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
    public CompletableFuture<Void> setGroupConfigs(String groupId, Map<String, String> configs) {
        return forApplications(router.change(
                        GroupsGrpc.getSetGroupConfigsMethod(),
                        SetGroupConfigsRequest.newBuilder()
                                .setGroup(GroupConfigs.newBuilder()
                                        .setGroupId(groupId)
                                        .putAllConfigs(configs))
                                .build())
                .thenAccept(response -> {}));
    }

    private <T> CompletableFuture<T> forApplications(CompletableFuture<T> future) {
        return Failures.forApplications(future, callbacks);
    }
}
