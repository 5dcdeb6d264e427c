package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.v1.ChangeNodeRequest;
import io.raftlog.protocol.v1.MoveReplicasRequest;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Slow("adds, removes and rebuilds nodes")
@Timeout(240)
class NodeReplacementTest {
    @TempDir
    Path folder;

    private TestCluster nodes;

    @BeforeEach
    void start() throws Exception {
        nodes = new TestCluster(folder, 3).start();
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    @Test
    void aFourthNodeJoinsGetsReplicasAndReplacesADeadNode() throws Exception {
        PartitionId id = TestClient.partition(nodes.createStable("orders", 4, Map.of()), 0);
        nodes.append(id, "a", "b");

        nodes.start(4);
        nodes.awaitStable();
        assertThat(replicasPerNode()).doesNotContainKey(4);
        var planned = nodes.anyClient()
                .cluster()
                .moveReplicas(MoveReplicasRequest.newBuilder().setEvenOut(true).build());
        assertThat(planned.hasError()).as(planned.getError().toString()).isFalse();
        nodes.awaitStable();

        assertThat(replicasPerNode())
                .containsOnlyKeys(1, 2, 3, 4)
                .allSatisfy((nodeId, held) -> assertThat(held).isEqualTo(3));
        assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b");

        nodes.stop(1);
        nodes.changeNode(1, ChangeNodeRequest.Change.REMOVE_WITH_REPLICAS);
        eventually()
                .untilAsserted(() -> assertThat(nodes.metadata().getNodesList())
                        .extracting(NodeInfo::getNodeId)
                        .containsExactly(2, 3, 4));

        assertThat(replicasPerNode())
                .containsOnlyKeys(2, 3, 4)
                .allSatisfy((nodeId, held) -> assertThat(held).isEqualTo(4));
        nodes.append(id, "c");
        assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b", "2=c");
    }

    @Test
    void aNodeWithAReplacedDiskRebuildsAllItsReplicas() throws Exception {
        PartitionId id = TestClient.partition(nodes.createStable("orders", 2, Map.of()), 0);
        nodes.append(id, "a", "b");
        nodes.stop(3);
        nodes.append(id, "c");
        nodes.files(3).wipe();

        nodes.start();
        nodes.awaitStable();
        assertThat(nodes.status(3).getReplicasCount()).isEqualTo(2);

        // With node 1 stopped, the quorum needs the rebuilt node.
        nodes.stop(1);
        nodes.append(id, "d");
        assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b", "2=c", "3=d");
        assertThat(nodes.runningIds()).isEqualTo(List.of(2, 3));
    }

    private Map<Integer, Long> replicasPerNode() {
        return nodes.metadata().getTopicsList().stream()
                .flatMap(topic -> topic.getPartitionsList().stream())
                .flatMap(partition -> partition.getReplicasList().stream())
                .collect(Collectors.groupingBy(nodeId -> nodeId, Collectors.counting()));
    }
}
