package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftlog.protocol.v1.Election;
import io.raftlog.protocol.v1.GetMetadataRequest;
import io.raftlog.protocol.v1.InitProducerRequest;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.ProduceResponse;
import io.raftlog.protocol.v1.ReplicaStatus;
import io.raftlog.tier.Slow;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster of three real nodes while some or all nodes are restarted. */
@Slow("stops and starts three nodes")
class RestartedNodesTest {
    @TempDir
    private Path folder;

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
    void acknowledgedRecordsSurviveARestartOfAllNodes() throws Exception {
        ByteString orders = nodes.create("orders", 6);
        for (int partition = 0; partition < 6; partition++) {
            PartitionId id = TestClient.partition(orders, partition);
            assertThat(nodes.append(id, "a", "b")).isZero();
            assertThat(nodes.append(id, "c")).isEqualTo(2);
        }

        nodes.restartAll();

        for (int partition = 0; partition < 6; partition++) {
            PartitionId id = TestClient.partition(orders, partition);
            assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b", "2=c");
            assertThat(nodes.endOffset(id)).isEqualTo(3);
        }
    }

    @Test
    void aRetriedBatchKeepsItsFirstOffsetAcrossARestart() throws Exception {
        PartitionId id = nodes.createPartition("orders");
        long producerId = nodes.client(1)
                .broker()
                .initProducer(InitProducerRequest.getDefaultInstance())
                .getProducerId();
        ByteBuffer batch = TestClient.batch(producerId, 0, "a", "b");
        ProduceResponse first = nodes.produce(id, batch.duplicate());
        ProduceResponse again = nodes.produce(id, batch.duplicate());

        nodes.restartAll();
        ProduceResponse afterRestart = nodes.produce(id, batch.duplicate());

        assertThat(first.getDuplicate()).isFalse();
        assertThat(List.of(again, afterRestart)).allSatisfy(retry -> {
            assertThat(retry.getDuplicate()).isTrue();
            assertThat(retry.getBaseOffset()).isEqualTo(first.getBaseOffset());
        });
        assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b");
    }

    @Test
    void leadersAreRebalancedWhenANodeReturns() throws Exception {
        nodes.create("orders", 6);
        eventually()
                .untilAsserted(() ->
                        assertThat(partitionsLed()).containsOnly(Map.entry(1, 2L), Map.entry(2, 2L), Map.entry(3, 2L)));

        nodes.stop(2);
        eventually()
                .untilAsserted(() -> assertThat(partitionsLed().values().stream()
                                .mapToLong(led -> led)
                                .sum())
                        .isEqualTo(6));
        nodes.start();

        eventually()
                .untilAsserted(() ->
                        assertThat(partitionsLed()).containsOnly(Map.entry(1, 2L), Map.entry(2, 2L), Map.entry(3, 2L)));
        assertThat(nodes.runningIds().stream().flatMap(nodeId -> nodes.status(nodeId).getElectionsList().stream()))
                .extracting(Election::getCause)
                .contains(Election.Cause.TRANSFER);
    }

    @Test
    void writesContinueWhileOneNodeIsStopped() throws Exception {
        PartitionId id = nodes.createPartition("orders");
        nodes.append(id, "a");

        nodes.stop(1);
        nodes.append(id, "b");

        assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b");
    }

    @Test
    void aRollingRestartUnderLoadLosesNothingAndWritesContinue() throws Exception {
        PartitionId id = nodes.createPartition("orders");
        try (SteadyWriter writer = new SteadyWriter(nodes, id)) {
            for (int nodeId = 1; nodeId <= 3; nodeId++) {
                writer.awaitMore(50);
                nodes.stop(nodeId);
                writer.awaitMore(20);
                nodes.startNode(nodeId);
            }
            writer.awaitMore(50);

            List<String> written = writer.stop();
            assertThat(nodes.readAll(id)).containsExactlyElementsOf(written);
        }
    }

    @Test
    void theMetadataSurvivesARestartAfterItsRaftLogWasPurged() throws Exception {
        nodes.create("orders", 1);
        for (int bytes = 2_000; bytes < 2_100; bytes++) {
            nodes.setConfig("orders", "max.message.bytes", String.valueOf(bytes));
        }
        for (int nodeId = 1; nodeId <= 3; nodeId++) {
            NodeFiles files = nodes.files(nodeId);
            eventually().until(() -> files.firstEntry(TestCluster.METADATA_GROUP) > 0);
        }

        nodes.restartAll();

        for (int nodeId = 1; nodeId <= 3; nodeId++) {
            var metadata = nodes.client(nodeId)
                    .cluster()
                    .getMetadata(
                            GetMetadataRequest.newBuilder().addTopics("orders").build());
            assertThat(metadata.getTopics(0).getConfigsMap()).containsEntry("max.message.bytes", "2099");
        }
    }

    private Map<Integer, Long> partitionsLed() {
        return nodes.runningIds().stream()
                .collect(Collectors.toMap(
                        nodeId -> nodeId,
                        nodeId -> nodes.status(nodeId).getReplicasList().stream()
                                .filter(ReplicaStatus::getLeader)
                                .count()));
    }
}
