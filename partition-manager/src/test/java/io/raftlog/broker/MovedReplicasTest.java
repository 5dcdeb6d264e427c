package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.v1.ChangeNodeRequest;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.TopicInfo;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Slow("copies replicas to other nodes")
@Timeout(180)
class MovedReplicasTest {
    private static final int NODES = 4;

    @TempDir
    Path folder;

    private TestCluster nodes;
    private @Nullable SteadyWriter writer;

    @BeforeEach
    void start() throws Exception {
        nodes = new TestCluster(folder, NODES).start();
    }

    @AfterEach
    void stop() throws InterruptedException {
        if (writer != null) {
            writer.close();
        }
        nodes.close();
    }

    @Test
    void theLeadersReplicaMovesUnderLoadWithoutLoss() throws Exception {
        PartitionId id = nodes.createPartition("orders");
        List<Integer> before = replicas("orders", 0);
        int outgoing = before.get(0);
        int incoming = other(before);
        writer = new SteadyWriter(nodes, id);
        writer.awaitMore(100);

        List<Integer> target = before.stream()
                .map(nodeId -> nodeId == outgoing ? (Integer) incoming : nodeId)
                .toList();
        nodes.move("orders", 0, target);
        nodes.awaitStable();
        writer.awaitMore(100);

        assertThat(replicas("orders", 0)).isEqualTo(target);
        eventually()
                .untilAsserted(
                        () -> assertThat(nodes.files(outgoing).partitions()).isEmpty());
        List<String> written = writer.stop();
        // Verify that the new replica is a voter: with another replica stopped, a commit needs its acknowledgement.
        nodes.stop(target.get(1));
        nodes.append(id, "last");
        assertThat(nodes.readAll(id)).hasSize(written.size() + 1).containsAll(written);
    }

    @LongRunning("repeats a move with one replica")
    @Test
    void theOnlyReplicaOfAPartitionMoves() throws Exception {
        PartitionId id = TestClient.partition(nodes.create("lonely", 1, 1, Map.of()), 0);
        nodes.append(id, "a", "b");
        int outgoing = replicas("lonely", 0).get(0);
        int incoming = other(List.of(outgoing));

        nodes.move("lonely", 0, List.of(incoming));
        nodes.awaitStable();
        nodes.append(id, "c");

        assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b", "2=c");
        assertThat(nodes.leaderOf(id)).isEqualTo(incoming);
        eventually()
                .untilAsserted(
                        () -> assertThat(nodes.files(outgoing).partitions()).isEmpty());
    }

    @LongRunning("repeats a move with a failover")
    @Test
    void aNewLeaderCompletesTheMoveThatTheOldOneStarted() throws Exception {
        PartitionId id = nodes.createPartition("orders");
        List<Integer> before = replicas("orders", 0);
        int leader = before.get(0);
        for (int i = 0; i < 20; i++) {
            nodes.append(id, "v" + i);
        }
        // The incoming node is stopped, so the move can start but not finish.
        int incoming = other(before);
        nodes.stop(incoming);
        List<Integer> target = List.of(before.get(0), before.get(1), incoming);
        nodes.awaitStable();
        nodes.move("orders", 0, target);
        nodes.stop(leader);
        nodes.startNode(incoming);
        eventually()
                .until(() -> nodes.runningIds().stream()
                        .allMatch(nodeId -> nodes.metadata(nodeId).getMovesCount() == 0));
        nodes.start();
        nodes.awaitStable();

        assertThat(replicas("orders", 0)).isEqualTo(target);
        assertThat(nodes.readAll(id)).hasSize(20);
        assertThat(nodes.endOffset(id)).isEqualTo(20);
    }

    @Test
    void aDrainedNodeLosesItsReplicasAndGetsNoNewOnes() throws Exception {
        nodes.create("orders", 4);
        PartitionId first = nodes.createPartition("audit");
        nodes.append(first, "a");

        nodes.changeNode(2, ChangeNodeRequest.Change.DRAIN);
        nodes.awaitStable();
        nodes.create("later", 3);

        assertThat(nodes.metadata().getTopicsList())
                .flatExtracting(TopicInfo::getPartitionsList)
                .allSatisfy(partition ->
                        assertThat(partition.getReplicasList()).hasSize(3).doesNotContain(2));
        eventually().untilAsserted(() -> assertThat(nodes.files(2).partitions()).isEmpty());
        assertThat(nodes.readAll(first)).containsExactly("0=a");
    }

    private List<Integer> replicas(String topic, int partition) {
        return nodes.metadata().getTopicsList().stream()
                .filter(info -> info.getName().equals(topic))
                .map(info -> info.getPartitions(partition).getReplicasList())
                .findFirst()
                .orElseThrow();
    }

    private static int other(List<Integer> nodeIds) {
        List<Integer> others =
                new ArrayList<>(IntStream.rangeClosed(1, NODES).boxed().toList());
        others.removeAll(nodeIds);
        return others.get(0);
    }
}
