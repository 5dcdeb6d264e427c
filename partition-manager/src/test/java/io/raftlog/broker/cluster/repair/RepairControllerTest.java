package io.raftlog.broker.cluster.repair;

import static io.raftlog.broker.cluster.repair.SimulatedCluster.DEFAULTS;
import static io.raftlog.broker.cluster.repair.SimulatedCluster.DOWN_AFTER;
import static io.raftlog.broker.cluster.repair.SimulatedCluster.TICK;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.config.RepairSettings;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.NodeState;
import io.raftlog.metadata.Reassignment.Phase;
import io.raftlog.metadata.Reassignment.Reason;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RepairControllerTest {
    private static final Duration ALMOST = DOWN_AFTER.minus(TICK);
    private static final Duration HOUR = Duration.ofHours(1);

    private SimulatedCluster cluster = cluster(6, 1);

    private static SimulatedCluster cluster(int nodes, int racks) {
        return new SimulatedCluster(nodes, racks, DEFAULTS).withTopics(2, 2 * nodes);
    }

    @Test
    void theReplicasOfASilentNodeAreCreatedElsewhereAfterTheDelay() {
        int held = cluster.image().replicasOn(6);
        cluster.stop(6);

        cluster.run(ALMOST);
        assertThat(cluster.state(6)).isEqualTo(NodeState.ACTIVE);
        cluster.runUntil(() -> cluster.image().replicasOn(6) == 0);

        assertThat(cluster.state(6)).isEqualTo(NodeState.DOWN);
        assertThat(cluster.copies).isEqualTo(held);
        assertThat(cluster.reasons).containsExactly(Reason.NODE_DOWN);
        assertNotice(ErrorCode.NODE_DOWN, "all its replicas are on other nodes");
    }

    @Test
    void aNewLeaderCountsFromZero() {
        cluster.stop(6);
        cluster.run(ALMOST);

        cluster.electLeader();

        assertThat(cluster.runUntil(() -> cluster.state(6) == NodeState.DOWN)).isEqualTo(DOWN_AFTER);
    }

    @Test
    void aNodeThatTheOtherVotersHearIsNotDown() {
        cluster.heardByOtherVoters.add(6);
        cluster.stop(6);

        assertNothingChanges();
    }

    @Test
    void moreThanAThirdOfTheNodesAreANetworkFaultAfterWhichTheCountRestarts() {
        cluster.stop(4, 5, 6);
        assertNothingChanges();
        assertNotice(ErrorCode.REPAIR_BLOCKED, "3 of 6 nodes are silent");

        cluster.start(4);

        assertThat(cluster.runUntil(() -> cluster.state(6) == NodeState.DOWN)).isEqualTo(DOWN_AFTER);
    }

    @Test
    void aWholeRackIsANetworkFault() {
        cluster = cluster(8, 4);
        cluster.stop(4, 8);

        assertNothingChanges();
        assertNotice(ErrorCode.REPAIR_BLOCKED, "rack-0");
    }

    @Test
    void noRepairStartsDuringANetworkFault() {
        cluster = cluster(12, 4);
        cluster.accept(Commands.nodeDown(1));
        cluster.stop(1, 4, 8, 12);

        cluster.run(HOUR);

        assertThat(cluster.copies).isZero();
    }

    @Test
    void oneOfThreeNodesIsDownOnlyOnceAFourthHasJoined() {
        cluster = cluster(3, 1);
        cluster.stop(3);
        assertNothingChanges();
        assertNotice(ErrorCode.REPAIR_BLOCKED, "too few nodes");

        cluster.addNode();
        cluster.runUntil(() -> cluster.image().replicasOn(3) == 0);

        assertThat(cluster.placement()).allSatisfy(nodes -> assertThat(nodes).containsExactlyInAnyOrder(1, 2, 4));
    }

    @Test
    void nothingIsCopiedOntoAFullDisk() {
        cluster = cluster(4, 1);
        cluster.fullDisks.addAll(Set.of(1, 2, 3));
        cluster.stop(4);
        cluster.run(HOUR);
        assertThat(cluster.copies).isZero();
        assertNotice(ErrorCode.REPAIR_BLOCKED, "no other node has room");

        cluster.fullDisks.clear();

        cluster.runUntil(() -> cluster.image().replicasOn(4) == 0);
    }

    @Test
    void aNodeInMaintenanceIsDownOnlyWhenThatHasExpired() {
        cluster.accept(Commands.maintenance(6, HOUR.plus(TICK).toMillis()));
        cluster.stop(6);

        assertNothingChanges();
        cluster.run(TICK.multipliedBy(2));

        assertThat(cluster.image().membership().inMaintenance(6)).isFalse();
        assertThat(cluster.state(6)).isEqualTo(NodeState.DOWN);
    }

    @Test
    void pausedMovesStayQueuedUntilTheyAreResumed() {
        cluster.accept(Commands.pauseMoves(true));
        cluster.stop(6);
        cluster.run(HOUR);
        assertThat(cluster.moves()).isNotEmpty().allMatch(move -> move.phase() == Phase.QUEUED);
        assertNotice(ErrorCode.MOVES_PAUSED, "paused");

        cluster.accept(Commands.pauseMoves(false));

        cluster.runUntil(() -> cluster.image().replicasOn(6) == 0);
    }

    @Test
    void aDamagedReplicaIsRebuiltWhileMovesArePaused() {
        var partition = cluster.image().partition("t1", 0).orElseThrow();
        cluster.accept(Commands.pauseMoves(true));
        cluster.accept(Commands.rebuildReplica(
                partition, cluster.image().replicas(partition).get(0)));

        cluster.runUntil(() -> cluster.moves().isEmpty());

        assertThat(cluster.copies).isOne();
    }

    @Test
    void aRebuildOnANodeThatIsDownContinuesOnAnother() {
        var partition = cluster.image().partition("t1", 0).orElseThrow();
        int node = cluster.image().replicas(partition).get(0);
        cluster.accept(Commands.rebuildReplica(partition, node));
        cluster.runUntil(() -> cluster.moves().iterator().next().phase() == Phase.ADDING);
        cluster.accept(Commands.pauseMoves(true));

        cluster.stop(node);
        cluster.run(HOUR);

        assertThat(cluster.image().replicas(partition)).hasSize(3).doesNotContain(node);
        assertThat(cluster.image().membership().hasLeft(partition, node)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPausedMoveWaitsForTheRebuildOfADamagedReplicaAndContinuesAfterThePause(boolean drain) {
        var partition = cluster.image().partition("t1", 0).orElseThrow();
        List<Integer> replicas = cluster.image().replicas(partition);
        int spare = cluster.image().nodes().keySet().stream()
                .filter(node -> !replicas.contains(node))
                .findFirst()
                .orElseThrow();
        cluster.accept(Commands.pauseMoves(true));
        cluster.accept(
                drain
                        ? Commands.drainNode(replicas.get(0))
                        : Commands.moveReplicas(
                                List.of(Commands.move(partition, List.of(spare, replicas.get(1), replicas.get(2))))));
        cluster.run(SimulatedCluster.TICK);

        cluster.accept(Commands.rebuildReplica(partition, replicas.get(0)));
        cluster.run(HOUR);

        assertThat(cluster.copies).isOne();
        assertThat(cluster.image().replicas(partition)).isEqualTo(replicas);
        cluster.accept(Commands.pauseMoves(false));
        cluster.runUntil(() -> !cluster.image().replicas(partition).contains(replicas.get(0)));
    }

    @Test
    void aNodeInMaintenanceReceivesNoRepairs() {
        int held = cluster.image().replicasOn(5);
        cluster.accept(Commands.maintenance(5, Long.MAX_VALUE));
        cluster.stop(6);

        cluster.runUntil(() -> cluster.image().replicasOn(6) == 0);

        assertThat(cluster.image().replicasOn(5)).isEqualTo(held);
    }

    @Test
    void aRepairThatHasStartedCanBeCancelledAndIsPlannedAgain() {
        cluster.stop(6);
        cluster.runUntil(() -> !cluster.moves().isEmpty());
        var started = cluster.moves().stream()
                .filter(move -> move.phase() == Phase.ADDING)
                .findFirst()
                .orElseThrow();

        cluster.accept(Commands.cancelMove(started.partition()));

        assertThat(cluster.moves()).contains(started.in(Phase.REVERTING));
        cluster.runUntil(() -> cluster.image().replicasOn(6) == 0);
    }

    @Test
    void aDrainWithoutAReceiverIsReported() {
        cluster.fullDisks.addAll(Set.of(1, 2, 3, 4, 5));
        cluster.accept(Commands.drainNode(6));

        cluster.run(HOUR);

        assertNotice(ErrorCode.REPAIR_BLOCKED, "wait for a node that can take a replica");
    }

    @Test
    void removingANodeThatIsDownStartsItsRepairDuringANetworkFault() {
        cluster = cluster(12, 1);
        cluster.accept(Commands.pauseMoves(true));
        cluster.stop(12);
        cluster.runUntil(() -> !cluster.moves().isEmpty());
        int queued = cluster.moves().size();
        // Enough new nodes join and fall silent for a network fault. They hold no replicas, so no majority is lost.
        for (int i = 0; i < 6; i++) {
            cluster.stop(cluster.addNode());
        }
        cluster.accept(Commands.pauseMoves(false));
        cluster.run(HOUR);
        assertThat(cluster.copies).isZero();

        cluster.accept(Commands.removeNode(12, true));

        cluster.runUntil(() -> cluster.copies == queued);
    }

    @Test
    void aNodeThatReturnsKeepsTheReplicasThatHaveNotMoved() {
        List<List<Integer>> before = cluster.placement();
        cluster.accept(Commands.pauseMoves(true));
        cluster.stop(6);
        cluster.runUntil(() -> !cluster.moves().isEmpty());

        cluster.start(6);
        cluster.runUntil(() -> cluster.state(6) == NodeState.ACTIVE);

        assertThat(cluster.moves()).isEmpty();
        assertThat(cluster.placement()).isEqualTo(before);
    }

    @Test
    void aLateAnnouncementOfMaintenanceEndsTheRepair() {
        cluster.accept(Commands.pauseMoves(true));
        cluster.stop(6);
        cluster.runUntil(() -> !cluster.moves().isEmpty());

        cluster.accept(Commands.maintenance(6, Long.MAX_VALUE));

        assertThat(cluster.moves()).isEmpty();
        assertNothingChanges();
    }

    @Test
    void aNewNodeGetsItsShareAfterTheDelay() {
        cluster.run(HOUR);
        int added = cluster.addNode();

        assertThat(cluster.runUntil(() -> !cluster.moves().isEmpty())).isGreaterThanOrEqualTo(DEFAULTS.balanceDelay());
        cluster.settle();

        assertThat(cluster.image().replicasOn(added)).isBetween(10, 11);
        assertThat(cluster.reasons).containsExactly(Reason.BALANCE);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1 << 20})
    void movesThatWaitForRoomAreReportedAndDoNotKeepAnotherNodeFromItsShare(long roomBytes) {
        cluster = new SimulatedCluster(6, 1, DEFAULTS).withTopics(1, 80);
        int small = cluster.addNode();
        cluster.runUntil(() -> !cluster.moves().isEmpty());
        cluster.roomWhenFull = roomBytes;
        cluster.fullDisks.add(small);
        cluster.settle();
        assertNotice(ErrorCode.REPAIR_BLOCKED, "wait for a node that can take a replica");
        int held = cluster.image().replicasOn(small);

        int added = cluster.addNode();
        cluster.settle();

        assertThat(cluster.image().replicasOn(added)).isBetween(28, 31);
        assertThat(cluster.image().replicasOn(small)).isLessThanOrEqualTo(held);
    }

    @Test
    void nodesWithEqualCountsAreBalancedByBytes() {
        cluster = new SimulatedCluster(6, 1, DEFAULTS).withTopics(1, 60);
        var initial = cluster.image();
        cluster.sizeOf = partition -> initial.replicas(partition).contains(1) ? 4L << 30 : 1L << 30;

        cluster.settle();

        LongSummaryStatistics bytes = cluster.image().nodes().keySet().stream()
                .mapToLong(cluster::bytesOn)
                .summaryStatistics();
        assertThat(cluster.copies).isPositive();
        assertThat((double) bytes.getMax() - bytes.getMin()).isLessThanOrEqualTo(0.1 * bytes.getAverage());
    }

    @Test
    void repairAndBalanceCanBeTurnedOff() {
        cluster = new SimulatedCluster(6, 1, new RepairSettings(Duration.ZERO, false, TICK)).withTopics(2, 12);
        cluster.addNode();
        assertNothingChanges();

        cluster.stop(6);
        assertNothingChanges();
    }

    private void assertNothingChanges() {
        var before = cluster.image();
        cluster.run(HOUR);
        assertThat(cluster.image()).isEqualTo(before);
    }

    private void assertNotice(ErrorCode code, String text) {
        assertThat(cluster.notices)
                .filteredOn(notice -> notice.code() == code)
                .extracting(StatusNotice::message)
                .anyMatch(message -> message.contains(text));
    }
}
