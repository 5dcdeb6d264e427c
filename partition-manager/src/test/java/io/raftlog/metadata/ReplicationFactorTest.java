package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.metadata.plan.PlanInputs;
import io.raftlog.metadata.plan.ResizePlan;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.EntryPosition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Changes of the replication factor, on six nodes in three racks. */
class ReplicationFactorTest {
    private final PlannedCluster cluster = new PlannedCluster().add(6, "a", "b", "c");

    @Test
    void everyChangeConvergesAndUsesAllRacksAndNodes() {
        RegisteredTopic topic = cluster.create(12, 1);

        for (int factor : List.of(3, 5, 3, 1, 5, 1)) {
            Commands.resizeAll(plan(topic, factor, PlanInputs.NONE)).forEach(cluster::apply);
            assertThat(plan(topic, factor, PlanInputs.NONE))
                    .as("a repeated request")
                    .isEmpty();
            cluster.finish(PlanInputs.NONE);

            assertThat(now(topic).replicationFactor()).isEqualTo(factor);
            assertThat(cluster.replicas().values()).allSatisfy(replicas -> {
                assertThat(replicas).hasSize(factor);
                assertThat(replicas.stream().map(cluster.image()::rackOf).distinct())
                        .hasSize(Math.min(3, factor));
            });
            assertThat(cluster.spread(topic)).isLessThanOrEqualTo(2);
        }
    }

    @Test
    void aSilentNodeNeitherGainsNorKeepsAReplica() {
        RegisteredTopic topic = cluster.create(6, 3);

        assertThat(plan(topic, 1, PlannedCluster.silent(1)))
                .hasSize(6)
                .noneMatch(move -> move.target().contains(1));
        assertThat(ResizePlan.moves(cluster.image(), PlannedCluster.silent(1, 2, 3, 4), topic, 5))
                .isEmpty();
    }

    @Test
    void aPartitionThatIsAddedMeanwhileGetsTheNewFactor() {
        RegisteredTopic topic = cluster.create(List.of(List.of(1)));
        resize(topic.partitionId(0), 2, 3, 4);

        cluster.apply(Commands.alterTopic(topic.id(), Map.of(), Set.of(), 2, true, List.of()));
        cluster.finish(PlanInputs.NONE);

        assertThat(cluster.image().replicas(topic.partitionId(0))).containsExactly(2, 3, 4);
        assertThat(now(topic).replicationFactor()).isEqualTo(3);
    }

    @Test
    void repairsAndSnapshotsKeepTheFactorOfEachPartition() throws Exception {
        RegisteredTopic topic = cluster.create(List.of(List.of(1), List.of(1)));
        PartitionId id = topic.partitionId(1);
        resize(id, 1, 2, 3);
        cluster.finish(PlanInputs.NONE);

        cluster.apply(Commands.rebuildReplica(id, 3));
        cluster.apply(Commands.nodeDown(3));
        cluster.apply(Commands.stepDone(step(id)));
        cluster.finish(PlanInputs.NONE);

        assertThat(cluster.replicas().values()).containsExactly(List.of(1), List.of(1, 2, 6));
        var snapshot = new MetadataSnapshot(
                new EntryPosition(1, 1), cluster.image(), new GroupLogImage(0, 0, List.of()), List.of(), Map.of());
        assertThat(MetadataSnapshotCodec.decode(MetadataSnapshotCodec.encode(snapshot))
                        .image())
                .isEqualTo(cluster.image());
    }

    @Test
    void replicasAreNotDroppedInFavorOfOneThatIsLost() {
        PartitionId id = cluster.create(List.of(List.of(1, 2, 3))).partitionId(0);

        for (var loss : List.of(Commands.rebuildReplica(id, 2), Commands.nodeDown(2))) {
            resize(id, 2);
            cluster.plan(PlanInputs.NONE);
            cluster.apply(loss);
            cluster.apply(Commands.stepDone(step(id)));

            assertThat(cluster.image().replicas(id)).containsExactly(1, 2, 3);
        }
    }

    @Test
    void aReductionCanBeCancelledOnlyUntilItBegins() {
        PartitionId id = cluster.create(List.of(List.of(1, 2, 3))).partitionId(0);
        resize(id, 2);
        assertThat(new MetadataState(cluster.image()).apply(Commands.cancelMove(id)))
                .isInstanceOf(MetadataReply.Done.class);

        cluster.plan(PlanInputs.NONE);

        assertThat(new MetadataState(cluster.image()).apply(Commands.cancelMove(id)))
                .isInstanceOf(MetadataReply.Refused.class);
    }

    @Test
    void aDroppedReplicaIsDeletedBeforeItIsCopiedAgain() {
        PartitionId id = cluster.create(List.of(List.of(1, 2, 3))).partitionId(0);
        resize(id, 1);
        cluster.plan(PlanInputs.NONE);
        cluster.apply(Commands.stepDone(step(id)));

        resize(id, 1, 2, 3);
        cluster.plan(PlanInputs.NONE);

        assertThat(cluster.copying()).isEmpty();
        cluster.finish(PlanInputs.NONE);
        assertThat(cluster.image().replicas(id)).containsExactly(1, 2, 3);
    }

    @Test
    void aFactorThatCannotBeHonoredIsRefused() {
        RegisteredTopic topic = cluster.create(List.of(List.of(1), List.of(1)));
        PartitionId id = topic.partitionId(0);
        cluster.apply(
                Commands.alterTopic(topic.id(), Map.of("min.insync.replicas", "3"), Set.of(), 0, false, List.of()));
        RegisteredNode node = PlannedCluster.node(7, 0, "a");
        cluster.apply(Commands.registerNode(
                new RegisteredNode(7, node.directoryId(), node.clientAddress(), node.raftAddress(), 1, "", "a"), 1));
        resize(topic.partitionId(1), 1, 2, 3, 4, 7);

        assertThatThrownBy(() -> resize(id, 1, 2)).hasMessageContaining("is not 1, 3 or 5");
        assertThatThrownBy(() -> resize(id, 1, 2, 3)).hasMessageContaining("min.insync.replicas");
        assertThatThrownBy(() -> resize(id, 1, 2, 3, 4, 7)).hasMessageContaining("node 7 would hold 2 replicas");
    }

    private void resize(PartitionId id, Integer... target) {
        cluster.apply(Commands.moveReplicas(List.of(Commands.resize(id, List.of(target)))));
    }

    private List<PlannedMove> plan(RegisteredTopic topic, int factor, PlanInputs inputs) {
        return ResizePlan.moves(cluster.image(), inputs, now(topic), factor).orElseThrow();
    }

    private RegisteredTopic now(RegisteredTopic topic) {
        return cluster.image().topic(topic.id()).orElseThrow();
    }

    private Reassignment step(PartitionId id) {
        return cluster.image().membership().reassignment(id).orElseThrow();
    }
}
