package io.raftlog.metadata;

import static io.raftlog.metadata.PlannedCluster.inputs;
import static io.raftlog.metadata.PlannedCluster.silent;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.metadata.plan.RepairPlan;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlanTest {
    private static final long MIB = 1L << 20;

    private final PlannedCluster cluster = new PlannedCluster();

    @ParameterizedTest
    @CsvSource({"1, 3, 500", "3, 3, 500", "3, 300, 5"})
    void aNodeSharesPartitionsWithSomeTwentyOthers(int racks, int topics, int partitions) {
        cluster.add(99, IntStream.range(0, racks).mapToObj(i -> "rack-" + i).toArray(String[]::new));

        for (int i = 0; i < topics; i++) {
            assertThat(cluster.spread(cluster.create(partitions, 3))).isLessThanOrEqualTo(2);
        }

        assertThat(cluster.partners().getMax()).isLessThanOrEqualTo(ReplicaPlacement.SCATTER_WIDTH);
        assertThat(cluster.partners().getAverage()).isGreaterThan(15);
        assertThat(cluster.spread(cluster.image()::replicasOn)).isLessThanOrEqualTo(3);
        assertThat(cluster.spread(cluster.image()::leadersOn)).isLessThanOrEqualTo(4);
    }

    @Test
    void aRepairAndARebalanceAddFewPartners() {
        cluster.add(60);
        IntStream.range(0, 40).forEach(i -> cluster.create(60, 3));

        cluster.apply(Commands.removeNode(7, true));
        cluster.finish(silent(7));
        cluster.add(1).rebalance(PlanInputs.NONE);

        assertThat(cluster.partners().getAverage()).isLessThan(1.5 * ReplicaPlacement.SCATTER_WIDTH);
    }

    @Test
    void threeNodesTakeTurnsAsLeadersAndFollowers() {
        RegisteredTopic topic = cluster.add(3).create(3, 3);

        assertThat(topic.replicas().values()).containsExactly(List.of(1, 2, 3), List.of(2, 3, 1), List.of(3, 1, 2));
    }

    @Test
    void theReplicasOfADeadNodeAreCopiedSideBySide() {
        cluster.add(50).create(2_000, 3);
        cluster.apply(Commands.removeNode(7, true));

        cluster.plan(silent(7));
        cluster.plan(silent(7));

        assertThat(cluster.copying())
                .hasSizeGreaterThan(40)
                .allMatch(step -> step.outgoing().equals(List.of(7)));
    }

    @ParameterizedTest
    @CsvSource({"1, 8", "256, 4", "100000, 2"})
    void aNodeReceivesMoreCopiesAtATimeIfTheyAreSmall(long mebibytes, int copies) {
        RegisteredTopic topic = cluster.add(3).create(20, 3);
        cluster.add(1).apply(Commands.drainNode(3));
        Map<PartitionId, Long> sizes = new HashMap<>();
        topic.replicas().keySet().forEach(id -> sizes.put(id, mebibytes * MIB));

        cluster.plan(PlanInputs.NONE);
        cluster.plan(inputs(Set.of(), Map.of(), sizes));

        assertThat(cluster.copying()).hasSize(copies);
    }

    @Test
    void copiesAreLimitedAtTheirLeader() {
        cluster.add(12).create(Collections.nCopies(20, List.of(1, 2, 3)));
        cluster.apply(Commands.drainNode(3));
        cluster.plan(PlanInputs.NONE);

        cluster.plan(new PlanInputs(Set.of(), Map.of(), Map.of(), id -> 1 + id.partition() % 2));

        assertThat(cluster.copying()).hasSize(2 * 4);
    }

    @Test
    void thePartitionWithTheFewestLiveReplicasIsCopiedFirst() {
        RegisteredTopic topic = cluster.add(6).create(List.of(List.of(1, 2, 3), List.of(1, 2, 3), List.of(1, 2, 4)));
        for (int partition = 0; partition < 3; partition++) {
            cluster.apply(
                    Commands.moveReplicas(List.of(Commands.move(topic.partitionId(partition), List.of(1, 2, 6)))));
        }

        cluster.plan(silent(4));

        assertThat(cluster.copying())
                .extracting(Reassignment::partition)
                .containsExactly(topic.partitionId(0), topic.partitionId(2));
    }

    @Test
    void aPartitionWithoutALiveMajorityIsNotRepaired() {
        cluster.add(5).create(List.of(List.of(1, 2, 3)));
        cluster.apply(Commands.removeNode(3, true));

        cluster.finish(silent(2, 3));

        assertThat(cluster.image().membership().reassignments()).isEmpty();
        assertThat(cluster.image().replicasOn(3)).isOne();
    }

    @Test
    void aQueuedRepairGetsAnotherReceiverIfItsOwnFallsSilent() {
        PartitionId id = cluster.add(5).create(List.of(List.of(1, 2, 3))).partitionId(0);
        cluster.apply(Commands.drainNode(3));
        cluster.plan(PlanInputs.NONE);
        assertThat(reassignment(id).incoming()).containsExactly(4);

        cluster.finish(silent(4));

        assertThat(cluster.image().replicas(id)).containsExactly(1, 2, 5);
    }

    @ParameterizedTest
    @CsvSource({"BALANCE, DRAIN", "REQUESTED, REQUESTED"})
    void aRepairReplacesAQueuedMoveUnlessAnOperatorHasRequestedIt(
            Reassignment.Reason queued, Reassignment.Reason expected) {
        PartitionId id = cluster.add(5).create(List.of(List.of(1, 2, 3))).partitionId(0);
        Commands.planMoves(List.of(new PlannedMove(id, List.of(1, 2, 3), List.of(4, 2, 3), queued)))
                .forEach(cluster::apply);
        cluster.apply(Commands.drainNode(3));

        cluster.plan(PlanInputs.NONE);

        assertThat(reassignment(id).reason()).isEqualTo(expected);
    }

    @Test
    void aQueuedRepairGetsAnotherReceiverIfItsReplicaDoesNotFit() {
        PartitionId id = cluster.add(5).create(List.of(List.of(1, 2, 3))).partitionId(0);
        cluster.apply(Commands.drainNode(3));
        cluster.plan(PlanInputs.NONE);

        cluster.finish(inputs(Set.of(), Map.of(4, 5 * MIB), Map.of(id, 50 * MIB)));

        assertThat(cluster.image().replicas(id)).containsExactly(1, 2, 5);
    }

    @Test
    void copiesStartOnlyIfTheyFitTogether() {
        RegisteredTopic topic = cluster.add(3).create(2, 3);
        cluster.add(1).apply(Commands.drainNode(3));
        cluster.plan(PlanInputs.NONE);
        PlanInputs inputs = inputs(
                Set.of(), Map.of(4, 80 * MIB), Map.of(topic.partitionId(0), 50 * MIB, topic.partitionId(1), 50 * MIB));

        cluster.plan(inputs);
        cluster.plan(inputs);

        assertThat(cluster.copying()).hasSize(1);
    }

    @Test
    void aNodeGetsAReplicaBackOnlyAfterItHasDeletedTheObsoleteOne() {
        PartitionId id = cluster.add(4).create(List.of(List.of(1, 2, 3))).partitionId(0);
        cluster.apply(Commands.moveReplicas(List.of(Commands.move(id, List.of(1, 2, 4)))));
        cluster.plan(PlanInputs.NONE);
        cluster.apply(Commands.stepDone(reassignment(id)));
        cluster.apply(Commands.drainNode(4));

        assertThat(RepairPlan.of(cluster.image(), PlanInputs.NONE).stranded()).containsExactly(id);
        var back = new PlannedMove(id, List.of(1, 2, 4), List.of(1, 2, 3), Reassignment.Reason.DRAIN);
        assertSkippedAfter(Commands.barrier(), Commands.planMoves(List.of(back)).get(0));

        cluster.finish(PlanInputs.NONE);
        assertThat(cluster.image().replicas(id)).containsExactly(1, 2, 3);
    }

    @Test
    void aPlanThatTheMetadataHasOvertakenChangesNothing() {
        PartitionId id = cluster.add(5).create(List.of(List.of(1, 2, 3))).partitionId(0);
        cluster.apply(Commands.drainNode(3));
        Command stale = Commands.planMoves(
                        RepairPlan.of(cluster.image(), PlanInputs.NONE).moves())
                .get(0);

        assertSkippedAfter(Commands.undrainNode(3), stale);
        assertSkippedAfter(Commands.drainNode(4), stale);
        assertSkippedAfter(Commands.moveReplicas(List.of(Commands.move(id, List.of(2, 1, 3)))), stale);
        assertSkippedAfter(Commands.rebuildReplica(id, 1), stale);
        assertSkippedAfter(Commands.deleteTopic(id.topicId()), stale);
        cluster.apply(stale);
        Command start = Commands.startMoves(List.of(reassignment(id))).get(0);
        assertSkippedAfter(Commands.undrainNode(3), start);
        assertSkippedAfter(start, start);
    }

    private void assertSkippedAfter(Command change, Command stale) {
        var state = new MetadataState(cluster.image());
        state.apply(change);
        MetadataImage changed = state.image();

        assertThat(state.apply(stale)).isInstanceOf(MetadataReply.Done.class);
        assertThat(state.image()).isSameAs(changed);
    }

    @Test
    void aPartitionKeepsItsRacksBetweenTheStepsOfAMove() {
        PartitionId id =
                cluster.add(6, "a", "b", "c").create(List.of(List.of(1, 2, 3))).partitionId(0);

        cluster.apply(Commands.moveReplicas(List.of(Commands.move(id, List.of(5, 4, 3)))));

        assertThat(reassignment(id).appliedTo(List.of(1, 2, 3))).containsExactly(1, 5, 3);
    }

    @Test
    void largeReplicasAreSwappedForSmallOnes() {
        RegisteredTopic topic = cluster.add(2).create(List.of(List.of(1), List.of(1), List.of(2), List.of(2)));
        PlanInputs sized =
                inputs(Set.of(), Map.of(), Map.of(topic.partitionId(0), 900 * MIB, topic.partitionId(1), 1_000 * MIB));

        cluster.rebalance(sized);

        assertThat(cluster.image().replicas(topic.partitionId(0)))
                .isNotEqualTo(cluster.image().replicas(topic.partitionId(1)));
        assertThat(cluster.spread(topic)).isZero();
    }

    @Test
    void aNewNodeGetsItsShareWithNoOtherCopy() {
        cluster.add(9, "a", "b", "c");
        IntStream.range(0, 5).forEach(i -> cluster.create(24, 3));
        cluster.add(3, "a", "b", "c");

        List<PlannedMove> plan = cluster.rebalancePlan(PlanInputs.NONE);

        assertThat(plan.stream()
                        .flatMap(move -> move.target().stream()
                                .filter(nodeId -> !move.from().contains(nodeId))))
                .hasSize(3 * 30)
                .containsOnly(10, 11, 12);
    }

    @Test
    void aCommandWithTooManyMovesIsRefused() {
        PartitionId id = cluster.add(1).create(1, 1).partitionId(0);
        Command moves =
                Commands.moveReplicas(Collections.nCopies(Commands.MAX_MOVES + 1, Commands.move(id, List.of(1))));

        assertThat(new MetadataState(cluster.image()).apply(moves))
                .isInstanceOfSatisfying(
                        MetadataReply.Refused.class,
                        refused -> assertThat(refused.refusal().code()).isEqualTo(ErrorCode.LIMIT_EXCEEDED));
    }

    private Reassignment reassignment(PartitionId id) {
        return cluster.image().membership().reassignment(id).orElseThrow();
    }
}
