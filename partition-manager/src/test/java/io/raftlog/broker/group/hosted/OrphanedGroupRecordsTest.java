package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.GroupOffsets.PastReset;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests that offsets are deleted with their topic, regardless of when the topic is deleted. The offset limit is one.
 */
class OrphanedGroupRecordsTest {
    private static final int ALL = 1_000;

    private final SimulatedGroups groups = new SimulatedGroups(1, new GroupLimits(ALL, ALL, 1));
    private final PartitionId deleted = groups.partition(0);
    private final PartitionId other = groups.log.createTopic("u", 1);

    @Test
    void aTopicThatIsDeletedWithoutACoordinatorLeavesNoOffsets() {
        commits(deleted, TOPIC);

        groups.coordinator().ended();
        groups.settle();
        groups.log.deleteTopic(TOPIC);
        groups.failOver(0, true);

        commits(other, "u");
        assertThat(groups.offsets().offsets()).containsOnlyKeys(other);
    }

    @Test
    void theNextCoordinatorCompletesAnUncommittedDeletion() {
        commits(deleted, TOPIC);

        groups.log.deleteTopic(TOPIC);
        groups.run();
        assertThat(groups.log.waiting()).isPositive();
        groups.failOver(0, true);

        commits(other, "u");
    }

    @Test
    void offsetsStayWhileTheMetadataIsNotTrusted() {
        commits(deleted, TOPIC);
        groups.log.images.trustIf(() -> false);

        groups.log.deleteTopic(TOPIC);
        groups.run();
        groups.advance(1_000);
        assertThat(groups.log.waiting()).isZero();

        groups.log.images.trustIf(() -> true);
        groups.advance(1_000);
        assertThat(groups.log.waiting()).isPositive();
    }

    @Test
    void aLostDeletionIsRetried() {
        commits(deleted, TOPIC);

        groups.log.deleteTopic(TOPIC);
        groups.run();
        groups.log.lose();

        commits(other, "u");
    }

    @Test
    void theOffsetOfARecreatedTopicIsKept() {
        commits(deleted, TOPIC);
        groups.coordinator().ended();
        groups.settle();
        groups.log.deleteTopic(TOPIC);
        PartitionId again = groups.log.createTopic(TOPIC, 1);
        groups.failOver(0, true);

        commits(again, TOPIC);
        groups.failOver(ALL, true);
        groups.settle();

        assertThat(again).isNotEqualTo(deleted);
        assertThat(groups.offsets().offsets()).containsOnlyKeys(again);
    }

    @Test
    void aCommitThatComesAfterTheDeletionIsRefused() {
        groups.log.deleteTopic(TOPIC);
        groups.settle();

        Map<PartitionId, Refusal> refused = commit(groups, deleted, TOPIC);

        assertThat(refused).containsOnlyKeys(deleted);
        assertThat(refused.values()).extracting(Refusal::code).containsExactly(ErrorCode.UNKNOWN_TOPIC);
        commits(other, "u");
    }

    @Test
    void anUndoRestoresNoOffsetOfADeletedTopic() {
        SimulatedGroups roomForTwo = new SimulatedGroups(1, new GroupLimits(ALL, ALL, 2));
        PartitionId second = roomForTwo.log.createTopic("u", 1);
        PartitionId third = roomForTwo.log.createTopic("v", 1);
        commits(roomForTwo, deleted, TOPIC);
        commits(roomForTwo, second, "u");
        Offset to = new Offset(deleted, TOPIC, 2, -1, "");
        roomForTwo.await(roomForTwo.reset(GROUP, List.of(to)));
        PastReset reset = roomForTwo.await(roomForTwo.coordinator().lastReset(GROUP));
        roomForTwo.log.deleteTopic(TOPIC);
        roomForTwo.settle();

        Map<PartitionId, Refusal> undone =
                roomForTwo.await(roomForTwo.coordinator().undo(GROUP, reset, List.of()));

        assertThat(undone).containsOnlyKeys(deleted);
        commits(roomForTwo, third, "v");
        assertThat(roomForTwo.offsets().offsets()).containsOnlyKeys(second, third);
    }

    private void commits(PartitionId partition, String topic) {
        commits(groups, partition, topic);
    }

    private static void commits(SimulatedGroups groups, PartitionId partition, String topic) {
        assertThat(commit(groups, partition, topic)).isEmpty();
    }

    private static Map<PartitionId, Refusal> commit(SimulatedGroups groups, PartitionId partition, String topic) {
        groups.settle();
        return groups.await(groups.commit(GROUP, List.of(new Offset(partition, topic, 5, -1, ""))));
    }
}
