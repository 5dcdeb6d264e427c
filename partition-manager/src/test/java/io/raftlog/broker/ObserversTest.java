package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.protocol.v1.ChangeNodeRequest.Change;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.RecoverRequest;
import io.raftlog.protocol.v1.RecoverResponse;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(480)
class ObserversTest {
    @TempDir
    Path folder;

    @Slow("four nodes, of which two change their roles")
    @Test
    void anObserverServesTransactionsAndGroupsAndTakesThePlaceOfAVoter() throws Exception {
        var partition = new TopicPartition("orders", 0);
        try (var nodes = new TestCluster(folder, 3).withKafka().start()) {
            nodes.startNode(4);
            nodes.create("orders", 1, 1, Map.of());
            nodes.move("orders", 0, List.of(4));
            nodes.awaitStable();
            awaitVoters(nodes, 1, 2, 3);

            var kafka = new KafkaAccess(nodes);
            try (var producer = kafka.producer(4, Map.of("transactional.id", "tx"));
                    var consumer = kafka.consumer(
                            4,
                            Map.of(
                                    "isolation.level",
                                    "read_committed",
                                    "group.id",
                                    "g",
                                    "enable.auto.commit",
                                    false))) {
                producer.initTransactions();
                producer.beginTransaction();
                KafkaAccess.get(producer.send(new ProducerRecord<>("orders", "aborted")));
                producer.abortTransaction();
                producer.beginTransaction();
                KafkaAccess.get(producer.send(new ProducerRecord<>("orders", "committed")));
                producer.commitTransaction();
                consumer.assign(List.of(partition));
                consumer.seek(partition, 0);
                assertThat(KafkaAccess.read(consumer, 1))
                        .extracting(ConsumerRecord::value)
                        .containsExactly("committed");
                consumer.commitSync(Map.of(partition, new OffsetAndMetadata(3)));
            }

            nodes.changeNode(1, Change.DRAIN);
            awaitVoters(nodes, 2, 3, 4);

            // The quorum needs the new voter, and the former one restarts without a replica.
            nodes.stop(2);
            nodes.stop(1);
            nodes.startNode(1);
            try (var admin = kafka.admin(1)) {
                assertThat(KafkaAccess.get(admin.listConsumerGroupOffsets("g").partitionsToOffsetAndMetadata()))
                        .containsEntry(partition, new OffsetAndMetadata(3));
            }
        }
    }

    @LongRunning("seven nodes")
    @Test
    void aClusterGrowsReplacesItsVotersAndShrinksUnderLoad() throws Exception {
        try (var nodes = new TestCluster(folder, 3).withRacks("a", "b", "c").start()) {
            PartitionId id = nodes.createPartition("orders");
            try (var writer = new SteadyWriter(nodes, id)) {
                nodes.start(5);
                awaitVoters(nodes, 1, 2, 3, 4, 5);
                nodes.start(7);
                awaitVoters(nodes, 1, 2, 3, 4, 5);

                // Node 3 is replaced from its own rack while it is down, and returns with its old replica.
                nodes.stop(3);
                nodes.changeNode(3, Change.DRAIN);
                awaitVoters(nodes, 1, 2, 4, 5, 6);
                nodes.startNode(3);
                awaitVoters(nodes, 1, 2, 4, 5, 6);
                writer.awaitMore(10);

                // It votes again as the only node of its rack.
                nodes.changeNode(3, Change.UNDRAIN);
                remove(nodes, 6);
                awaitVoters(nodes, 1, 2, 3, 4, 5);

                remove(nodes, 7);
                remove(nodes, 1);
                remove(nodes, 2);
                awaitVoters(nodes, 3, 4, 5);
                writer.awaitMore(10);
                assertThat(writer.stop()).hasSize(Math.toIntExact(nodes.endOffset(id)));
            }
        }
    }

    @LongRunning("the only founder leaves, and all nodes restart")
    @Test
    void anObserverFindsTheVotersWithoutTheFoundingNodes() throws Exception {
        try (var nodes = new TestCluster(folder, 1).start()) {
            nodes.start(5);
            awaitVoters(nodes, 1, 2, 3, 4, 5);
            nodes.start(7);
            nodes.stop(7);
            remove(nodes, 1);
            awaitVoters(nodes, 2, 3, 4, 5, 6);

            nodes.close();
            for (int nodeId = 2; nodeId <= 7; nodeId++) {
                nodes.launch(nodeId);
            }

            nodes.awaitStable();
            awaitVoters(nodes, 2, 3, 4, 5, 6);
        }
    }

    @LongRunning("a variant of the recovery that CI runs")
    @Test
    void anObserverSurvivesARecoveryOfTheMetadata() throws Exception {
        try (var nodes = new TestCluster(folder, 3).start()) {
            nodes.startNode(4);
            PartitionId id = TestClient.partition(nodes.create("orders", 1, 1, Map.of()), 0);
            nodes.move("orders", 0, List.of(4));
            nodes.awaitStable();
            nodes.append(id, "a");
            nodes.stop(2);
            nodes.stop(3);

            var cluster = nodes.client(4).cluster();
            RecoverResponse plan = eventually()
                    .until(() -> cluster.recover(RecoverRequest.getDefaultInstance()), it -> !it.hasError());
            assertThat(plan.getLostNodesList()).containsExactly(2, 3);
            assertThat(cluster.recover(RecoverRequest.newBuilder()
                            .setPlanId(plan.getPlanId())
                            .setApply(true)
                            .build()))
                    .isEqualTo(plan);
            nodes.restartAfterRecovery(1, 4);

            nodes.awaitStable();
            awaitVoters(nodes, 1, 4);
            nodes.append(id, "b");
            assertThat(nodes.readAll(id)).containsExactly("0=a", "1=b");
        }
    }

    @LongRunning("four nodes, and four that are refused")
    @Test
    void aNodeWithTheIdOfAVoterOrAnObserverIsRefusedAndDisturbsNobody() throws Exception {
        try (var nodes = new TestCluster(folder, 3).start()) {
            nodes.startNode(4);
            PartitionId id = nodes.createPartition("orders");
            try (var writer = new SteadyWriter(nodes, id)) {
                // One of the voters leads the metadata group, and accepts no request from a node with its own id.
                for (int nodeId : List.of(4, 3, 2, 1)) {
                    // The file was copied from the other node, and only its addresses were changed.
                    Map<String, String> settings = nodes.settings(nodeId);
                    String taken = ":" + nodes.raftPort(nodeId);
                    settings.replaceAll((key, value) -> value.replace(taken, ":" + nodes.port("twin", nodeId)));
                    settings.put("data.dir", folder.resolve("twin-" + nodeId).toString());
                    try (Node twin = TestCluster.launchOutsider(settings)) {
                        assertThatThrownBy(() -> twin.ready().get(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                                .hasMessageContaining("node id " + nodeId + " is in use");
                    }
                    writer.awaitMore(10);
                }
                nodes.awaitStable();
                awaitVoters(nodes, 1, 2, 3);
                assertThat(writer.stop()).hasSize(Math.toIntExact(nodes.endOffset(id)));
            }
        }
    }

    private static void remove(TestCluster nodes, int nodeId) {
        nodes.awaitStable();
        nodes.changeNode(nodeId, Change.REMOVE_WITH_REPLICAS);
        assertThatThrownBy(() -> nodes.node(nodeId).stopped().get(TestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .hasMessageContaining("was removed");
        nodes.stop(nodeId);
    }

    /** Waits until all running nodes name these voters, and exactly the voters have a Raft log of the metadata. */
    private static void awaitVoters(TestCluster nodes, int... voters) {
        List<Integer> expected = IntStream.of(voters).boxed().toList();
        eventually().untilAsserted(() -> {
            for (int nodeId : nodes.runningIds()) {
                assertThat(nodes.metadata(nodeId).getNodesList())
                        .filteredOn(NodeInfo::getVoter)
                        .extracting(NodeInfo::getNodeId)
                        .as("the voters according to node %d", nodeId)
                        .isEqualTo(expected);
                Path root = nodes.files(nodeId).root();
                assertThat(Files.exists(root.resolve("raft/" + TestCluster.METADATA_GROUP)))
                        .as("node %d has a replica", nodeId)
                        .isEqualTo(expected.contains(nodeId))
                        .isNotEqualTo(Files.exists(root.resolve("observer")));
            }
        });
    }
}
