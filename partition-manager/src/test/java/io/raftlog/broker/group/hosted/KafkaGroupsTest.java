package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.GroupLimits;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocolCollection;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The group requests of Kafka's clients, in virtual time. */
class KafkaGroupsTest extends KafkaGroupRequests {
    private static final long PRODUCER = 7;

    @Test
    void aRecreatedTopicDoesNotInheritOffsets() {
        Uuid deleted = id();
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.NONE);
        assertThat(commit(BY_ID, "", deleted, 0)).isEqualTo(Errors.NONE);
        assertThat(committed()).isEqualTo(500);
        groups.log.deleteTopic(TOPIC);

        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(commit(BY_ID, "", deleted, 0)).isEqualTo(Errors.UNKNOWN_TOPIC_ID);

        groups.log.createTopic(TOPIC, 1);
        assertThat(committed()).isEqualTo(-1);
    }

    @Test
    void anOffsetWithARetentionTimeKeepsItsTopicIdAfterFailover() {
        var offset = new OffsetCommitRequestPartition().setCommittedOffset(500);
        var request = new OffsetCommitRequestData()
                .setGroupId(SimulatedGroups.GROUP)
                .setRetentionTimeMs(86_400_000)
                .setTopics(List.of(new OffsetCommitRequestTopic().setName(TOPIC).setPartitions(List.of(offset))));
        groups.await(kafka.commit(context(ApiKeys.OFFSET_COMMIT, (short) 3), request, topic -> Errors.NONE));
        failOver();
        var all =
                new OffsetFetchRequestGroup().setGroupId(SimulatedGroups.GROUP).setTopics(null);

        assertThat(groups.await(kafka.offsets(context(ApiKeys.OFFSET_FETCH, BY_ID), all, false, topic -> Errors.NONE))
                        .topics())
                .extracting(OffsetFetchResponseTopics::topicId)
                .containsExactly(id());

        groups.log.deleteTopic(TOPIC);
        groups.log.createTopic(TOPIC, 1);
        assertThat(committed()).isEqualTo(-1);
    }

    @Test
    void anOffsetOfAnUnknownPartitionIsRefused() {
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 1)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void theLimitsOfGroupsAndOffsetsHoldForKafkasClientsToo() {
        groups = new SimulatedGroups(2, new GroupLimits(2, 10, 1));
        kafka = new KafkaGroups(groups.coordinator(), groups.log.images);

        assertThat(join("classic")).isEqualTo(Errors.NONE);
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.NONE);

        assertThat(join("third")).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(join("classic")).isEqualTo(Errors.NONE);
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 1)).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.NONE);
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 1})
    void aTransactionalOffsetOfAnUnknownPartitionIsRefused(int partition) {
        beginTransaction(PRODUCER);

        assertThat(commitInTransaction(PRODUCER, partition, 700)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void theLimitOfOffsetsHoldsInTransactionsToo() {
        groups = new SimulatedGroups(2, new GroupLimits(2, 10, 1));
        kafka = new KafkaGroups(groups.coordinator(), groups.log.images);
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 1)).isEqualTo(Errors.NONE);
        beginTransaction(PRODUCER);

        assertThat(commitInTransaction(PRODUCER, 700)).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    }

    @Test
    void theFirstMemberOfAClassicGroupWaitsHalfASecondForOthers() {
        assertThat(join("classic", 500)).isEqualTo(Errors.NONE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theRebalanceTimerOfAStaticMemberRunsForAtLeastASecond(boolean rejoinsWithoutInstanceId) {
        var protocols = new JoinGroupRequestProtocolCollection();
        protocols.add(new JoinGroupRequestProtocol().setName("p").setMetadata(new byte[0]));
        var request = new JoinGroupRequestData()
                .setGroupId("static")
                .setGroupInstanceId("i")
                .setProtocolType("other")
                .setProtocols(protocols)
                .setSessionTimeoutMs(60_000)
                .setRebalanceTimeoutMs(0);
        var joined = kafka.join(context(ApiKeys.JOIN_GROUP, (short) 5), request);
        groups.settle();
        groups.advance(500);
        var member = groups.await(joined);
        if (rejoinsWithoutInstanceId) {
            var rejoin = request.duplicate()
                    .setMemberId(member.memberId())
                    .setGroupInstanceId(null)
                    .setRebalanceTimeoutMs(0);
            // Rejoin with different metadata, which starts a rebalance.
            rejoin.protocols().find("p").setMetadata(new byte[1]);
            member = groups.await(kafka.join(context(ApiKeys.JOIN_GROUP, (short) 5), rejoin));
        }

        // The timer removes a member that has not synced.
        groups.advance(400);
        var heartbeat = new HeartbeatRequestData()
                .setGroupId("static")
                .setMemberId(member.memberId())
                .setGenerationId(member.generationId());

        assertThat(groups.await(kafka.heartbeat(context(ApiKeys.HEARTBEAT, (short) 3), heartbeat))
                        .errorCode())
                .isEqualTo(Errors.NONE.code());
    }

    /** The parameter selects the step after which the coordinator fails over, if any. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4})
    void transactionalOffsetsTakeEffectOnCommit(int failover) {
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.NONE);
        failOverAfter(1, failover);
        beginTransaction(PRODUCER);
        assertThat(commitInTransaction(PRODUCER, 700)).isEqualTo(Errors.NONE);
        failOverAfter(2, failover);
        assertThat(errorOfOffset()).isEqualTo(Errors.UNSTABLE_OFFSET_COMMIT);
        assertThat(committed()).isEqualTo(500);

        end(PRODUCER, true);
        failOverAfter(3, failover);
        assertThat(committed()).isEqualTo(700);
        assertThat(errorOfOffset()).isEqualTo(Errors.NONE);

        beginTransaction(PRODUCER);
        assertThat(commitInTransaction(PRODUCER, 900)).isEqualTo(Errors.NONE);
        end(PRODUCER, false);
        failOverAfter(4, failover);
        assertThat(committed()).isEqualTo(700);
        assertThat(errorOfOffset()).isEqualTo(Errors.NONE);
    }

    @Test
    void aLaterCommitOutsideOfATransactionIsNotUndoneByIt() {
        beginTransaction(PRODUCER);
        assertThat(commitInTransaction(PRODUCER, 700)).isEqualTo(Errors.NONE);
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.NONE);
        end(PRODUCER, true);
        assertThat(committed()).isEqualTo(500);

        failOver();

        assertThat(committed()).isEqualTo(500);
    }

    /**
     * The parameter selects whether the coordinator fails over before the offset is deleted, afterwards, or not at all.
     */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aDeletedOffsetIsNotRestoredByATransaction(int failover) {
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.NONE);
        beginTransaction(PRODUCER);
        assertThat(commitInTransaction(PRODUCER, 700)).isEqualTo(Errors.NONE);
        failOverAfter(1, failover);
        deleteOffset();
        failOverAfter(2, failover);

        end(PRODUCER, true);

        assertThat(committed()).isEqualTo(-1);
        failOver();
        assertThat(committed()).isEqualTo(-1);
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.NONE);
        assertThat(committed()).isEqualTo(500);
    }

    @Test
    void offsetsThatArriveAfterTheEndOfTheirTransactionAreRefused() {
        beginTransaction(PRODUCER);
        end(PRODUCER, true);

        assertThat(commitInTransaction(PRODUCER, 700)).isEqualTo(Errors.INVALID_TXN_STATE);
        assertThat(commitInTransaction((short) 4, PRODUCER, 0, 700)).isEqualTo(Errors.TRANSACTION_ABORTABLE);
        assertThat(errorOfOffset()).isEqualTo(Errors.NONE);
    }

    /** Kafka Streams recovers from a stale epoch, but stops at TRANSACTION_ABORTABLE. */
    @Test
    void aTransactionThatTimesOutAfterItsVerificationIsRefusedForItsEpoch() {
        beginTransaction(PRODUCER);
        end(PRODUCER, false);
        var verdicts = List.of(Errors.NONE, Errors.INVALID_PRODUCER_EPOCH).iterator();

        assertThat(commitInTransaction((short) 5, PRODUCER, 0, 700, verdicts::next))
                .isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
    }

    /** A node may write a marker based on an outdated view of the transactions. */
    @Test
    void aLateMarkerDoesNotEndTheNextTransaction() {
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.NONE);
        beginTransaction(PRODUCER);
        end(PRODUCER, true);
        beginTransaction(PRODUCER);
        assertThat(commitInTransaction(PRODUCER, 700)).isEqualTo(Errors.NONE);

        CompletableFuture<Void> late = groups.coordinator().endTransaction(PRODUCER, (short) 0, true);
        groups.settle();

        assertThat(late).isCompletedExceptionally();
        assertThat(committed()).isEqualTo(500);
        end(PRODUCER, true);
        assertThat(committed()).isEqualTo(700);
    }

    /** The new coordinator may have accepted commits, so the deposed coordinator's offsets may be stale. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDeposedCoordinatorReturnsNoOffsets(boolean stable) {
        assertThat(commit(BY_NAME, TOPIC, Uuid.ZERO_UUID, 0)).isEqualTo(Errors.NONE);

        groups.failOver(Integer.MAX_VALUE, false);

        assertThat(Errors.forCode(offsets(stable).errorCode())).isEqualTo(Errors.NOT_COORDINATOR);
    }

    @Test
    void aJoinIsRefusedIfItsMemberIdWouldExceedAProtocolString() {
        var request = new JoinGroupRequestData()
                .setGroupId("classic")
                .setSessionTimeoutMs(10_000)
                .setGroupInstanceId("x".repeat(Short.MAX_VALUE));

        var response = groups.await(kafka.join(context(ApiKeys.JOIN_GROUP, (short) 5), request));

        assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.INVALID_REQUEST);
    }

    private void failOverAfter(int step, int chosen) {
        if (step == chosen) {
            failOver();
        }
    }

    @Test
    void aRequestToAClosedCoordinatorFailsWithNotCoordinator() {
        assertThat(KafkaGroups.error(new CompletionException(new RejectedExecutionException("closed"))))
                .isEqualTo(Errors.NOT_COORDINATOR);
    }
}
