package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.group.Assignments;
import io.raftlog.metadata.Commands;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.GroupState;
import io.raftlog.protocol.v1.ListedGroup;
import io.raftlog.protocol.v1.Rebalance;
import io.raftlog.protocol.v1.RebalanceCause;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Endpoint;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse.Status;
import org.apache.kafka.coordinator.group.streams.StreamsGroupHeartbeatResult;
import org.junit.jupiter.api.Test;

/** Tests how raftlog's own admin requests describe a streams group. */
class StreamsGroupsTest extends KafkaGroupRequests {
    private static final String REPARTITION = "repartition";

    @Test
    void aMemberOwnsThePartitionsOfItsTasksAcrossAFailover() {
        PartitionId repartition = start();

        for (int coordinator = 0; coordinator < 2; coordinator++) {
            assertThat(groups.await(groups.coordinator().list()))
                    .containsExactly(ListedGroup.newBuilder()
                            .setGroupId(GROUP)
                            .setState(GroupState.GROUP_STATE_STABLE)
                            .setMembers(1)
                            .build());
            assertThat(Assignments.partitions(
                            groups.describe().orElseThrow().getMembers(0).getAssignedList()))
                    .containsExactlyInAnyOrder(groups.partition(0), repartition);
            failOver();
        }
    }

    @Test
    void offsetsCannotBeChangedByNonMembersWhileTheGroupHasMembers() {
        start();

        var commit = groups.commit(Optional.empty(), 0, 5);

        assertThat(groups.awaitError(commit)).contains(ErrorCode.GROUP_NOT_EMPTY);
    }

    @Test
    void rebalanceHistoryIsRecordedAndDeletedWithTheGroup() {
        start();
        heartbeat(new StreamsGroupHeartbeatRequestData().setMemberEpoch(-1));
        assertThat(groups.await(groups.coordinator().history(GROUP)))
                .extracting(Rebalance::getCause)
                .startsWith(RebalanceCause.REBALANCE_CAUSE_MEMBER_LEFT)
                .endsWith(RebalanceCause.REBALANCE_CAUSE_MEMBER_JOINED);

        groups.await(groups.coordinator().delete(GROUP));

        assertThat(groups.log.image().records()).isEmpty();
        assertThat(groups.awaitError(groups.coordinator().history(GROUP))).contains(ErrorCode.UNKNOWN_GROUP);
    }

    @Test
    void aMemberWithAnEndpointIsToldThatItsSourceTopicIsMissing() {
        var topology = new Topology()
                .setSubtopologies(
                        List.of(new Subtopology().setSubtopologyId("0").setSourceTopics(List.of("missing"))));

        var joined = heartbeat(new StreamsGroupHeartbeatRequestData()
                .setUserEndpoint(new Endpoint().setHost("host"))
                .setRebalanceTimeoutMs(60_000)
                .setTopology(topology)
                .setActiveTasks(List.of())
                .setStandbyTasks(List.of())
                .setWarmupTasks(List.of()));

        assertThat(joined.data().status())
                .anyMatch(status -> status.statusCode() == Status.MISSING_SOURCE_TOPICS.code());
    }

    @Test
    void aStaticMemberKeepsItsTasksAcrossItsRestartAndAFailover() {
        groups.log.apply(Commands.raiseLevel(3, Set.of(1)));
        assignAtOnce();
        var before = send(staticJoin("before")).data();
        send(new StreamsGroupHeartbeatRequestData()
                .setMemberId("before")
                .setInstanceId("instance")
                .setMemberEpoch(-2));
        failOver();

        var after = send(staticJoin("after")).data();

        assertThat(after.activeTasks()).isNotEmpty().isEqualTo(before.activeTasks());
        assertThat(after.memberEpoch()).isEqualTo(before.memberEpoch());
        assertThat(groups.describe().orElseThrow().getMembersList())
                .extracting(member -> member.getInstanceId())
                .containsExactly("instance");
    }

    @Test
    void aStaticMemberIsRefusedWhileAnOlderNodeCanBecomeTheCoordinator() {
        groups.log.apply(Commands.raiseLevel(2, Set.of(1)));

        assertThat(send(staticJoin("member")).data().errorMessage()).contains("need cluster level 3");
    }

    private static StreamsGroupHeartbeatRequestData staticJoin(String memberId) {
        return new StreamsGroupHeartbeatRequestData()
                .setMemberId(memberId)
                .setInstanceId("instance")
                .setProcessId("process")
                .setRebalanceTimeoutMs(60_000)
                .setTopology(new Topology()
                        .setSubtopologies(
                                List.of(new Subtopology().setSubtopologyId("0").setSourceTopics(List.of(TOPIC)))))
                .setActiveTasks(List.of())
                .setStandbyTasks(List.of())
                .setWarmupTasks(List.of());
    }

    private void assignAtOnce() {
        var atOnce = Map.of("streams.initial.rebalance.delay.ms", "0", "streams.assignment.interval.ms", "0");
        groups.log.apply(Commands.alterGroupConfigs(GROUP, atOnce, Set.of(), 1));
    }

    /** Starts a group with one member and waits for its tasks. Returns the partition of the internal topic. */
    private PartitionId start() {
        assignAtOnce();
        var topology = new Topology()
                .setSubtopologies(List.of(
                        new Subtopology()
                                .setSubtopologyId("0")
                                .setSourceTopics(List.of(TOPIC))
                                .setRepartitionSinkTopics(List.of(REPARTITION)),
                        new Subtopology()
                                .setSubtopologyId("1")
                                .setRepartitionSourceTopics(List.of(new TopicInfo().setName(REPARTITION)))));
        var joined = heartbeat(new StreamsGroupHeartbeatRequestData()
                .setProcessId("process")
                .setRebalanceTimeoutMs(60_000)
                .setTopology(topology)
                .setActiveTasks(List.of())
                .setStandbyTasks(List.of())
                .setWarmupTasks(List.of()));
        assertThat(joined.creatableTopics()).containsOnlyKeys(REPARTITION);
        PartitionId created = groups.log.createTopic(REPARTITION, 1);
        heartbeat(new StreamsGroupHeartbeatRequestData()
                .setMemberEpoch(joined.data().memberEpoch()));
        return created;
    }

    private StreamsGroupHeartbeatResult heartbeat(StreamsGroupHeartbeatRequestData request) {
        var result = send(request.setMemberId("member"));
        assertThat(Errors.forCode(result.data().errorCode())).isEqualTo(Errors.NONE);
        return result;
    }

    private StreamsGroupHeartbeatResult send(StreamsGroupHeartbeatRequestData request) {
        return groups.await(kafka.streamsHeartbeat(
                context(ApiKeys.STREAMS_GROUP_HEARTBEAT, (short) 0), request.setGroupId(GROUP), topic -> true));
    }
}
