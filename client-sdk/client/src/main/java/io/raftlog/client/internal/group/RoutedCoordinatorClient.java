package io.raftlog.client.internal.group;

import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.v1.AbortTransactionRequest;
import io.raftlog.protocol.v1.AwaitAssignmentChangeRequest;
import io.raftlog.protocol.v1.AwaitAssignmentChangeResponse;
import io.raftlog.protocol.v1.BeginTransactionRequest;
import io.raftlog.protocol.v1.CommitOffsetsRequest;
import io.raftlog.protocol.v1.FetchOffsetsRequest;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.MemberProgress;
import io.raftlog.protocol.v1.OffsetToCommit;
import io.raftlog.protocol.v1.OwnedPartitions;
import io.raftlog.protocol.v1.Subscription;
import io.raftlog.protocol.v1.Transaction;
import io.raftlog.protocol.v1.TransactionsGrpc;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the requests of group members through a {@link ClusterRouter}.
 *
 * <p>Thread-safe.
 */
public final class RoutedCoordinatorClient implements CoordinatorClient {
    /** The timeout of a heartbeat. A heartbeat that times out is replaced by a new one with the current state. */
    private static final Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(3);

    private static final int UNKNOWN_EPOCH = -1;

    /**
     * The rebalance timeout sent to the coordinator. It is unlimited, so that a slow member is not removed for
     * releasing its partitions late. An application that hangs is detected by the progress timeout instead.
     */
    private static final int UNLIMITED_MS = Integer.MAX_VALUE;

    private final ClusterRouter router;

    public RoutedCoordinatorClient(ClusterRouter router) {
        this.router = router;
    }

    @Override
    public CompletableFuture<MemberHeartbeatResponse> heartbeat(
            MemberProfile member, MemberHeartbeat heartbeat, Progress progress) {
        GroupHeartbeatRequest.Builder request = GroupHeartbeatRequest.newBuilder()
                .setGroupId(member.groupId())
                .setMemberId(ByteStrings.of(member.memberId()))
                .setMemberEpoch(heartbeat.epoch())
                .setInstanceId(member.instanceId())
                .setClientId(member.clientId())
                .setIdleMs(progress.idle().toMillis())
                .setProgressTimeoutMs(member.progressTimeout().toMillis())
                .addAllProgress(progress.inFlight().stream()
                        .map(each -> MemberProgress.newBuilder()
                                .setPartition(ClientWire.encode(each.partition()))
                                .setInFlightOffset(each.offset())
                                .setInFlightMs(each.forMs())
                                .build())
                        .toList());
        if (heartbeat.extent() != MemberHeartbeat.Extent.ALIVE) {
            request.setOwned(OwnedPartitions.newBuilder()
                    .addAllPartitions(
                            heartbeat.held().stream().map(ClientWire::encode).toList()));
        }
        if (heartbeat.extent() == MemberHeartbeat.Extent.ALL) {
            request.setRebalanceTimeoutMs(UNLIMITED_MS)
                    .setSubscription(Subscription.newBuilder()
                            .addAllTopics(heartbeat.subscription().topics())
                            .setPattern(heartbeat.subscription().pattern()));
        }
        Duration timeout =
                router.requestTimeout().compareTo(HEARTBEAT_TIMEOUT) < 0 ? router.requestTimeout() : HEARTBEAT_TIMEOUT;
        return router.callCoordinator(
                GroupsGrpc.getGroupHeartbeatMethod(),
                request.build(),
                response -> CoordinatorResponses.heartbeat(heartbeat, response),
                timeout);
    }

    @Override
    public CompletableFuture<Boolean> awaitAssignmentChange(MemberProfile member, Duration maxWait) {
        AwaitAssignmentChangeRequest request = AwaitAssignmentChangeRequest.newBuilder()
                .setGroupId(member.groupId())
                .setMemberId(ByteStrings.of(member.memberId()))
                .setMaxWaitMs(Math.toIntExact(maxWait.toMillis()))
                .build();
        return router.pollCoordinator(
                        GroupsGrpc.getAwaitAssignmentChangeMethod(), request, maxWait.plus(HEARTBEAT_TIMEOUT))
                .thenApply(AwaitAssignmentChangeResponse::getChanged);
    }

    @Override
    public CompletableFuture<Map<PartitionId, Failure>> commit(
            MemberIdentity member, Map<PartitionId, Long> offsets, boolean rewind) {
        return router.callCoordinatorPerPartition(
                GroupsGrpc.getCommitOffsetsMethod(),
                request(member, offsets).setRewind(rewind).build(),
                response -> CoordinatorResponses.refusals(offsets.keySet(), response));
    }

    @Override
    public CompletableFuture<Void> commit(
            MemberIdentity member, Map<PartitionId, Long> offsets, ProducerIdentity transaction) {
        return router.callCoordinator(
                        GroupsGrpc.getCommitOffsetsMethod(),
                        request(member, offsets)
                                .setTransaction(encode(transaction))
                                .build())
                .thenAccept(response -> {});
    }

    private static CommitOffsetsRequest.Builder request(MemberIdentity member, Map<PartitionId, Long> offsets) {
        CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder()
                .setGroupId(member.groupId())
                .setMemberId(ByteStrings.of(member.memberId()))
                .setMemberEpoch(member.epoch());
        offsets.forEach((partition, offset) -> request.addOffsets(OffsetToCommit.newBuilder()
                .setPartition(ClientWire.encode(partition))
                .setOffset(offset)
                .setLeaderEpoch(UNKNOWN_EPOCH)));
        return request;
    }

    @Override
    public CompletableFuture<ProducerIdentity> begin(
            MemberIdentity member, Collection<PartitionId> partitions, Duration timeout) {
        BeginTransactionRequest request = BeginTransactionRequest.newBuilder()
                .setGroupId(member.groupId())
                .setMemberId(ByteStrings.of(member.memberId()))
                .addAllPartitions(partitions.stream().map(ClientWire::encode).toList())
                .setTimeoutMs(Math.toIntExact(timeout.toMillis()))
                .build();
        return router.callCoordinator(
                TransactionsGrpc.getBeginTransactionMethod(),
                request,
                response -> CoordinatorResponses.transaction(response.getTransaction()),
                router.requestTimeout());
    }

    @Override
    public CompletableFuture<Void> abort(ProducerIdentity transaction) {
        return router.callCoordinator(
                        TransactionsGrpc.getAbortTransactionMethod(),
                        AbortTransactionRequest.newBuilder()
                                .setTransaction(encode(transaction))
                                .build())
                .thenAccept(response -> {});
    }

    private static Transaction encode(ProducerIdentity transaction) {
        return Transaction.newBuilder()
                .setTransactionalId(transaction.transactionalId())
                .setProducerId(transaction.producerId())
                .setProducerEpoch(transaction.producerEpoch())
                .build();
    }

    @Override
    public CompletableFuture<Map<PartitionId, CommittedOffset>> committed(
            MemberIdentity member, Collection<PartitionId> partitions) {
        if (partitions.isEmpty()) {
            // The coordinator would treat an empty request as a request for all partitions.
            return CompletableFuture.completedFuture(Map.of());
        }
        FetchOffsetsRequest request = FetchOffsetsRequest.newBuilder()
                .setGroupId(member.groupId())
                .setMemberId(ByteStrings.of(member.memberId()))
                .setMemberEpoch(member.epoch())
                .addAllPartitions(partitions.stream().map(ClientWire::encode).toList())
                .build();
        return router.callCoordinator(
                GroupsGrpc.getFetchOffsetsMethod(),
                request,
                response -> CoordinatorResponses.offsets(Set.copyOf(partitions), response),
                router.requestTimeout());
    }
}
