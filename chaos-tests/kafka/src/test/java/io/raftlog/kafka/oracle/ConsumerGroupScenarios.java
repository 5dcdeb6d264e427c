package io.raftlog.kafka.oracle;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData.TopicPartitions;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Consumer groups (KIP-848). Members have fixed ids and read one topic, so both brokers compute the same assignment.
 */
final class ConsumerGroupScenarios {
    private static final int TIMEOUT_MS = 120_000;

    private final Session s;
    private final String group;
    private final String topic;
    private final String memberId;
    private final String instanceId;
    private int epoch;
    private List<TopicPartitions> owned = List.of();

    private ConsumerGroupScenarios(Session s, String memberId, String instanceId) {
        this.s = s;
        this.group = s.name("g");
        this.topic = s.name("a");
        this.memberId = memberId;
        this.instanceId = instanceId;
    }

    static void members(Session s) {
        var first = new ConsumerGroupScenarios(s, "first", s.anyOf(null, "instance"));
        var second = new ConsumerGroupScenarios(s, "second", s.anyOf(null, null, "instance", "other"));
        s.createTopic("a", 3, Map.of());
        GroupScenarios.configure(
                s,
                first.group,
                Map.of(
                        "consumer.assignment.interval.ms", "0",
                        "consumer.session.timeout.ms", "60000",
                        "consumer.heartbeat.interval.ms", s.anyOf("5000", "7000")));
        for (int step = 0; step < 16; step++) {
            var member = s.anyOf(first, second);
            switch (s.between(0, 9)) {
                case 0 -> member.leave();
                case 1 ->
                    s.send(GroupScenarios.commitRequest(s, member.group, member.topic)
                            .setMemberId(member.memberId)
                            .setGenerationIdOrMemberEpoch(member.anyEpoch()));
                case 2 -> GroupScenarios.fetch(s, member.group, member.topic, member.memberId, member.anyEpoch());
                case 3 -> GroupScenarios.anyRequest(s, member.group, member.topic);
                case 4 -> s.send(new ConsumerGroupDescribeRequestData().setGroupIds(List.of(member.group)));
                default -> member.heartbeat();
            }
        }
    }

    /** Sends heartbeats to new groups. Most heartbeats have one or more invalid fields. */
    static void invalidHeartbeats(Session s) {
        for (int attempt = 0; attempt < 12; attempt++) {
            s.send(new ConsumerGroupHeartbeatRequestData()
                    .setGroupId(s.mostly(s.name("g" + attempt), "", " "))
                    .setMemberId(s.mostly("member", "", " "))
                    .setMemberEpoch(s.mostly(0, 1, -1, -2, -3, Integer.MAX_VALUE))
                    .setInstanceId(s.mostly(null, "", "instance"))
                    .setRackId(s.mostly(null, "", "rack"))
                    .setRebalanceTimeoutMs(s.mostly(TIMEOUT_MS, -1, -2, 0))
                    .setSubscribedTopicNames(s.mostly(List.of(s.name("a")), null, List.of(), List.of("", "")))
                    .setSubscribedTopicRegex(s.mostly(null, "", "[", s.name(".*")))
                    .setServerAssignor(s.mostly(null, "range", "uniform", "sticky", ""))
                    .setTopicPartitions(s.mostly(
                            List.of(), null, List.of(new TopicPartitions().setTopicId(Session.UNKNOWN_TOPIC_ID)))));
        }
    }

    private void heartbeat() {
        var request = request(epoch == 0 ? 0 : anyEpoch());
        if (request.memberEpoch() == 0) {
            request.setRebalanceTimeoutMs(TIMEOUT_MS)
                    .setSubscribedTopicNames(List.of(topic))
                    .setServerAssignor(s.mostly(null, "range", "nope"))
                    .setTopicPartitions(List.of());
        } else {
            request.setTopicPartitions(s.mostly(owned, null, List.of()));
        }
        ConsumerGroupHeartbeatResponseData response = s.send(request);
        epoch = response.errorCode() == Errors.NONE.code() ? Math.max(0, response.memberEpoch()) : 0;
        if (response.assignment() != null) {
            owned = response.assignment().topicPartitions().stream()
                    .map(assigned ->
                            new TopicPartitions().setTopicId(assigned.topicId()).setPartitions(assigned.partitions()))
                    .toList();
        }
    }

    private void leave() {
        s.send(request(s.anyOf(-1, -2)));
        epoch = 0;
    }

    private ConsumerGroupHeartbeatRequestData request(int memberEpoch) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setInstanceId(instanceId)
                .setMemberEpoch(memberEpoch);
    }

    private int anyEpoch() {
        return s.mostly(epoch, epoch - 1, epoch + 1);
    }
}
