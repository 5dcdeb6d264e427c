package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static io.raftlog.broker.group.hosted.SimulatedGroups.SESSION_MS;
import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.metadata.Commands;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.GroupMember;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that SDK members and Kafka clients in the same group each have their own session timeout. */
class MemberSessionsTest extends KafkaGroupRequests {
    private static final int KAFKA_SESSION_MS = 45_000;
    private static final String SDK = new UUID(7, 1).toString();
    /**
     * The id of the Kafka member. It looks like an SDK member's id, because a Kafka client is free to choose such an
     * id.
     */
    private static final String KAFKA = new UUID(7, 2).toString();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void eachMemberExpiresAfterItsOwnTimeout(boolean failover) {
        assertThat(joinWithSdk().getHeartbeatIntervalMs()).isEqualTo(SimulatedGroups.HEARTBEAT_MS);
        assertThat(joinWithKafka().heartbeatIntervalMs()).isEqualTo(5_000);
        if (failover) {
            failOver();
        }

        assertThat(membersAfter(SESSION_MS - 1)).containsExactlyInAnyOrder(SDK, KAFKA);
        assertThat(membersAfter(1)).containsExactly(KAFKA);
        assertThat(membersAfter(KAFKA_SESSION_MS - SESSION_MS - 1)).containsExactly(KAFKA);
        assertThat(membersAfter(1)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGroupTimeoutOverrideAppliesToBothKindsOfMember(boolean failover) {
        configure(Map.of("consumer.session.timeout.ms", "50000", "consumer.heartbeat.interval.ms", " 7000"), Set.of());
        assertThat(joinWithSdk().getSessionTimeoutMs()).isEqualTo(50_000);
        assertThat(joinWithKafka().heartbeatIntervalMs()).isEqualTo(7_000);
        if (failover) {
            failOver();
        }

        assertThat(membersAfter(49_999)).hasSize(2);
        assertThat(membersAfter(1)).isEmpty();

        configure(Map.of(), Set.of("consumer.session.timeout.ms"));
        assertThat(joinWithSdk().getSessionTimeoutMs()).isEqualTo(SESSION_MS);
    }

    /**
     * An invalid setting can reach the coordinator, because only the proposing node validates it. The metadata group
     * stores any value.
     */
    @Test
    void anInvalidOverrideIsIgnoredAndTheNextCoordinatorStarts() {
        configure(Map.of("consumer.session.timeout.ms", "soon"), Set.of());
        failOver();

        assertThat(joinWithSdk().getSessionTimeoutMs()).isEqualTo(SESSION_MS);
    }

    @Test
    void aMemberIsNotWokenForADelayedAssignment() {
        configure(Map.of("consumer.assignment.interval.ms", "4000"), Set.of());
        joinWithSdk();
        joinWithKafka();

        var poll = groups.coordinator().awaitAssignmentChange(GROUP, UUID.fromString(SDK), Duration.ofHours(1));
        groups.settle();

        assertThat(poll).isNotDone();
    }

    private void configure(Map<String, String> set, Set<String> unset) {
        groups.log.apply(Commands.alterGroupConfigs(GROUP, set, unset, 1));
        groups.settle();
    }

    private GroupHeartbeatResponse joinWithSdk() {
        return groups.await(groups.heartbeat(UUID.fromString(SDK), GroupCoordinator.JOIN_EPOCH, Set.of()));
    }

    private ConsumerGroupHeartbeatResponseData joinWithKafka() {
        return groups.await(kafka.consumerHeartbeat(
                context(ApiKeys.CONSUMER_GROUP_HEARTBEAT, (short) 1),
                new ConsumerGroupHeartbeatRequestData()
                        .setGroupId(GROUP)
                        .setMemberId(KAFKA)
                        .setRebalanceTimeoutMs(60_000)
                        .setSubscribedTopicNames(List.of(TOPIC))
                        .setTopicPartitions(List.of())));
    }

    private List<String> membersAfter(long ms) {
        groups.advance(ms);
        groups.settle();
        return groups.describe().orElseThrow().getMembersList().stream()
                .map(GroupMember::getMemberId)
                .toList();
    }
}
