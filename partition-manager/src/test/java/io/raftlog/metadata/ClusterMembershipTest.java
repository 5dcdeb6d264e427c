package io.raftlog.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.model.PartitionId;
import io.raftlog.raft.EntryPosition;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Cases that {@link ClusterMembershipProperties} finds only after some thousands of tries. */
class ClusterMembershipTest {
    private final MetadataFixture metadata = new MetadataFixture();

    @Test
    void aMoveSkipsATargetNodeThatWasRemovedMeanwhile() {
        metadata.nodes(5);
        PartitionId partition = partition();
        List<Integer> held = replicas(partition);
        List<Integer> others = metadata.state.image().nodes().keySet().stream()
                .filter(nodeId -> !held.contains(nodeId))
                .toList();
        List<Integer> target = List.of(others.get(0), others.get(1), held.get(2));
        metadata.accept(Commands.moveReplicas(List.of(Commands.move(partition, target))));

        metadata.accept(Commands.removeNode(others.get(1), true));
        completeStep(partition);

        assertThat(metadata.state.image().nodes()).doesNotContainKey(others.get(1));
        assertThat(replicas(partition)).containsExactly(others.get(0), held.get(1), held.get(2));
        assertThat(metadata.state.image().membership().reassignments()).isEmpty();
    }

    @Test
    void aReplicaOnADrainingNodeMovesOnceAnotherNodeJoins() {
        metadata.nodes(3);
        PartitionId partition = partition();
        int drained = replicas(partition).get(1);
        metadata.accept(Commands.rebuildReplica(partition, replicas(partition).get(0)));
        metadata.accept(Commands.drainNode(drained));
        while (!metadata.state.image().membership().reassignments().isEmpty()) {
            completeStep(partition);
        }
        assertThat(replicas(partition)).contains(drained);

        metadata.accept(MetadataFixture.registration(4, 9404));
        completeStep(partition);

        assertThat(replicas(partition)).doesNotContain(drained).contains(4);
    }

    @Test
    void anIncomingReplicaThatIsLostTwiceIsRemovedOnce() {
        metadata.nodes(4);
        PartitionId partition = partition();
        List<Integer> held = replicas(partition);
        int incoming = 10 - held.stream().mapToInt(Integer::intValue).sum();
        metadata.accept(
                Commands.moveReplicas(List.of(Commands.move(partition, List.of(incoming, held.get(1), held.get(2))))));
        metadata.plan();

        metadata.accept(Commands.rebuildReplica(partition, incoming));
        assertThat(inProgress(partition).phase()).isEqualTo(Reassignment.Phase.REVERTING);

        metadata.acceptWithoutEffect(Commands.rebuildReplica(partition, incoming));
    }

    @Test
    void theOnlyActiveNodeCannotBeDrainedEvenWithoutTopics() {
        metadata.nodes(2);
        metadata.accept(Commands.drainNode(2));

        assertThat(metadata.refuse(Commands.drainNode(1)).message()).isEqualTo("node 1 is the only active node");
    }

    @Test
    void aReservedIdIsKeptInSnapshotsUntilItsNodeRegisters() throws Exception {
        metadata.nodes(3);
        metadata.accept(Commands.reserveNodeId("n7:9501", 6));
        metadata.accept(Commands.reserveNodeId("n8:9501", 6));
        metadata.accept(Commands.registerNode(PlannedCluster.node(7, 0, ""), 1));
        metadata.acceptWithoutEffect(Commands.reserveNodeId("n7:9501", 6));

        var snapshot = new MetadataSnapshot(
                new EntryPosition(1, 1),
                metadata.state.image(),
                new GroupLogImage(0, 0, List.of()),
                List.of(),
                Map.of());
        assertThat(MetadataSnapshotCodec.decode(MetadataSnapshotCodec.encode(snapshot))
                        .image()
                        .membership()
                        .reserved())
                .isEqualTo(Map.of(8, "n8:9501"));
    }

    private void completeStep(PartitionId partition) {
        metadata.plan();
        metadata.accept(Commands.stepDone(inProgress(partition)));
    }

    private PartitionId partition() {
        return metadata.create("orders", 1, 3).partitionId(0);
    }

    private List<Integer> replicas(PartitionId partition) {
        return metadata.topic("orders").partitions().get(partition.partition()).replicas();
    }

    private Reassignment inProgress(PartitionId partition) {
        return metadata.state.image().membership().reassignment(partition).orElseThrow();
    }
}
