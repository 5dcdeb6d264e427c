package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.generated.CoordinatorRecordType;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that no user can fill a limit on groups, whichever request it uses. */
class GroupSharesTest extends KafkaGroupRequests {
    private static final int PLENTY = 100_000;
    private static final Caller FLOODER = user("flooder");
    private static final Caller SHOP = user("shop");

    enum Flood {
        SDK_COMMIT,
        SDK_JOIN,
        KAFKA_COMMIT,
        CLASSIC_JOIN
    }

    private int created;

    @BeforeEach
    void limit() {
        groups = new SimulatedGroups(1, new GroupLimits(40, PLENTY, PLENTY));
    }

    @ParameterizedTest
    @EnumSource
    void aUserGetsThreeQuartersOfTheGroups(Flood flood) {
        assertThat(fill(flood, FLOODER)).isEqualTo(30);
        assertThat(fill(flood, SHOP)).isEqualTo(7);
        assertThat(fill(flood, Caller.anonymous(InetAddress.getLoopbackAddress(), "")))
                .isEqualTo(3);
    }

    @ParameterizedTest
    @EnumSource(names = {"SDK_COMMIT", "KAFKA_COMMIT"})
    void aUserGetsThreeQuartersOfTheOffsets(Flood flood) {
        groups = new SimulatedGroups(1, new GroupLimits(PLENTY, PLENTY, 40));

        assertThat(fill(flood, FLOODER)).isEqualTo(30);
        assertThat(fill(flood, SHOP)).isEqualTo(7);
    }

    @ParameterizedTest
    @EnumSource
    void aUserThatFillsItsShareOfTheHeapLeavesRoomForOthers(Flood flood) {
        groups = new SimulatedGroups(1, new GroupLimits(PLENTY, PLENTY, PLENTY, 400_000));

        int flooded = fill(flood, FLOODER);

        assertThat(fill(flood, SHOP)).isBetween(flooded / 8, flooded / 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"SDK_COMMIT", "SDK_JOIN", "KAFKA_COMMIT"})
    void theNextCoordinatorKnowsTheOwners(Flood flood) {
        fill(flood, FLOODER);
        groups.advance(1_500);
        groups.settle();

        groups.failOver(PLENTY, true);
        groups.settle();

        assertThat(fill(flood, FLOODER)).isZero();
        assertThat(fill(flood, SHOP)).isEqualTo(7);
    }

    @Test
    void theRefusalHidesTheOwnerAndDeletingAGroupMakesRoom() {
        fill(Flood.SDK_COMMIT, FLOODER);

        Refusal refusal = groups.awaitRefusal(commit("more", FLOODER)).orElseThrow();

        assertThat(refusal.code()).isEqualTo(ErrorCode.BUSY);
        assertThat(refusal.message())
                .contains("owner's share", "group.max.groups")
                .doesNotContain("flooder");
        assertThat(groups.awaitRefusal(commit("g0", FLOODER))).isEmpty();
        groups.await(groups.coordinator().delete("g0"));
        assertThat(groups.awaitRefusal(commit("g0", SHOP))).isEmpty();
        assertThat(fill(Flood.SDK_COMMIT, SHOP)).isEqualTo(7);
    }

    @Test
    void expiredGroupsDoNotCountForTheirOwner() {
        fill(Flood.SDK_COMMIT, FLOODER);
        groups.settle();

        groups.advance(SimulatedGroups.RETENTION.toMillis() + 1);

        assertThat(fill(Flood.SDK_COMMIT, FLOODER)).isGreaterThanOrEqualTo(22);
    }

    @Test
    void aGroupThatLosesItsLastOffsetStillCountsForItsOwner() {
        fill(Flood.SDK_COMMIT, FLOODER);
        // The first write stores the owners, and the second drops their claims from memory.
        for (int write = 0; write < 2; write++) {
            assertThat(fill(Flood.SDK_COMMIT, FLOODER)).isZero();
            groups.advance(1_500);
            groups.settle();
        }

        for (int group = 0; group < 30; group++) {
            groups.await(groups.coordinator().reset("g" + group, List.of(groups.offset(0, -1)), List.of(), FLOODER));
        }
        groups.advance(1_500);

        assertThat(fill(Flood.SDK_COMMIT, FLOODER)).isZero();
    }

    @Test
    void aResetOfAGroupWithoutAnOwnerCountsForTheCaller() {
        groups = new SimulatedGroups(40, new GroupLimits(PLENTY, PLENTY, 40));
        groups.await(groups.commit(GROUP, List.of(groups.offset(0, 1))));
        var all = IntStream.range(0, 40)
                .mapToObj(partition -> groups.offset(partition, 2))
                .toList();

        assertThat(groups.awaitError(groups.coordinator().reset(GROUP, all, List.of(), FLOODER)))
                .contains(ErrorCode.BUSY);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void newOffsetsCountWhileTheirTransactionIsOpen(boolean commits) {
        groups = new SimulatedGroups(40, new GroupLimits(PLENTY, PLENTY, 40));
        beginTransaction(1);

        long accepted = IntStream.range(0, 40)
                .filter(partition -> commitsInTransaction(1, partition))
                .count();
        end(1, commits);
        groups.advance(1_000); // A count of the owners is reused for a second.

        assertThat(accepted).isEqualTo(30);
        // Committed offsets are packed, and then count as one.
        assertThat(fill(Flood.SDK_COMMIT, SHOP)).isEqualTo(commits ? 29 : 30);
    }

    @Test
    void pendingOffsetsThatReplaceCommittedOnesDoNotCountTwice() {
        groups = new SimulatedGroups(40, new GroupLimits(PLENTY, PLENTY, 40));
        beginTransaction(1);
        IntStream.range(0, 20).forEach(partition -> commitsInTransaction(1, partition));
        end(1, true);
        beginTransaction(2);

        assertThat(IntStream.range(0, 40).filter(partition -> commitsInTransaction(2, partition)))
                .hasSize(30);
    }

    @Test
    void theTimeoutsOfRefusedMembersCountForTheCaller() {
        groups = new SimulatedGroups(1, new GroupLimits(PLENTY, PLENTY, PLENTY, 1 << 20));
        kafka = new KafkaGroups(groups.coordinator(), groups.log.images);
        for (int member = 0; member < 100; member++) {
            // The member is refused, because its rack id is too long to be serialized.
            var join = new ConsumerGroupHeartbeatRequestData()
                    .setGroupId(GROUP)
                    .setMemberId(member + "x".repeat(4_000))
                    .setRackId("x".repeat(36_000))
                    .setRebalanceTimeoutMs(60_000)
                    .setSubscribedTopicNames(List.of())
                    .setTopicPartitions(List.of());
            groups.await(kafka.consumerHeartbeat(context(ApiKeys.CONSUMER_GROUP_HEARTBEAT, (short) 1, FLOODER), join));
        }

        assertThat(fill(Flood.SDK_COMMIT, SHOP)).isGreaterThan(50);
    }

    private boolean commitsInTransaction(long producer, int partition) {
        var commit = new Commit(
                GROUP,
                Optional.empty(),
                List.of(groups.offset(partition, 1)),
                false,
                Optional.of(new TransactionalProducer("t" + producer, producer, (short) 0)),
                FLOODER.principal());
        return groups.awaitRefusal(groups.coordinator().commit(commit)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void everyRecordOfTheLibraryHasAGroup(CoordinatorRecordType type) {
        ApiMessage key = type.newRecordKey();

        assertThat(RecordCosts.groupOf(key)).isEmpty();
    }

    /** Creates groups until one is refused, and returns their number. */
    private int fill(Flood flood, Caller caller) {
        int accepted = 0;
        while (create(flood, "g" + created++, caller)) {
            accepted++;
        }
        return accepted;
    }

    private boolean create(Flood flood, String groupId, Caller caller) {
        kafka = new KafkaGroups(groups.coordinator(), groups.log.images);
        return switch (flood) {
            case SDK_COMMIT -> {
                CompletableFuture<Boolean> accepted = commit(groupId, caller).thenApply(Map::isEmpty);
                yield groups.await(accepted.exceptionally(refused -> false));
            }
            case SDK_JOIN -> {
                var join =
                        SimulatedGroups.heartbeatRequest(new UUID(7, created), GroupCoordinator.JOIN_EPOCH, Set.of());
                yield groups.awaitRefusal(groups.coordinator()
                                .heartbeat(join.setGroupId(groupId).build(), caller))
                        .isEmpty();
            }
            case KAFKA_COMMIT -> {
                var request = new OffsetCommitRequestData()
                        .setGroupId(groupId)
                        .setTopics(List.of(new OffsetCommitRequestTopic()
                                .setName(SimulatedGroups.TOPIC)
                                .setPartitions(List.of(new OffsetCommitRequestPartition()))));
                var context = context(ApiKeys.OFFSET_COMMIT, BY_NAME, caller);
                var response = groups.await(kafka.commit(context, request, topic -> Errors.NONE));
                yield response.topics().get(0).partitions().get(0).errorCode() == Errors.NONE.code();
            }
            case CLASSIC_JOIN -> {
                var request = new JoinGroupRequestData()
                        .setGroupId(groupId)
                        .setProtocolType("consumer")
                        .setSessionTimeoutMs(10_000);
                byte[] subscription = ConsumerProtocol.serializeSubscription(
                                new Subscription(List.of(SimulatedGroups.TOPIC)))
                        .array();
                request.protocols()
                        .add(new JoinGroupRequestProtocol().setName("range").setMetadata(subscription));
                var context = context(ApiKeys.JOIN_GROUP, ApiKeys.JOIN_GROUP.latestVersion(), caller);
                yield groups.await(kafka.join(context, request)).errorCode() == Errors.MEMBER_ID_REQUIRED.code();
            }
        };
    }

    private CompletableFuture<Map<PartitionId, Refusal>> commit(String groupId, Caller caller) {
        HostedGroups coordinator = groups.coordinator();
        return coordinator.commit(new Commit(
                groupId,
                Optional.empty(),
                List.of(groups.offset(0, 1)),
                false,
                Optional.empty(),
                coordinator.owner(caller)));
    }

    private static Caller user(String name) {
        return Caller.anonymous(InetAddress.getLoopbackAddress(), "connection")
                .loggedIn(Caller.USER_PREFIX + name, false);
    }
}
