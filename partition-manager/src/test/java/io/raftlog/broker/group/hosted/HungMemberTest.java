package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.group.ConsumerGroupInfo.Cause;
import io.raftlog.broker.group.ConsumerGroupInfo.Rebalance;
import io.raftlog.broker.group.GroupHeartbeats;
import io.raftlog.broker.group.GroupHeartbeats.Activity;
import io.raftlog.broker.group.GroupHeartbeats.HeartbeatReply;
import io.raftlog.broker.group.GroupOffsets.Committed;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Members that send heartbeats in time, but whose applications make no progress. Both partitions have an owner. */
class HungMemberTest {
    private static final int TIMEOUT_MS = 300_000;
    private static final int HEARTBEATS = TIMEOUT_MS / SimulatedGroups.HEARTBEAT_MS;

    private final SimulatedGroups groups = new SimulatedGroups(2);
    private final SimulatedMember hung = new SimulatedMember(groups, 1);
    private final SimulatedMember other = new SimulatedMember(groups, 2);

    @Test
    void itsPartitionsGoToTheOthersOnceItHasMadeNoProgressForItsTimeout() {
        rounds(3, hung, other);
        assertThat(hung.owned).hasSize(1);

        for (int beat = 1; beat < HEARTBEATS; beat++) {
            hung.activity = new Activity((long) beat * SimulatedGroups.HEARTBEAT_MS, TIMEOUT_MS);
            rounds(1, hung, other);
        }
        assertThat(hung.owned).as("just before").hasSize(1);
        hung.activity = new Activity(TIMEOUT_MS, TIMEOUT_MS);
        assertThat(groups.given(hung.beat()).memberEpoch()).isEqualTo(GroupHeartbeats.LEAVE);
        rounds(2, other);

        assertThat(other.owned).hasSize(2);
        assertThat(groups.given(groups.coordinator().history(GROUP)))
                .extracting(Rebalance::cause)
                .startsWith(Cause.MEMBER_WITHOUT_PROGRESS);
    }

    @Test
    void whatItCommitsAfterwardsIsRefusedAndItMayJoinAgain() {
        rounds(3, hung, other);
        int lost = hung.owned.iterator().next().partition();
        hung.activity = new Activity(TIMEOUT_MS, TIMEOUT_MS);
        groups.given(hung.beat());

        var commit = groups.commit(groups.coordinator(), hung.self(), lost, 1, false);
        groups.settle();
        assertThat(((Answer.Refused<Committed>) commit.join()).refusal().code()).isEqualTo(ErrorCode.UNKNOWN_MEMBER);
        hung.activity = new Activity(0, TIMEOUT_MS);
        hung.epoch = GroupHeartbeats.JOIN;
        hung.owned = Set.of();
        rounds(4, hung, other);

        assertThat(hung.owned).hasSize(1);
    }

    @Test
    void aLateCopyOfItsHeartbeatDoesNotRemoveItOnceItHasJoinedAgain() {
        rounds(3, hung, other);
        int epoch = hung.epoch;
        Set<PartitionId> owned = hung.owned;
        Activity hangs = new Activity(TIMEOUT_MS, TIMEOUT_MS);
        hung.activity = hangs;
        groups.given(hung.beat());
        hung.activity = new Activity(0, TIMEOUT_MS);
        hung.epoch = GroupHeartbeats.JOIN;
        hung.owned = Set.of();
        rounds(4, hung, other);

        var late = groups.beat(groups.coordinator(), hung.id, epoch, owned, hangs);
        groups.settle();

        assertThat(((Answer.Refused<HeartbeatReply>) late.join()).refusal().code())
                .isEqualTo(ErrorCode.STALE_MEMBER_EPOCH);
        assertThat(groups.given(hung.beat()).memberEpoch()).isEqualTo(hung.epoch);
    }

    @Test
    void itKeepsThemAsLongAsNobodyElseCouldReadThem() {
        rounds(2, hung);
        hung.activity = new Activity(10L * TIMEOUT_MS, TIMEOUT_MS);
        rounds(2, hung);
        assertThat(hung.owned).hasSize(2);

        rounds(1, other);
        assertThat(groups.given(hung.beat()).memberEpoch()).isEqualTo(GroupHeartbeats.LEAVE);
        rounds(2, other);

        assertThat(other.owned).hasSize(2);
    }

    private void rounds(int count, SimulatedMember... members) {
        for (int round = 0; round < count; round++) {
            groups.advance(SimulatedGroups.HEARTBEAT_MS);
            for (SimulatedMember member : members) {
                var answer = member.beat();
                groups.settle();
                member.take(answer.join());
            }
        }
    }
}
