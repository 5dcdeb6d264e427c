package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.CallerView;
import io.raftlog.broker.api.GroupHandler;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets.MemberEpoch;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.GetGroupLagRequest;
import io.raftlog.protocol.v1.GetGroupLagResponse;
import io.raftlog.protocol.v1.GroupLag;
import io.raftlog.protocol.v1.PartitionLag;
import io.raftlog.protocol.v1.TopicLag;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that the lag of a group is never underreported. Each of the three partitions has the records 10 to 19. */
public class GroupLagTest {
    private static final UUID MEMBER = new UUID(5, 1);

    private final SimulatedGroups groups = new SimulatedGroups(3);
    private final FixedLogs logs = new FixedLogs();

    @Test
    void aGroupThatNeverCommittedLagsByAllRecords() {
        join();
        leave();

        assertThat(lag().getRecords()).isEqualTo(30);
    }

    @Test
    void partitionsWithoutACommitCountAsUnread() {
        int epoch = join();
        groups.await(groups.commit(Optional.of(new MemberEpoch(MEMBER, epoch)), 1, 14));
        leave();

        assertThat(lag().getPartitionsList())
                .extracting(PartitionLag::getRecords)
                .containsExactly(10L, 6L, 10L);
        assertThat(lag().getRecords()).isEqualTo(26);
    }

    @Test
    void theTotalLagIsUnknownIfOnePartitionsLagIsUnknown() {
        join();
        logs.unreadable = OptionalInt.of(2);

        assertThat(lag().getPartitionsList())
                .extracting(PartitionLag::getRecords)
                .containsExactly(10L, 10L, -1L);
        assertThat(lag().getRecords()).isEqualTo(-1);
        assertThat(lag().getBehindMs()).isEqualTo(-1);
        assertThat(lag().getCaughtUpInMs()).isEqualTo(-1);
    }

    @Test
    void theLagOfManyGroupsDoesNotFillTheCoordinatorsQueue() {
        List<String> ids = IntStream.range(0, 10_001).mapToObj(i -> GROUP + i).toList();

        var lags = lags(ids);
        var commit = groups.commit("other", List.of());

        assertThat(groups.await(commit)).isEmpty();
        assertThat(groups.await(lags).getGroupsList())
                .hasSameSizeAs(ids)
                .extracting(lag -> lag.getError().getCode())
                .containsOnly(ErrorCode.UNKNOWN_GROUP.id());
    }

    @Test
    void aTransactionMarkerAfterTheLastCommittedRecordIsNoLag() {
        logs.endsWithMarker = true;
        groups.await(groups.commit(GROUP, List.of(groups.offset(0, 19), groups.offset(1, 20), groups.offset(2, 18))));

        assertThat(lag().getPartitionsList())
                .extracting(PartitionLag::getRecords)
                .containsExactly(0L, 0L, 2L);
    }

    @Test
    void theLagByTopicIsTheSumOfItsPartitions() {
        int epoch = join();
        groups.await(groups.commit(Optional.of(new MemberEpoch(MEMBER, epoch)), 1, 14));

        GroupLag lag = allByTopic().get(0);

        assertThat(lag.getMembers()).isEqualTo(1);
        assertThat(lag.getPartitionsList()).isEmpty();
        assertThat(lag.getTopicsList())
                .containsExactly(TopicLag.newBuilder()
                        .setTopic(SimulatedGroups.TOPIC)
                        .setRecords(26)
                        .setBehindMs(9)
                        .setOldestOffset(-1)
                        .build());
        logs.unreadable = OptionalInt.of(2);
        assertThat(allByTopic().get(0).getTopics(0).getRecords()).isEqualTo(-1);
        assertThat(allByTopic().get(0).getTopics(0).hasOldestOffset()).isFalse();
    }

    @Test
    void groupsShareTheQueriesToTheLeaders() {
        groups.await(groups.commit("first", List.of(groups.offset(0, 12))));
        long records = allByTopic().get(0).getRecords();
        int queriesOfOne = logs.queries;
        IntStream.range(1, 1_200).forEach(i -> groups.await(groups.commit("g" + i, List.of(groups.offset(0, 12)))));
        logs.queries = 0;

        List<GroupLag> lags = allByTopic();

        assertThat(lags).hasSize(1_200).extracting(GroupLag::getRecords).containsOnly(records);
        assertThat(logs.queries).isPositive().isEqualTo(queriesOfOne);
    }

    @Test
    void groupsShareOneConfirmationOfLeadership() {
        IntStream.range(0, 600).forEach(i -> groups.await(groups.commit("g" + i, List.of(groups.offset(0, 12)))));
        groups.log.confirmations = 0;

        assertThat(allByTopic()).hasSize(600).noneMatch(GroupLag::hasError);
        assertThat(groups.log.confirmations).isOne();
    }

    @Test
    void aDeposedCoordinatorReportsNoLag() {
        groups.await(groups.commit(GROUP, List.of(groups.offset(0, 12))));
        GroupHandler former = groups.handler(logs);
        groups.failOver(0, false);

        var lags = former.lag(GetGroupLagRequest.newBuilder().addGroupIds(GROUP).build(), CallerView.UNRESTRICTED);

        assertThat(groups.await(lags).getGroups(0).getError().getCode()).isEqualTo(ErrorCode.NOT_COORDINATOR.id());
    }

    /** Runs a query beside 1,100 abandoned groups, one group with a member, and one that commits without members. */
    public static <T> T amongAbandonedGroups(Function<GroupHandler, CompletableFuture<T>> query) {
        var test = new GroupLagTest();
        SimulatedGroups groups = test.groups;
        IntStream.range(0, 1_100).forEach(i -> groups.await(groups.commit("a" + i, List.of(groups.offset(0, 10)))));
        groups.advance(Duration.ofMinutes(6).toMillis());
        groups.await(groups.commit("without-members", List.of(groups.offset(0, 19))));
        test.join();
        return groups.await(query.apply(groups.handler(test.logs)));
    }

    private List<GroupLag> allByTopic() {
        return groups.await(groups.handler(logs)
                        .lag(GetGroupLagRequest.newBuilder().setByTopic(true).build(), CallerView.UNRESTRICTED))
                .getGroupsList();
    }

    private int join() {
        return groups.await(groups.heartbeat(MEMBER, GroupCoordinator.JOIN_EPOCH, Set.of()))
                .getMemberEpoch();
    }

    private void leave() {
        groups.await(groups.heartbeat(MEMBER, GroupCoordinator.LEAVE_EPOCH, Set.of()));
    }

    private GroupLag lag() {
        GroupLag lag = groups.await(lags(List.of(GROUP))).getGroups(0);
        assertThat(lag.hasError()).isFalse();
        return lag;
    }

    private CompletableFuture<GetGroupLagResponse> lags(List<String> groupIds) {
        return groups.handler(logs)
                .lag(GetGroupLagRequest.newBuilder().addAllGroupIds(groupIds).build(), CallerView.UNRESTRICTED);
    }
}
