package io.raftlog.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.raftlog.client.fake.Nonsense;
import io.raftlog.client.internal.group.CoordinatorClient.CommittedOffset;
import io.raftlog.client.internal.routing.CallFailedException;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.v1.AssignedTopic;
import io.raftlog.protocol.v1.Assignment;
import io.raftlog.protocol.v1.CommitOffsetsResponse;
import io.raftlog.protocol.v1.CommittedPartition;
import io.raftlog.protocol.v1.FetchOffsetsResponse;
import io.raftlog.protocol.v1.FetchedOffset;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** A randomly mutated response is either rejected or decoded to valid values. */
class CoordinatorResponsesProperties {
    private static final UUID TOPIC = PartitionId.toTopicId(new UUID(7, 7));
    private static final PartitionId FIRST = new PartitionId(TOPIC, 0);
    private static final PartitionId SECOND = new PartitionId(TOPIC, 1);
    private static final Set<PartitionId> BOTH = Set.of(FIRST, SECOND);
    private static final MemberHeartbeat HEARTBEAT = new MemberHeartbeat(
            3, MemberHeartbeat.Extent.ALL, new GroupSubscription(Set.of("orders"), ""), Set.of(FIRST));
    private static final GroupHeartbeatResponse ASSIGNED = GroupHeartbeatResponse.newBuilder()
            .setMemberEpoch(3)
            .setHeartbeatIntervalMs(1_000)
            .setSessionTimeoutMs(10_000)
            .setAssignment(Assignment.newBuilder().addTopics(topic("orders")))
            .build();
    private static final CommitOffsetsResponse COMMITTED = CommitOffsetsResponse.newBuilder()
            .addPartitions(CommittedPartition.newBuilder().setPartition(ClientWire.encode(FIRST)))
            .addPartitions(CommittedPartition.newBuilder().setPartition(ClientWire.encode(SECOND)))
            .build();
    private static final FetchOffsetsResponse FETCHED = FetchOffsetsResponse.newBuilder()
            .addPartitions(FetchedOffset.newBuilder()
                    .setPartition(ClientWire.encode(FIRST))
                    .setOffset(17))
            .addPartitions(FetchedOffset.newBuilder()
                    .setPartition(ClientWire.encode(SECOND))
                    .setOffset(-1))
            .build();

    private static AssignedTopic.Builder topic(String name) {
        return AssignedTopic.newBuilder()
                .setTopicId(ByteStrings.of(TOPIC))
                .setName(name)
                .addPartitions(0)
                .addPartitions(1);
    }

    @Example
    void validResponsesAreDecoded() {
        assertThat(CoordinatorResponses.heartbeat(HEARTBEAT, ASSIGNED))
                .isEqualTo(new MemberHeartbeatResponse(
                        3, Duration.ofSeconds(1), Optional.of(Map.of(FIRST, "orders", SECOND, "orders"))));
        assertThat(CoordinatorResponses.refusals(BOTH, COMMITTED)).isEmpty();
        assertThat(CoordinatorResponses.offsets(BOTH, FETCHED))
                .isEqualTo(Map.of(
                        FIRST, new CommittedOffset(Optional.of(17L), false),
                        SECOND, new CommittedOffset(Optional.empty(), false)));
    }

    @Property
    void anAcceptedHeartbeatResponseHasAValidEpochAndInterval(@ForAll long seed) {
        acceptedOrRejected(() -> {
            MemberHeartbeatResponse response =
                    CoordinatorResponses.heartbeat(HEARTBEAT, (GroupHeartbeatResponse) new Nonsense(seed).of(ASSIGNED));

            assertThat(response.epoch()).isPositive();
            assertThat(response.interval()).isBetween(Duration.ofMillis(10), Duration.ofMinutes(1));
            assertThat(response.assignment().orElse(Map.of()).values())
                    .allMatch(name -> name.length() <= Names.MAX_LENGTH);
        });
    }

    @Property
    void anAcceptedCommitResponseCoversEveryPartition(@ForAll long seed) {
        acceptedOrRejected(() -> {
            var nonsense = (CommitOffsetsResponse) new Nonsense(seed).of(COMMITTED);

            assertThat(BOTH)
                    .containsAll(CoordinatorResponses.refusals(BOTH, nonsense).keySet());
            assertThat(nonsense.getPartitionsList().stream().map(each -> ClientWire.decode(each.getPartition())))
                    .containsAll(BOTH);
        });
    }

    @Property
    void anAcceptedOffsetResponseCoversEveryPartition(@ForAll long seed) {
        acceptedOrRejected(() -> {
            var nonsense = (FetchOffsetsResponse) new Nonsense(seed).of(FETCHED);
            Map<PartitionId, CommittedOffset> offsets = CoordinatorResponses.offsets(BOTH, nonsense);

            assertThat(offsets).containsOnlyKeys(BOTH);
            assertThat(offsets.values())
                    .allMatch(each -> each.offset().map(offset -> offset >= 0).orElse(true));
        });
    }

    private static void acceptedOrRejected(Runnable response) {
        try {
            response.run();
        } catch (IllegalArgumentException | CallFailedException refused) {
            assertThat(refused).hasMessageMatching("(?s).+");
        }
    }

    @Example
    void theJoinAndLeaveEpochsAreRejected() {
        for (int epoch : List.of(0, -1, -2, Integer.MIN_VALUE)) {
            refused(
                    "invalid member epoch " + epoch,
                    () -> CoordinatorResponses.heartbeat(
                            HEARTBEAT,
                            ASSIGNED.toBuilder().setMemberEpoch(epoch).build()));
        }
    }

    @Example
    void anInvalidIntervalIsRejectedAndAValidOneIsClamped() {
        for (int interval : List.of(0, -1, 10_000, Integer.MAX_VALUE)) {
            refused(
                    "invalid heartbeat interval of " + interval + " ms for a session timeout of 10000 ms",
                    () -> heartbeats(interval, 10_000));
        }
        assertThat(heartbeats(1, 10_000).interval()).isEqualTo(Duration.ofMillis(10));
        assertThat(heartbeats(100_000, Integer.MAX_VALUE).interval()).isEqualTo(Duration.ofMinutes(1));
    }

    private static MemberHeartbeatResponse heartbeats(int interval, int session) {
        return CoordinatorResponses.heartbeat(
                HEARTBEAT,
                ASSIGNED.toBuilder()
                        .setHeartbeatIntervalMs(interval)
                        .setSessionTimeoutMs(session)
                        .build());
    }

    @Example
    void theResponseToALeaveIsIgnored() {
        MemberHeartbeat leave = new MemberHeartbeat(
                MemberHeartbeat.LEAVE, MemberHeartbeat.Extent.ALIVE, HEARTBEAT.subscription(), Set.of());

        assertThat(CoordinatorResponses.heartbeat(leave, GroupHeartbeatResponse.getDefaultInstance())
                        .assignment())
                .isEmpty();
    }

    @Example
    void aTopicIdHasOneNameWhichIsEmptyIfTheTopicWasDeleted() {
        refused("topics orders and others have the same id", () -> assigned("orders", "others"));
        refused("an invalid topic name of 7 characters", () -> assigned("or ders"));
        refused("an invalid topic name of 70000 characters", () -> assigned("x".repeat(70_000)));
        assertThat(assigned("").assignment()).contains(Map.of(FIRST, "", SECOND, ""));
    }

    private static MemberHeartbeatResponse assigned(String... names) {
        Assignment.Builder assignment = Assignment.newBuilder();
        for (String name : names) {
            assignment.addTopics(topic(name));
        }
        return CoordinatorResponses.heartbeat(
                HEARTBEAT, ASSIGNED.toBuilder().setAssignment(assignment).build());
    }

    @Example
    void aResponseThatOmitsAPartitionIsRejected() {
        String half = "requested 2 partitions, got a response for 1; the partitions do not match";

        refused(
                half,
                () -> CoordinatorResponses.refusals(
                        BOTH, COMMITTED.toBuilder().removePartitions(0).build()));
        refused(
                half,
                () -> CoordinatorResponses.offsets(
                        BOTH, FETCHED.toBuilder().removePartitions(0).build()));
    }

    @Example
    void anInvalidOffsetIsRejected() {
        refused(
                "invalid committed offset -2",
                () -> CoordinatorResponses.offsets(
                        BOTH,
                        FETCHED.toBuilder()
                                .setPartitions(
                                        0, FETCHED.getPartitions(0).toBuilder().setOffset(-2))
                                .build()));
        refused(
                "two offsets for one partition",
                () -> CoordinatorResponses.offsets(
                        BOTH,
                        FETCHED.toBuilder()
                                .addPartitions(
                                        FETCHED.getPartitions(0).toBuilder().setOffset(18))
                                .build()));
    }

    private static void refused(String message, ThrowingCallable response) {
        assertThatIllegalArgumentException().isThrownBy(response).withMessage(message);
    }
}
