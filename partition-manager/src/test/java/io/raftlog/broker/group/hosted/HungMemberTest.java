package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import io.raftlog.protocol.v1.Rebalance;
import io.raftlog.protocol.v1.RebalanceCause;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests members that keep sending heartbeats while their application makes no progress. Initially, both partitions have
 * an owner.
 */
class HungMemberTest {
    private static final int TIMEOUT_MS = 300_000;
    private static final int HEARTBEATS = TIMEOUT_MS / SimulatedGroups.HEARTBEAT_MS;

    private final SimulatedGroups groups = new SimulatedGroups(2);
    private final SimulatedMember hung = new SimulatedMember(groups, 1);
    private final SimulatedMember other = new SimulatedMember(groups, 2);

    @BeforeEach
    void setProgressTimeout() {
        hung.progressTimeoutMs = TIMEOUT_MS;
    }

    @Test
    void aHungMemberLosesItsPartitionsAfterTheProgressTimeout() {
        rounds(3, hung, other);
        assertThat(hung.owned).hasSize(1);

        for (int beat = 1; beat < HEARTBEATS; beat++) {
            hung.idleMs = (long) beat * SimulatedGroups.HEARTBEAT_MS;
            rounds(1, hung, other);
        }
        assertThat(hung.owned).as("just before").hasSize(1);
        hung.idleMs = TIMEOUT_MS;
        assertThat(groups.await(hung.heartbeat()).getMemberEpoch()).isEqualTo(GroupCoordinator.LEAVE_EPOCH);
        rounds(2, other);

        assertThat(other.owned).hasSize(2);
        assertThat(groups.await(groups.coordinator().history(GROUP)))
                .extracting(Rebalance::getCause)
                .startsWith(RebalanceCause.REBALANCE_CAUSE_MEMBER_WITHOUT_PROGRESS);
    }

    @Test
    void aRemovedMemberCannotCommitButMayRejoin() {
        rounds(3, hung, other);
        int lost = hung.owned.iterator().next().partition();
        hung.idleMs = TIMEOUT_MS;
        groups.await(hung.heartbeat());

        var commit = groups.commit(hung.self(), lost, 1);

        assertThat(groups.awaitError(commit)).contains(ErrorCode.UNKNOWN_MEMBER);
        hung.idleMs = 0;
        hung.epoch = GroupCoordinator.JOIN_EPOCH;
        hung.owned = Set.of();
        rounds(4, hung, other);

        assertThat(hung.owned).hasSize(1);
    }

    @Test
    void aDuplicateHeartbeatDoesNotRemoveARejoinedMember() {
        rounds(3, hung, other);
        hung.idleMs = TIMEOUT_MS;
        GroupHeartbeatRequest.Builder copy = hung.request();
        groups.await(hung.heartbeat());
        hung.idleMs = 0;
        hung.epoch = GroupCoordinator.JOIN_EPOCH;
        hung.owned = Set.of();
        rounds(4, hung, other);

        var late = SimulatedGroups.send(groups.coordinator(), copy);

        assertThat(groups.awaitError(late)).contains(ErrorCode.STALE_MEMBER_EPOCH);
        assertThat(groups.await(hung.heartbeat()).getMemberEpoch()).isEqualTo(hung.epoch);
    }

    @Test
    void theOnlyMemberKeepsItsPartitions() {
        rounds(2, hung);
        hung.idleMs = 10L * TIMEOUT_MS;
        rounds(2, hung);
        assertThat(hung.owned).hasSize(2);

        rounds(1, other);
        assertThat(groups.await(hung.heartbeat()).getMemberEpoch()).isEqualTo(GroupCoordinator.LEAVE_EPOCH);
        rounds(2, other);

        assertThat(other.owned).hasSize(2);
    }

    private void rounds(int count, SimulatedMember... members) {
        for (int round = 0; round < count; round++) {
            groups.advance(SimulatedGroups.HEARTBEAT_MS);
            for (SimulatedMember member : members) {
                member.apply(member.heartbeat());
            }
        }
    }
}
