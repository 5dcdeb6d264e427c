package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.metadata.Commands;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.KeyValue;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Tests that a topology cannot make the coordinator exceed its memory, whether it is accepted or refused. */
class StreamsMemoryTest extends KafkaGroupRequests {
    private static final String SOURCE = "source";
    private static final int ID_CHARS = 255;
    private static final int LIMIT = 1 << 20;

    @Test
    void anAssignmentWhoseValuesExceedAWriteIsRefusedBeforeItIsSerialized() {
        configure(0);
        int epoch = 0;
        for (int member = 0; member < 100; member++) {
            epoch = send(joining(topology(80, ID_CHARS)).setMemberId("member" + member))
                    .memberEpoch();
        }
        groups.log.createTopic(SOURCE, 100);
        groups.settle();

        var response = send(
                new StreamsGroupHeartbeatRequestData().setMemberId("member99").setMemberEpoch(epoch));

        assertThat(response.errorMessage()).contains("change fewer partitions");
    }

    @Test
    void oneJoinCannotExceedTheLimitOfAnIdleCoordinator() {
        limit();

        assertThat(send(joining(topology(200, ID_CHARS))).errorCode()).isEqualTo(Errors.POLICY_VIOLATION.code());
        assertThat(send(joining(topology(1, ID_CHARS))).errorCode()).isEqualTo(Errors.NONE.code());
    }

    @Test
    void anAssignmentThatATimerComputesCannotExceedTheLimit() {
        limit();
        configure(1_000);
        groups.log.createTopic(SOURCE, 500);
        groups.settle();
        int epoch = send(joining(topology(40, 2))).memberEpoch();
        // Send a second heartbeat: only then does Kafka's coordinator keep the configured topology, which its timer
        // needs.
        var second = send(
                new StreamsGroupHeartbeatRequestData().setMemberId("member").setMemberEpoch(epoch));
        assertThat(second.errorCode()).isEqualTo(Errors.NONE.code());
        var before = groups.log.image().records().size();

        groups.advance(2_000);
        groups.settle();

        assertThat(groups.log.image().records()).hasSize(before);
        assertThat(groups.awaitError(groups.commit("other", List.of(groups.offset(0, 1)))))
                .isEmpty();
    }

    @Test
    void theTopologyOfARefusedJoinIsFreedWithoutAnotherRequest() {
        limit();
        groups.log.createTopic(SOURCE, 1);
        groups.settle();

        WeakReference<String> id = idInARefusedJoin();
        groups.advance(1);
        groups.settle();
        System.gc();

        assertThat(id.get()).isNull();
    }

    private WeakReference<String> idInARefusedJoin() {
        Topology topology = topology(200, ID_CHARS);
        assertThat(send(joining(topology)).errorCode()).isEqualTo(Errors.POLICY_VIOLATION.code());
        return new WeakReference<>(topology.subtopologies().get(0).subtopologyId());
    }

    @Test
    void offsetsOfTasksAreKeptOnlyWhileThereIsRoom() {
        limit();
        send(joining(topology(1, 1)));

        for (int member = 0; member < 10; member++) {
            var join = joining(topology(1, 1)).setMemberId("member" + member).setTaskOffsets(taskOffsets(1_000));
            assertThat(send(join).errorCode()).isEqualTo(Errors.NONE.code());
        }

        assertThat(groups.await(kafka.describeStreamsGroups(List.of(GROUP)))
                        .getFirst()
                        .members())
                .filteredOn(member -> !member.taskOffsets().isEmpty())
                .hasSizeBetween(1, 2);
    }

    @Test
    void theOffsetsOfTasksOfARefusedJoinAreFreed() {
        limit();
        send(joining(topology(1, 1)));
        List<KeyValue> tags = IntStream.range(0, 10_000)
                .mapToObj(tag -> new KeyValue().setKey("" + tag))
                .toList();
        var refused = joining(topology(1, 1)).setMemberId("refused").setClientTags(tags);
        assertThat(send(refused.setTaskOffsets(taskOffsets(1_500))).errorCode())
                .isEqualTo(Errors.POLICY_VIOLATION.code());

        send(joining(topology(1, 1)).setMemberId("next").setTaskOffsets(taskOffsets(1_500)));

        assertThat(groups.await(kafka.describeStreamsGroups(List.of(GROUP)))
                        .getFirst()
                        .members())
                .anyMatch(member -> member.taskOffsets().size() == 1_500);
    }

    private static List<TaskOffset> taskOffsets(int tasks) {
        return IntStream.range(0, tasks)
                .mapToObj(task -> new TaskOffset().setSubtopologyId("0").setPartition(task))
                .toList();
    }

    @Test
    void aLongSubtopologyIdIsRefused() {
        assertThat(send(joining(topology(1, ID_CHARS + 1))).errorMessage()).contains("at most 255 characters");
    }

    @Test
    void aTopologyThatCannotBeStoredIsRefusedBeforeItIsConfigured() {
        Topology topology = topology(1, 1);
        topology.subtopologies()
                .get(0)
                .setSourceTopics(
                        IntStream.range(0, 10_000).mapToObj("%0200d"::formatted).toList());

        assertThat(send(joining(topology)).errorMessage()).contains("a topology has at most");
    }

    private void limit() {
        int all = Integer.MAX_VALUE;
        groups = new SimulatedGroups(1, new GroupLimits(all, all, all, LIMIT));
        kafka = new KafkaGroups(groups.coordinator(), groups.log.images);
    }

    private void configure(int initialDelayMs) {
        var settings = Map.of(
                "streams.initial.rebalance.delay.ms", "" + initialDelayMs, "streams.assignment.interval.ms", "0");
        groups.log.apply(Commands.alterGroupConfigs(GROUP, settings, Set.of(), 1));
    }

    private static Topology topology(int subtopologies, int idChars) {
        return new Topology()
                .setSubtopologies(IntStream.range(0, subtopologies)
                        .mapToObj(id -> new Subtopology()
                                .setSubtopologyId("0".repeat(idChars - ("" + id).length()) + id)
                                .setSourceTopics(List.of(SOURCE)))
                        .toList());
    }

    private static StreamsGroupHeartbeatRequestData joining(Topology topology) {
        return new StreamsGroupHeartbeatRequestData()
                .setMemberId("member")
                .setProcessId("process")
                .setRebalanceTimeoutMs(60_000)
                .setTopology(topology)
                .setActiveTasks(List.of())
                .setStandbyTasks(List.of())
                .setWarmupTasks(List.of());
    }

    private StreamsGroupHeartbeatResponseData send(StreamsGroupHeartbeatRequestData request) {
        return groups.await(kafka.streamsHeartbeat(
                        context(ApiKeys.STREAMS_GROUP_HEARTBEAT, (short) 0), request.setGroupId(GROUP), topic -> true))
                .data();
    }
}
