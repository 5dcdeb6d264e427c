package io.raftlog.kafka.oracle;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.KeyValue;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Streams groups (KIP-1071). */
final class StreamsGroupScenarios {
    private static final int TIMEOUT_MS = 120_000;

    private final Session s;
    private final String group;
    private final String memberId;
    private final boolean isStatic;
    private int epoch;
    private List<TaskIds> active = List.of();

    private StreamsGroupScenarios(Session s, String memberId) {
        this.s = s;
        this.group = s.name("g");
        this.memberId = memberId;
        this.isStatic = s.oneIn(3);
    }

    /**
     * Runs a group with two members. The first heartbeat makes the broker create a repartition topic and a changelog
     * topic.
     */
    static void members(Session s) {
        var first = new StreamsGroupScenarios(s, "first");
        var second = new StreamsGroupScenarios(s, "second");
        String source = s.createTopic("source", 2, Map.of());
        GroupScenarios.configure(
                s,
                first.group,
                Map.of(
                        "streams.initial.rebalance.delay.ms", "0",
                        "streams.assignment.interval.ms", "0",
                        "streams.session.timeout.ms", "60000",
                        "streams.num.standby.replicas", s.anyOf("0", "1")));
        first.heartbeat();
        for (String internal : List.of(s.name("repartition"), s.name("changelog"))) {
            Broker.await(internal, () -> !s.topicId(internal).equals(Session.UNKNOWN_TOPIC_ID));
            s.broker.awaitMetadata();
            s.describe(internal);
        }
        s.send(new DescribeConfigsRequestData()
                .setResources(List.of(new DescribeConfigsResource()
                        .setResourceType(ConfigResource.Type.TOPIC.id())
                        .setResourceName(s.name("changelog"))
                        .setConfigurationKeys(List.of("cleanup.policy")))));
        for (int step = 0; step < 12; step++) {
            var member = s.anyOf(first, second);
            switch (s.between(0, 9)) {
                case 0 -> member.leave();
                case 1 ->
                    s.send(GroupScenarios.commitRequest(s, member.group, source)
                            .setMemberId(member.memberId)
                            .setGenerationIdOrMemberEpoch(member.epoch));
                case 2, 3 -> GroupScenarios.anyRequest(s, member.group, source);
                case 4 ->
                    s.send(new StreamsGroupDescribeRequestData()
                            .setGroupIds(List.of(member.group))
                            .setIncludeTopologyDescription(s.oneIn(2)));
                default -> member.heartbeat();
            }
        }
    }

    /**
     * Sends heartbeats to new groups. Most heartbeats are invalid. The source topic does not exist, so no internal
     * topic is created.
     */
    static void invalidHeartbeats(Session s) {
        for (int attempt = 0; attempt < 12; attempt++) {
            var request = joinRequest(s, s.name("g" + attempt), "member");
            Subtopology last = request.topology().subtopologies().get(1);
            var tasks = List.of(new TaskIds().setSubtopologyId("0").setPartitions(List.of(0)));
            List<Runnable> faults = List.of(
                    () -> request.setGroupId(s.anyOf("", " ")),
                    () -> request.setMemberId(""),
                    () -> request.setMemberEpoch(s.anyOf(1, -1, -2, -3)),
                    () -> request.setInstanceId(s.anyOf("", "instance")),
                    () -> request.setRackId(s.anyOf("", "rack")),
                    () -> request.setRebalanceTimeoutMs(-1),
                    () -> request.setTopology(null),
                    () -> request.setTopology(null).setMemberEpoch(s.anyOf(1, -1)),
                    () -> request.setActiveTasks(s.anyOf(null, tasks)),
                    () -> request.setWarmupTasks(s.anyOf(null, tasks)),
                    () -> request.setTaskOffsets(List.of()),
                    () -> last.setSourceTopicRegex(List.of(".*")),
                    () -> last.setSourceTopics(List.of(s.anyOf("", "no topic", "__consumer_offsets"))),
                    () -> last.stateChangelogTopics().get(0).setPartitions(3));
            s.listOf(0, 2, () -> s.anyOf(faults)).forEach(Runnable::run);
            s.send(request);
        }
    }

    private static StreamsGroupHeartbeatRequestData joinRequest(Session s, String group, String memberId) {
        var changelog = new TopicInfo()
                .setName(s.name("changelog"))
                .setTopicConfigs(List.of(new KeyValue().setKey("cleanup.policy").setValue("compact")));
        var topology = new Topology()
                .setSubtopologies(List.of(
                        new Subtopology()
                                .setSubtopologyId("0")
                                .setSourceTopics(List.of(s.name("source")))
                                .setRepartitionSinkTopics(List.of(s.name("repartition"))),
                        new Subtopology()
                                .setSubtopologyId("1")
                                .setRepartitionSourceTopics(List.of(new TopicInfo().setName(s.name("repartition"))))
                                .setStateChangelogTopics(List.of(changelog))));
        return new StreamsGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setProcessId("process-of-" + memberId)
                .setRebalanceTimeoutMs(TIMEOUT_MS)
                .setTopology(topology)
                .setActiveTasks(List.of())
                .setStandbyTasks(List.of())
                .setWarmupTasks(List.of());
    }

    private void heartbeat() {
        var request = joinRequest(s, group, memberId).setInstanceId(isStatic ? memberId : null);
        if (epoch > 0) {
            request.setTopology(null).setMemberEpoch(s.mostly(epoch, epoch + 1)).setActiveTasks(active);
        }
        if (s.oneIn(2)) {
            request.setTaskOffsets(List.of(new TaskOffset()
                    .setSubtopologyId("1")
                    .setPartition(s.between(0, 2))
                    .setOffset(s.between(0, 9))));
        }
        StreamsGroupHeartbeatResponseData response = s.send(request);
        epoch = response.errorCode() == Errors.NONE.code() ? response.memberEpoch() : 0;
        if (response.activeTasks() != null) {
            active = response.activeTasks().stream()
                    .map(tasks -> new TaskIds()
                            .setSubtopologyId(tasks.subtopologyId())
                            .setPartitions(tasks.partitions()))
                    .toList();
        }
    }

    private void leave() {
        s.send(new StreamsGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setInstanceId(isStatic ? memberId : null)
                .setMemberEpoch(isStatic ? s.anyOf(-1, -2) : -1)
                .setShutdownApplication(s.oneIn(3)));
        epoch = 0;
    }
}
