package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.ResetOffsetsRequest;
import io.raftlog.protocol.v1.ResetOffsetsResponse;
import io.raftlog.protocol.v1.ResetPlan;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a planned reset is applied exactly or not at all. Each partition has the records 10 to 19. */
class ResetPlanTest {
    private final SimulatedGroups groups = new SimulatedGroups(3);
    private final ResetPlan.Builder plan = ResetPlan.newBuilder();

    @BeforeEach
    void planToShiftByTwo() {
        groups.await(groups.commit(GROUP, List.of(groups.offset(0, 11), groups.offset(1, 15))));
        plan.addAllMoves(groups.await(reset(ResetOffsetsRequest.newBuilder().setShiftBy(2)))
                .getMovesList());
    }

    @Test
    void aPlanSetsItsOffsetsOnce() {
        assertThat(groups.await(apply()).getApplied()).isTrue();

        assertRefusedAt(13L, 17L);
    }

    @Test
    void aCommitAfterThePlanRefusesIt() {
        groups.await(groups.commit(GROUP, List.of(groups.offset(1, 16))));

        assertRefusedAt(11L, 16L);
    }

    @Test
    void aPlannedOffsetOutsideTheLogIsRefusedInsteadOfClamped() {
        for (long outside : List.of(9L, 21L)) {
            plan.getMovesBuilder(1).setToOffset(outside);

            assertRefusedAt(11L, 15L);
        }
    }

    @Test
    void aPlanMustCoverTheSelectedPartitions() {
        plan.removeMoves(1);

        assertRefusedAt(11L, 15L);
    }

    private void assertRefusedAt(Long... committed) {
        assertThat(groups.awaitError(apply())).contains(ErrorCode.PLAN_OUTDATED);
        assertThat(groups.offsets().offsets().values().stream()
                        .sorted(Offset.BY_PARTITION)
                        .map(Offset::offset))
                .containsExactly(committed);
    }

    private CompletableFuture<ResetOffsetsResponse> apply() {
        return reset(ResetOffsetsRequest.newBuilder().setPlan(plan).setApply(true));
    }

    private CompletableFuture<ResetOffsetsResponse> reset(ResetOffsetsRequest.Builder request) {
        return groups.handler(new FixedLogs())
                .resetOffsets(
                        request.setGroupId(GROUP).build(),
                        Caller.anonymous(InetAddress.getLoopbackAddress(), "connection"),
                        topic -> {});
    }
}
