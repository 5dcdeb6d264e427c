package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.Subscription;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that no kind of group request can make the coordinator keep more than its limit of bytes. */
class GroupMemoryTest extends KafkaGroupRequests {
    private static final int LIMIT = 1 << 20;
    private static final String LONG = "x".repeat(4_000);
    private static final short HAS_PENDING_MEMBERS = 4;

    /**
     * The ways in which a client can make the coordinator retain the string {@link #LONG}, or as many bytes in short
     * names.
     */
    enum Growth {
        GROUP_ID,
        OFFSET_METADATA,
        SUBSCRIPTION,
        CLASSIC_METADATA,
        PENDING_MEMBER,
        GROUP_OF_A_REFUSED_COMMIT,
        TIMEOUT_OF_A_REFUSED_MEMBER
    }

    @BeforeEach
    void limit() {
        int all = Integer.MAX_VALUE;
        groups = new SimulatedGroups(1_000, new GroupLimits(all, all, all, LIMIT));
        kafka = new KafkaGroups(groups.coordinator(), groups.log.images);
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.NONE);
    }

    @ParameterizedTest
    @EnumSource
    void growthIsRefusedAtTheLimitWhileOthersCommitUntilItIsFreed(Growth growth) {
        int accepted = 0;
        while (accepted < 1_000 && grows(growth, accepted)) {
            accepted++;
        }

        assertThat(accepted).isBetween(5, LIMIT / LONG.length());
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.NONE);

        // Members time out, and idle groups are evicted.
        for (int i = 0; i < 3; i++) {
            groups.advance(SimulatedGroups.RETENTION.toMillis());
            groups.settle();
            grows(growth, accepted);
        }
        assertThat(grows(growth, 0)).isTrue();
        assertThat(grows(growth, accepted)).isTrue();
    }

    @Test
    void theNextCoordinatorKnowsTheBytesInUse() {
        int accepted = 0;
        while (accepted < 1_000 && grows(Growth.GROUP_ID, accepted)) {
            accepted++;
            // The coordinator overestimates a new group's size until it measures its groups again, a second later.
            groups.advance(1_000);
        }

        groups.advance(IdleGroups.PASS_INTERVAL_MS);
        long bytes = groups.usage().groupBytes();

        failOver();

        assertThat(groups.usage().groupBytes()).isEqualTo(bytes).isGreaterThan(LIMIT * 9 / 10);
    }

    @Test
    void offsetsOfAnOpenTransactionCountUntilItEnds() {
        beginTransaction(7);
        int accepted = 0;
        while (accepted < 1_000 && commitInTransaction(7, accepted, 1) == Errors.NONE) {
            accepted++;
        }
        assertThat(grows(Growth.GROUP_ID, 0)).isFalse();

        end(7, false);

        assertThat(grows(Growth.GROUP_ID, 0)).isTrue();
    }

    @Test
    void aCommitWhoseKeysRepeatALongGroupIdIsRefusedBeforeItIsSerialized() {
        List<Offset> offsets = IntStream.range(0, 1_000)
                .mapToObj(partition -> groups.offset(partition, 1))
                .toList();

        assertThat(groups.awaitRefusal(groups.commit(LONG.repeat(8), offsets)))
                .hasValueSatisfying(refusal -> assertThat(refusal.message()).contains("change fewer partitions"));
    }

    @Test
    void anExpensivePatternIsRefusedOnBothProtocols() {
        String pattern = "(a{1000}){100}";

        var sdk = SimulatedGroups.send(
                groups.coordinator(),
                SimulatedGroups.heartbeatRequest(new UUID(1, 1), 0, Set.of())
                        .setSubscription(Subscription.newBuilder().setPattern(pattern)));

        assertThat(groups.awaitError(sdk)).contains(ErrorCode.INVALID_REQUEST);
        assertThat(heartbeat(joining(0).setSubscribedTopicRegex(pattern))).isEqualTo(Errors.INVALID_REGULAR_EXPRESSION);
    }

    @Test
    void theDistinctPatternsOfAGroupShareOneLimit() {
        String large = "a{1000}b{100}";
        for (int member = 0; member < 4; member++) {
            assertThat(heartbeat(subscribing(member, large + member))).isEqualTo(Errors.NONE);
        }

        assertThat(heartbeat(subscribing(4, large + 4))).isEqualTo(Errors.INVALID_REGULAR_EXPRESSION);
        assertThat(heartbeat(subscribing(4, large + 0))).isEqualTo(Errors.NONE);
        assertThat(heartbeat(subscribing(5, large + 4).setGroupId("other"))).isEqualTo(Errors.NONE);
    }

    private ConsumerGroupHeartbeatRequestData subscribing(int member, String pattern) {
        return joining(member).setGroupId("patterns").setSubscribedTopicRegex(pattern);
    }

    @Test
    void aTopologyWithTooManyTasksIsRefused() {
        assertThat(errorOfTopology(101, List.of(TOPIC), 0)).contains("101000 inputs");
    }

    @Test
    void aTaskCountsOnceForEachOfItsSourceTopics() {
        groups.log.createTopic("small", 1);

        assertThat(errorOfTopology(26, List.of(TOPIC, "small", "small", "missing"), 0))
                .contains("104000 inputs");
    }

    @Test
    void aTopologyWhosePartitionCountsTakeTooLongToDeriveIsRefused() {
        assertThat(errorOfTopology(1_000, List.of(TOPIC), 6)).contains("too many source and repartition topics");
    }

    private String errorOfTopology(int subtopologies, List<String> sources, int sinks) {
        var request = new StreamsGroupHeartbeatRequestData()
                .setGroupId("streams")
                .setMemberId("member")
                .setProcessId("process")
                .setRebalanceTimeoutMs(60_000)
                .setActiveTasks(List.of())
                .setStandbyTasks(List.of())
                .setWarmupTasks(List.of())
                .setTopology(new Topology()
                        .setSubtopologies(IntStream.range(0, subtopologies)
                                .mapToObj(id -> new Subtopology()
                                        .setSubtopologyId("" + id)
                                        .setSourceTopics(sources)
                                        .setRepartitionSinkTopics(Collections.nCopies(sinks, "sink")))
                                .toList()));

        var result = groups.await(
                kafka.streamsHeartbeat(context(ApiKeys.STREAMS_GROUP_HEARTBEAT, (short) 0), request, topic -> true));

        return result.data().errorMessage();
    }

    private boolean grows(Growth growth, int number) {
        return switch (growth) {
            case GROUP_ID -> commits(number + LONG, 0, "");
            case OFFSET_METADATA -> commits("metadata" + number / 20, number, LONG);
            case SUBSCRIPTION ->
                heartbeat(joining(number)
                                .setSubscribedTopicNames(IntStream.range(0, 50)
                                        .mapToObj(name -> number + "." + name)
                                        .toList()))
                        == Errors.NONE;
            case CLASSIC_METADATA -> joins((short) 3, "classic", LONG);
            case PENDING_MEMBER -> joins(HAS_PENDING_MEMBERS, LONG, "");
            case GROUP_OF_A_REFUSED_COMMIT -> commits(number + LONG, 0, LONG + LONG);
            // The member is refused, because its rack id is too long to be serialized.
            case TIMEOUT_OF_A_REFUSED_MEMBER ->
                heartbeat(joining(number)
                                .setMemberId(number + LONG)
                                .setRackId(LONG.repeat(9))
                                .setSubscribedTopicNames(List.of()))
                        != Errors.COORDINATOR_LOAD_IN_PROGRESS;
        };
    }

    private boolean commits(String groupId, int partition, String metadata) {
        var offset = new Offset(groups.partition(partition), TOPIC, 1, -1, metadata);
        return groups.awaitError(groups.commit(groupId, List.of(offset))).isEmpty();
    }

    private static ConsumerGroupHeartbeatRequestData joining(int number) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId("consumers")
                .setMemberId("member" + number)
                .setRebalanceTimeoutMs(60_000)
                .setTopicPartitions(List.of());
    }

    private Errors heartbeat(ConsumerGroupHeartbeatRequestData request) {
        return Errors.forCode(
                groups.await(kafka.consumerHeartbeat(context(ApiKeys.CONSUMER_GROUP_HEARTBEAT, (short) 1), request))
                        .errorCode());
    }

    private boolean joins(short version, String groupId, String metadata) {
        var request = new JoinGroupRequestData()
                .setGroupId(groupId)
                .setProtocolType("other")
                .setSessionTimeoutMs(10_000)
                .setRebalanceTimeoutMs(10_000);
        request.protocols()
                .add(new JoinGroupRequestProtocol()
                        .setName("any")
                        .setMetadata(metadata.getBytes(StandardCharsets.UTF_8)));
        var joined = kafka.join(context(ApiKeys.JOIN_GROUP, version), request);
        groups.settle();
        return !joined.isDone() || joined.join().errorCode() != Errors.COORDINATOR_LOAD_IN_PROGRESS.code();
    }
}
