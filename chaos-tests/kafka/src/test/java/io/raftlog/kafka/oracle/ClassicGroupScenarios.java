package io.raftlog.kafka.oracle;

import io.raftlog.kafka.oracle.Connection.Call;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/**
 * Scenarios for the classic group protocol. They do not depend on timers: the session timeouts are too long to expire
 * during a scenario.
 */
final class ClassicGroupScenarios {
    private static final int TIMEOUT_MS = 120_000;

    private final Session s;
    private final String topic;
    private final String group;
    private final String instanceId;
    private String memberId = "";
    private int generation = -1;

    private ClassicGroupScenarios(Session s, boolean isStatic) {
        this.s = s;
        this.topic = s.createTopic("a", 2, Map.of());
        this.group = s.name("g");
        this.instanceId = isStatic ? "instance" : null;
    }

    /** Runs a group with one member at a time, so that no request waits for another. */
    static void member(Session s) {
        var scenario = new ClassicGroupScenarios(s, s.oneIn(3));
        if (!s.oneIn(5)) {
            scenario.join();
        }
        List<Runnable> steps = List.of(
                scenario::join,
                scenario::sync,
                scenario::sync,
                scenario::heartbeat,
                scenario::leave,
                scenario::commit,
                () -> GroupScenarios.anyRequest(s, scenario.group, scenario.topic));
        for (int step = 0; step < 12; step++) {
            s.anyOf(steps).run();
        }
    }

    /**
     * Adds a second member to a group. The new member's JoinGroup and SyncGroup requests block until the group leader
     * has sent the same request.
     */
    static void rebalance(Session s) {
        var leader = new ClassicGroupScenarios(s, false);
        leader.joined(s.send(leader.joinRequest(""), 3));
        s.send(leader.syncRequest(leader.memberId, List.of(leader.memberId)));

        int version = s.between(4, ApiKeys.JOIN_GROUP.latestVersion());
        Connection second = s.connection("second");
        String follower = second.<JoinGroupResponseData>send(leader.joinRequest(""), version)
                .memberId();
        Call<JoinGroupResponseData> joining = second.queue(leader.joinRequest(follower), version);
        second.flush();
        s.<DescribeGroupsResponseData>sendWhen(
                new DescribeGroupsRequestData().setGroups(List.of(leader.group)),
                s.version(ApiKeys.DESCRIBE_GROUPS),
                described -> described.groups().get(0).members().size() == 2);
        leader.heartbeat();
        leader.commit();
        leader.joined(s.send(leader.joinRequest(leader.memberId)));
        joining.get();

        Call<?> syncing = second.queue(leader.syncRequest(follower, List.of()), s.version(ApiKeys.SYNC_GROUP));
        second.flush();
        s.send(leader.syncRequest(leader.memberId, List.of(leader.memberId, follower)));
        syncing.get();
        leader.leave();
        GroupScenarios.anyRequest(s, leader.group, leader.topic);
    }

    /** Joins several new groups, with session timeouts just inside and outside the allowed range. */
    static void sessionTimeouts(Session s) {
        for (int attempt = 0; attempt < 4; attempt++) {
            var request = joinRequest(s.mostly(s.name("g" + attempt), ""), s.name("a"))
                    .setMemberId(s.mostly("", "unknown"))
                    .setSessionTimeoutMs(s.anyOf(-1, 0, 1, 5_999, 6_000, 1_800_000, 1_800_001, Integer.MAX_VALUE));
            s.send(request);
        }
    }

    private void join() {
        // Rejoin with the current member id. Otherwise the request would add a second member, and block until the first
        // one rejoins. A static member may omit the id, because it replaces its previous instance.
        boolean replaces = instanceId != null && s.oneIn(3);
        var request = joinRequest(replaces ? "" : s.mostly(memberId, "unknown"))
                .setGroupId(s.mostly(group, ""))
                .setSessionTimeoutMs(s.mostly(TIMEOUT_MS, 5_999, 1_800_001));
        if (s.oneIn(8)) {
            request.setProtocolType(s.anyOf("", "connect"));
        } else if (s.oneIn(8)) {
            request.protocols().clear();
        }
        int version = version(ApiKeys.JOIN_GROUP, 5);
        JoinGroupResponseData response = s.send(request, version);
        if (response.errorCode() == Errors.MEMBER_ID_REQUIRED.code()) {
            response = s.send(request.duplicate().setMemberId(response.memberId()), version);
        }
        joined(response);
    }

    private void joined(JoinGroupResponseData response) {
        if (response.errorCode() == Errors.NONE.code()) {
            memberId = response.memberId();
            generation = response.generationId();
        }
    }

    private JoinGroupRequestData joinRequest(String member) {
        return joinRequest(group, topic).setMemberId(member).setGroupInstanceId(instanceId);
    }

    static JoinGroupRequestData joinRequest(String group, String topic) {
        var request = new JoinGroupRequestData()
                .setGroupId(group)
                .setProtocolType("consumer")
                .setSessionTimeoutMs(TIMEOUT_MS)
                .setRebalanceTimeoutMs(TIMEOUT_MS);
        byte[] subscription = Utils.toArray(ConsumerProtocol.serializeSubscription(new Subscription(List.of(topic))));
        request.protocols().add(new JoinGroupRequestProtocol().setName("range").setMetadata(subscription));
        return request;
    }

    private void sync() {
        s.send(syncRequest(anyMemberId(), s.mostly(List.of(memberId), List.of(), List.of("unknown")))
                .setGroupId(anyGroupId())
                .setGenerationId(anyGeneration())
                .setGroupInstanceId(anyInstanceId())
                .setProtocolType(s.mostly("consumer", null, "connect"))
                .setProtocolName(s.mostly("range", null, "sticky")));
    }

    /** A sync request that assigns partition 0 to the first member, partition 1 to the second, and so on. */
    private SyncGroupRequestData syncRequest(String sender, List<String> members) {
        var request = new SyncGroupRequestData()
                .setGroupId(group)
                .setMemberId(sender)
                .setGenerationId(generation)
                .setProtocolType("consumer")
                .setProtocolName("range");
        for (String member : members) {
            var assignment = new Assignment(List.of(new TopicPartition(topic, members.indexOf(member))));
            request.assignments()
                    .add(new SyncGroupRequestAssignment()
                            .setMemberId(member)
                            .setAssignment(Utils.toArray(ConsumerProtocol.serializeAssignment(assignment))));
        }
        return request;
    }

    private void heartbeat() {
        s.send(new HeartbeatRequestData()
                .setGroupId(anyGroupId())
                .setMemberId(anyMemberId())
                .setGenerationId(anyGeneration())
                .setGroupInstanceId(anyInstanceId()));
    }

    private void leave() {
        s.send(new LeaveGroupRequestData()
                .setGroupId(anyGroupId())
                .setMemberId(anyMemberId())
                .setMembers(s.listOf(
                        0,
                        2,
                        () -> new MemberIdentity().setMemberId(anyMemberId()).setGroupInstanceId(anyInstanceId()))));
        DescribeGroupsResponseData described = s.send(new DescribeGroupsRequestData().setGroups(List.of(group)));
        if (described.groups().stream().allMatch(found -> found.members().isEmpty())) {
            memberId = "";
        }
    }

    private void commit() {
        s.send(GroupScenarios.commitRequest(s, group, topic)
                .setMemberId(anyMemberId())
                .setGenerationIdOrMemberEpoch(anyGeneration())
                .setGroupInstanceId(anyInstanceId()));
    }

    private int version(ApiKeys api, int firstWithInstanceId) {
        return instanceId == null ? s.version(api) : s.between(firstWithInstanceId, api.latestVersion());
    }

    private String anyGroupId() {
        return s.mostly(group, "", s.name("unknown"));
    }

    private String anyMemberId() {
        return s.mostly(memberId, "", "unknown");
    }

    private String anyInstanceId() {
        return s.mostly(instanceId, null, "", "other");
    }

    private int anyGeneration() {
        return s.mostly(generation, -1, generation - 1, generation + 1);
    }
}
