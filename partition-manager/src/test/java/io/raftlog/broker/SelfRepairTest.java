package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.PauseMovesRequest;
import io.raftlog.protocol.v1.ReplicaMove;
import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Slow("waits until a node is down, and copies replicas")
@Timeout(240)
class SelfRepairTest {
    private static final int LOST = 4;

    @TempDir
    Path folder;

    @Test
    void aLostNodesReplicasAreCreatedElsewhereAndItGetsItsShareWhenItReturns() throws Exception {
        try (TestCluster nodes = new TestCluster(folder, 3)) {
            nodes.with(Map.of("node.down.after.ms", "2000", "auto.balance.delay.ms", "1000"))
                    .start(LOST);
            PartitionId id = TestClient.partition(nodes.createStable("orders", 4, Map.of()), 0);
            nodes.append(id, "a", "b");
            pauseMoves(nodes, true);

            nodes.stop(LOST);

            GetMetadataResponse paused = eventually().until(nodes::metadata, metadata -> metadata.getMovesCount() == 3);
            assertThat(paused.getNodes(LOST - 1).getState()).isEqualTo(NodeInfo.State.DOWN);
            assertThat(paused.getMovesList())
                    .allMatch(move -> move.getReason() == ReplicaMove.Reason.NODE_DOWN)
                    .allMatch(move -> move.getPhase() == ReplicaMove.Phase.QUEUED);

            pauseMoves(nodes, false);
            eventually().until(() -> replicasOnLostNode(nodes) == 0);
            nodes.append(id, "c");

            nodes.startNode(LOST);

            eventually().until(() -> replicasOnLostNode(nodes) == 3);
            nodes.awaitStable();
            assertThat(nodes.readAll(id)).isEqualTo(List.of("0=a", "1=b", "2=c"));
        }
    }

    private static void pauseMoves(TestCluster nodes, boolean paused) {
        var request = PauseMovesRequest.newBuilder().setPaused(paused).build();
        eventually()
                .until(() -> !nodes.anyClient().cluster().pauseMoves(request).hasError());
    }

    private static long replicasOnLostNode(TestCluster nodes) {
        return nodes.metadata().getTopics(0).getPartitionsList().stream()
                .filter(partition -> partition.getReplicasList().contains(LOST))
                .count();
    }
}
