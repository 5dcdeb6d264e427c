package io.raftlog.broker.group.hosted;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets.Commit;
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
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.generated.CoordinatorRecordType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that no user can fill a limit on groups, whichever request it uses. */
class GroupSharesTest {
    private static final int PLENTY = 100_000;
    private static final Caller FLOODER = user("flooder");
    private static final Caller SHOP = user("shop");

    private enum Flood {
        SDK_COMMIT,
        SDK_JOIN,
        KAFKA_COMMIT,
        CLASSIC_JOIN
    }

    private SimulatedGroups groups = new SimulatedGroups(1, new GroupLimits(40, PLENTY, PLENTY));
    private int created;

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
    void theRefusalNamesTheUserAndDeletingAGroupMakesRoom() {
        fill(Flood.SDK_COMMIT, FLOODER);

        Refusal refusal = groups.awaitRefusal(commit("more", FLOODER)).orElseThrow();

        assertThat(refusal.code()).isEqualTo(ErrorCode.LIMIT_EXCEEDED);
        assertThat(refusal.message()).contains("User:flooder", "group.max.groups");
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
        var kafka = new KafkaGroups(groups.coordinator(), groups.log.images);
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
                var context = KafkaGroupRequests.context(ApiKeys.OFFSET_COMMIT, KafkaGroupRequests.BY_NAME, caller);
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
                var context =
                        KafkaGroupRequests.context(ApiKeys.JOIN_GROUP, ApiKeys.JOIN_GROUP.latestVersion(), caller);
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
