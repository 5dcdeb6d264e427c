package io.raftlog.client.fake;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.raftlog.client.internal.group.CoordinatorClient;
import io.raftlog.client.internal.group.CoordinatorClient.CommittedOffset;
import io.raftlog.client.internal.group.CoordinatorClient.Progress;
import io.raftlog.client.internal.group.GroupSubscription;
import io.raftlog.client.internal.group.MemberHeartbeat;
import io.raftlog.client.internal.group.MemberHeartbeatResponse;
import io.raftlog.client.internal.group.MemberIdentity;
import io.raftlog.client.internal.group.MemberProfile;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AssignedTopic;
import io.raftlog.protocol.v1.Assignment;
import io.raftlog.protocol.v1.AwaitAssignmentChangeRequest;
import io.raftlog.protocol.v1.AwaitAssignmentChangeResponse;
import io.raftlog.protocol.v1.CommitOffsetsRequest;
import io.raftlog.protocol.v1.CommitOffsetsResponse;
import io.raftlog.protocol.v1.CommittedPartition;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.FetchOffsetsRequest;
import io.raftlog.protocol.v1.FetchOffsetsResponse;
import io.raftlog.protocol.v1.FetchedOffset;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.Leader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Implements the Groups gRPC service for one fake node. Node 1 delegates to the coordinator, and all other nodes
 * redirect to node 1.
 */
final class FakeGroupService extends GroupsGrpc.GroupsImplBase {
    private static final Duration SESSION = Duration.ofSeconds(10);
    /** A placeholder subscription, because the model coordinator ignores subscriptions. */
    private static final GroupSubscription ANY = new GroupSubscription(Set.of("any"), "");

    private final FakeCluster cluster;
    private final FakeNode node;

    FakeGroupService(FakeCluster cluster, FakeNode node) {
        this.cluster = cluster;
        this.node = node;
    }

    @Override
    public void groupHeartbeat(GroupHeartbeatRequest request, StreamObserver<GroupHeartbeatResponse> out) {
        cluster.groups().heartbeat();
        MemberProfile profile = new MemberProfile(
                request.getGroupId(),
                ByteStrings.uuid(request.getMemberId()),
                request.getInstanceId(),
                request.getClientId(),
                SESSION);
        MemberHeartbeat.Extent extent = request.hasSubscription()
                ? MemberHeartbeat.Extent.ALL
                : request.hasOwned() ? MemberHeartbeat.Extent.HELD : MemberHeartbeat.Extent.ALIVE;
        Set<PartitionId> held = Set.copyOf(request.getOwned().getPartitionsList().stream()
                .map(ClientWire::decode)
                .toList());
        if (request.getMemberEpoch() == MemberHeartbeat.JOIN && (!request.hasSubscription() || !held.isEmpty())) {
            send(
                    out,
                    GroupHeartbeatResponse.newBuilder()
                            .setError(FakePartition.error(
                                    ErrorCode.INVALID_REQUEST, "joins without a subscription, or with partitions"))
                            .build());
            return;
        }
        Progress progress = new Progress(Duration.ofMillis(request.getIdleMs()), List.of());
        respond(
                out,
                () -> coordinator()
                        .heartbeat(profile, new MemberHeartbeat(request.getMemberEpoch(), extent, ANY, held), progress),
                FakeGroupService::heartbeat,
                error -> GroupHeartbeatResponse.newBuilder().setError(error).build());
    }

    private static GroupHeartbeatResponse heartbeat(MemberHeartbeatResponse response) {
        GroupHeartbeatResponse.Builder wire = GroupHeartbeatResponse.newBuilder()
                .setMemberEpoch(response.epoch())
                .setHeartbeatIntervalMs((int) response.interval().toMillis())
                .setSessionTimeoutMs((int) SESSION.toMillis());
        response.assignment().ifPresent(all -> wire.setAssignment(assignment(all)));
        return wire.build();
    }

    private static Assignment assignment(Map<PartitionId, String> all) {
        Map<UUID, AssignedTopic.Builder> topics = new HashMap<>();
        all.forEach((partition, name) -> topics.computeIfAbsent(
                        partition.topicId(),
                        id -> AssignedTopic.newBuilder()
                                .setTopicId(ByteStrings.of(id))
                                .setName(name))
                .addPartitions(partition.partition()));
        Assignment.Builder assignment = Assignment.newBuilder();
        topics.values().forEach(assignment::addTopics);
        return assignment.build();
    }

    @Override
    public void awaitAssignmentChange(
            AwaitAssignmentChangeRequest request, StreamObserver<AwaitAssignmentChangeResponse> out) {
        MemberProfile profile =
                new MemberProfile(request.getGroupId(), ByteStrings.uuid(request.getMemberId()), "", "", SESSION);
        Duration maxWait = Duration.ofMillis(request.getMaxWaitMs());
        respond(
                out,
                () -> coordinator()
                        .awaitAssignmentChange(profile, maxWait)
                        .copy()
                        .completeOnTimeout(false, maxWait.toMillis(), TimeUnit.MILLISECONDS),
                changed -> AwaitAssignmentChangeResponse.newBuilder()
                        .setChanged(changed)
                        .build(),
                error -> AwaitAssignmentChangeResponse.newBuilder()
                        .setError(error)
                        .build());
    }

    @Override
    public void commitOffsets(CommitOffsetsRequest request, StreamObserver<CommitOffsetsResponse> out) {
        Map<PartitionId, Long> offsets = new HashMap<>();
        request.getOffsetsList().forEach(each -> offsets.put(ClientWire.decode(each.getPartition()), each.getOffset()));
        respond(
                out,
                () -> coordinator()
                        .commit(
                                identity(request.getGroupId(), request.getMemberId(), request.getMemberEpoch()),
                                offsets,
                                request.getRewind()),
                refused -> committed(offsets.keySet(), refused),
                error -> CommitOffsetsResponse.newBuilder().setError(error).build());
    }

    private static CommitOffsetsResponse committed(Set<PartitionId> requested, Map<PartitionId, Failure> refused) {
        CommitOffsetsResponse.Builder wire = CommitOffsetsResponse.newBuilder();
        requested.forEach(partition -> {
            CommittedPartition.Builder one = CommittedPartition.newBuilder().setPartition(ClientWire.encode(partition));
            Failure refusal = refused.get(partition);
            if (refusal != null) {
                one.setError(error(refusal));
            }
            wire.addPartitions(one);
        });
        return wire.build();
    }

    @Override
    public void fetchOffsets(FetchOffsetsRequest request, StreamObserver<FetchOffsetsResponse> out) {
        List<PartitionId> requested = new ArrayList<>();
        request.getPartitionsList().forEach(each -> requested.add(ClientWire.decode(each)));
        respond(
                out,
                () -> coordinator()
                        .committed(
                                identity(request.getGroupId(), request.getMemberId(), request.getMemberEpoch()),
                                requested),
                FakeGroupService::fetched,
                error -> FetchOffsetsResponse.newBuilder().setError(error).build());
    }

    private static FetchOffsetsResponse fetched(Map<PartitionId, CommittedOffset> found) {
        FetchOffsetsResponse.Builder wire = FetchOffsetsResponse.newBuilder();
        found.forEach((partition, offset) -> wire.addPartitions(FetchedOffset.newBuilder()
                .setPartition(ClientWire.encode(partition))
                .setOffset(offset.offset().orElse(-1L))
                .setLeaderEpoch(-1)
                .setAddedSince(offset.addedSince())));
        return wire.build();
    }

    private static MemberIdentity identity(String groupId, ByteString memberId, int epoch) {
        return new MemberIdentity(groupId, ByteStrings.uuid(memberId), epoch);
    }

    private CoordinatorClient coordinator() {
        return cluster.groups().coordinator();
    }

    private interface Call<R> {
        CompletableFuture<R> run();
    }

    private <R, A> void respond(
            StreamObserver<A> out, Call<R> call, Function<R, A> response, Function<Error, A> refusal) {
        node.awaitResumed();
        if (node.id() != 1) {
            FakeNode first = cluster.node(1);
            send(
                    out,
                    refusal.apply(FakePartition.error(ErrorCode.NOT_COORDINATOR, "node 1 is the coordinator")
                            .setLeader(Leader.newBuilder()
                                    .setNodeId(1)
                                    .setHost(first.address().host())
                                    .setPort(first.address().port()))
                            .build()));
            return;
        }
        call.run()
                .whenComplete((result, thrown) -> send(
                        out,
                        thrown == null
                                ? response.apply(result)
                                : refusal.apply(error(CallFailedException.failureOf(thrown)))));
    }

    private static Error error(Failure failure) {
        return FakePartition.error(failure.code(), failure.refusal().message()).build();
    }

    private static <A> void send(StreamObserver<A> out, A response) {
        out.onNext(response);
        out.onCompleted();
    }
}
