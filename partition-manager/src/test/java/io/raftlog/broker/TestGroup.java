package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AwaitAssignmentChangeRequest;
import io.raftlog.protocol.v1.AwaitAssignmentChangeResponse;
import io.raftlog.protocol.v1.CommitOffsetsRequest;
import io.raftlog.protocol.v1.CommitOffsetsResponse;
import io.raftlog.protocol.v1.DescribeGroupRequest;
import io.raftlog.protocol.v1.DescribeGroupResponse;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.FetchOffsetsRequest;
import io.raftlog.protocol.v1.FetchOffsetsResponse;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.GroupInfo;
import io.raftlog.protocol.v1.GroupsGrpc;
import io.raftlog.protocol.v1.OffsetToCommit;
import io.raftlog.protocol.v1.OwnedPartitions;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A test client for one consumer group over gRPC. It retries until it has found the coordinator. */
final class TestGroup {
    private static final Set<Integer> RETRY_ON_ANOTHER_NODE =
            Set.of(ErrorCode.NOT_COORDINATOR.id(), ErrorCode.COORDINATOR_LOADING.id(), ErrorCode.NOT_READY.id());

    private final TestCluster nodes;
    private final String groupId;

    TestGroup(TestCluster nodes, String groupId) {
        this.nodes = nodes;
        this.groupId = groupId;
    }

    /** Sends the request to each node in turn until the coordinator responds. */
    <R> R call(Function<GroupsGrpc.GroupsBlockingStub, R> request, Function<R, Error> error) {
        return eventually()
                .until(
                        () -> {
                            R response = null;
                            for (int node : nodes.runningIds()) {
                                response = request.apply(nodes.client(node).groups());
                                assertThat(error.apply(response).getCode())
                                        .as(error.apply(response).getMessage())
                                        .isNotEqualTo(ErrorCode.INTERNAL.id());
                                if (!RETRY_ON_ANOTHER_NODE.contains(
                                        error.apply(response).getCode())) {
                                    return response;
                                }
                            }
                            return response;
                        },
                        response -> !RETRY_ON_ANOTHER_NODE.contains(
                                error.apply(response).getCode()));
    }

    int coordinator() {
        return describe().getCoordinatorId();
    }

    GroupInfo describe() {
        var response = call(
                stub -> stub.describeGroup(
                        DescribeGroupRequest.newBuilder().setGroupId(groupId).build()),
                DescribeGroupResponse::getError);
        assertThat(response.hasError()).as(response.getError().toString()).isFalse();
        return response.getGroup();
    }

    FetchOffsetsResponse offsets() {
        return call(
                stub -> stub.fetchOffsets(
                        FetchOffsetsRequest.newBuilder().setGroupId(groupId).build()),
                FetchOffsetsResponse::getError);
    }

    CommitOffsetsResponse commit(ByteString memberId, int epoch, PartitionId partition, long offset, boolean rewind) {
        return call(
                stub -> stub.commitOffsets(CommitOffsetsRequest.newBuilder()
                        .setGroupId(groupId)
                        .setMemberId(memberId)
                        .setMemberEpoch(epoch)
                        .setRewind(rewind)
                        .addOffsets(OffsetToCommit.newBuilder()
                                .setPartition(partition)
                                .setOffset(offset)
                                .setLeaderEpoch(-1))
                        .build()),
                CommitOffsetsResponse::getError);
    }

    /** Creates a member that accepts every assignment that it receives. */
    Member member(String clientId, String instanceId, String... topics) {
        return new Member(
                clientId,
                instanceId,
                Subscription.newBuilder().addAllTopics(List.of(topics)).build());
    }

    Member memberOf(String pattern) {
        return new Member(
                pattern, "", Subscription.newBuilder().setPattern(pattern).build());
    }

    /** Sends heartbeats of all members until each has partitions and all know the same generation. */
    static void awaitStable(Member... members) {
        eventually().until(() -> {
            int epoch = -1;
            boolean same = true;
            Set<Integer> all = new TreeSet<>();
            int count = 0;
            for (Member member : members) {
                member.heartbeat();
                same &= epoch < 0 || epoch == member.epoch;
                epoch = member.epoch;
                all.addAll(member.owned());
                count += member.owned().size();
                same &= !member.owned().isEmpty();
            }
            return same && count == all.size();
        });
    }

    final class Member {
        final ByteString id;
        /** The member id in the string form that responses use. */
        final String shownId;

        private final String clientId;
        private final String instanceId;
        private final Subscription subscription;
        int epoch;
        private Set<PartitionId> owned = Set.of();

        private Member(String clientId, String instanceId, Subscription subscription) {
            this.clientId = clientId;
            this.instanceId = instanceId;
            this.subscription = subscription;
            UUID random = UUID.randomUUID();
            this.shownId = random.toString();
            this.id = ByteStrings.of(random);
        }

        GroupHeartbeatResponse join() {
            epoch = 0;
            owned = Set.of();
            return heartbeat();
        }

        GroupHeartbeatResponse leave() {
            epoch = -1;
            return heartbeat();
        }

        /** Leaves the group temporarily, as a static member does. */
        GroupHeartbeatResponse leaveTemporarily() {
            epoch = -2;
            return heartbeat();
        }

        int partitions() {
            return owned.size();
        }

        GroupHeartbeatResponse heartbeat() {
            GroupHeartbeatRequest.Builder request = GroupHeartbeatRequest.newBuilder()
                    .setGroupId(groupId)
                    .setMemberId(id)
                    .setMemberEpoch(epoch)
                    .setInstanceId(instanceId)
                    .setClientId(clientId)
                    .setOwned(OwnedPartitions.newBuilder().addAllPartitions(owned));
            if (epoch == 0) {
                request.setRebalanceTimeoutMs(30_000).setSubscription(subscription);
            }
            GroupHeartbeatResponse response =
                    call(stub -> stub.groupHeartbeat(request.build()), GroupHeartbeatResponse::getError);
            if (!response.hasError()) {
                epoch = response.getMemberEpoch();
                if (response.hasAssignment()) {
                    owned = response.getAssignment().getTopicsList().stream()
                            .flatMap(topic -> topic.getPartitionsList().stream()
                                    .map(number -> TestClient.partition(topic.getTopicId(), number)))
                            .collect(Collectors.toUnmodifiableSet());
                }
            }
            return response;
        }

        /**
         * Sends heartbeats until the member owns this many partitions. The member rejoins if it was removed, because
         * creating a topic may take longer than its session timeout.
         */
        void awaitPartitions(int count) {
            eventually().until(() -> {
                if (heartbeat().hasError()) {
                    join();
                }
                return partitions() == count;
            });
        }

        /** Waits until the member's next heartbeat would change its assignment. */
        boolean awaitAssignmentChange(Duration maxWait) {
            AwaitAssignmentChangeRequest request = AwaitAssignmentChangeRequest.newBuilder()
                    .setGroupId(groupId)
                    .setMemberId(id)
                    .setMaxWaitMs((int) maxWait.toMillis())
                    .build();
            return call(stub -> stub.awaitAssignmentChange(request), AwaitAssignmentChangeResponse::getError)
                    .getChanged();
        }

        /** The numbers of the partitions that this member owns. */
        Set<Integer> owned() {
            return owned.stream().map(PartitionId::getPartition).collect(Collectors.toCollection(TreeSet::new));
        }

        CommitOffsetsResponse commit(PartitionId partition, long offset) {
            return TestGroup.this.commit(id, epoch, partition, offset, false);
        }
    }
}
