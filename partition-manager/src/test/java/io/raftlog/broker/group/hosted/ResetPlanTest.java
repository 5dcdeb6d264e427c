package io.raftlog.broker.group.hosted;

import static io.raftlog.broker.group.hosted.SimulatedGroups.GROUP;
import static io.raftlog.broker.group.hosted.SimulatedGroups.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.ResetOffsetsRequest;
import io.raftlog.protocol.v1.ResetOffsetsResponse;
import io.raftlog.protocol.v1.ResetPlan;
import io.raftlog.protocol.v1.UndoResetRequest;
import io.raftlog.protocol.v1.UndoResetResponse;
import java.net.InetAddress;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a planned reset is applied exactly or not at all. Each partition has the records 10 to 19. */
class ResetPlanTest {
    private final SimulatedGroups groups = new SimulatedGroups(3);
    private final FixedLogs logs = new FixedLogs();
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

    @Test
    void aCommitDuringTheCheckRefusesThePlan() {
        logs.duringNextQuery = this::commitInBackground;

        assertRefusedAt(11L, 18L);
    }

    @Test
    void aLaterTopicOfTheSameNameRefusesThePlan() {
        recreateTopic();

        assertRefusedAt(11L, 15L);
    }

    @Test
    void aDeletionDuringTheCheckRefusesThePlan() {
        logs.duringNextQuery = () -> groups.log.deleteTopic(TOPIC);

        assertThat(groups.awaitError(apply())).contains(ErrorCode.PLAN_OUTDATED);
    }

    @Test
    void anUndoSetsItsPlannedOffsets() {
        UndoResetRequest undo = resetAndPlanUndo();

        groups.await(undo(undo));

        assertThat(committed()).containsExactly(11L, 15L);
    }

    @Test
    void aCommitDuringTheCheckRefusesAnUndo() {
        UndoResetRequest undo = resetAndPlanUndo();
        logs.duringNextQuery = this::commitInBackground;

        assertThat(groups.awaitError(undo(undo))).contains(ErrorCode.PLAN_OUTDATED);
        assertThat(committed()).containsExactly(13L, 18L);
    }

    private UndoResetRequest resetAndPlanUndo() {
        groups.await(apply());
        var request = UndoResetRequest.newBuilder().setGroupId(GROUP);
        UndoResetResponse dryRun = groups.await(undo(request.build()));
        return request.setApply(true)
                .setResetAtMs(dryRun.getResetAtMs())
                .setPlan(ResetPlan.newBuilder().addAllMoves(dryRun.getMovesList()))
                .build();
    }

    private CompletableFuture<UndoResetResponse> undo(UndoResetRequest request) {
        return groups.handler(logs).undoReset(request, topic -> {});
    }

    private void recreateTopic() {
        groups.log.deleteTopic(TOPIC);
        UUID id = groups.log.createTopic(TOPIC, 3).topicId();
        groups.await(groups.commit(
                GROUP,
                List.of(
                        new Offset(new PartitionId(id, 0), TOPIC, 11, -1, ""),
                        new Offset(new PartitionId(id, 1), TOPIC, 15, -1, ""))));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The test asserts the committed offset.
    private void commitInBackground() {
        groups.commit(GROUP, List.of(groups.offset(1, 18)));
    }

    private void assertRefusedAt(Long... committed) {
        assertThat(groups.awaitError(apply())).contains(ErrorCode.PLAN_OUTDATED);
        assertThat(committed()).containsExactly(committed);
    }

    private List<Long> committed() {
        return groups.offsets().offsets().values().stream()
                .sorted(Offset.BY_PARTITION)
                .map(Offset::offset)
                .toList();
    }

    private CompletableFuture<ResetOffsetsResponse> apply() {
        return reset(ResetOffsetsRequest.newBuilder().setPlan(plan).setApply(true));
    }

    private CompletableFuture<ResetOffsetsResponse> reset(ResetOffsetsRequest.Builder request) {
        return groups.handler(logs)
                .resetOffsets(
                        request.setGroupId(GROUP).build(),
                        Caller.anonymous(InetAddress.getLoopbackAddress(), "connection"),
                        topic -> {});
    }
}
