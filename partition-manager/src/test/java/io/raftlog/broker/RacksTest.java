package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.TIMEOUT;
import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow("three nodes")
class RacksTest {
    private static final int PARTITIONS = 3;

    @TempDir
    private Path folder;

    @Test
    void kafkaClientsSeeTheRacksLeadersFollowThemAndAChangeMustBeConfirmed() throws Exception {
        try (TestCluster nodes = new TestCluster(folder, 3).withKafka().withRacks("a", "b", "")) {
            nodes.start().awaitStable();
            ByteString topic = nodes.create("orders", PARTITIONS, 3, Map.of("leader.racks", "b,a"));
            awaitLeader(nodes, topic, 2);
            assertKafkaSeesTheRacks(nodes);

            nodes.stop(2);
            awaitLeader(nodes, topic, 1);

            assertThat(nodes.launch(2, Map.of("node.rack", "c")).ready())
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withMessageContaining("node 2 registered in rack b, but now has rack c");
            nodes.stop(2);
            assertThat(nodes.launch(2, Map.of("node.rack", "c", "node.rack.previous", "b"))
                            .ready())
                    .succeedsWithin(TIMEOUT);
            assertThat(nodes.metadata(2).getNodesList())
                    .extracting(node -> node.getRack())
                    .containsExactly("a", "c", "");
        }
    }

    private static void awaitLeader(TestCluster nodes, ByteString topic, int leader) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            var id = TestClient.partition(topic, partition);
            eventually().until(() -> nodes.leaderOf(id) == leader);
        }
    }

    private static void assertKafkaSeesTheRacks(TestCluster nodes) throws Exception {
        String address = nodes.node(1).kafkaAddress().orElseThrow().toString();
        var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
            var configs = admin.describeConfigs(List.of(broker, topic)).all().get();

            assertThat(admin.describeCluster().nodes().get())
                    .extracting(node -> node.id() + "=" + node.rack())
                    .containsExactlyInAnyOrder("1=a", "2=b", "3=null");
            assertThat(admin.describeTopics(List.of("orders"))
                            .allTopicNames()
                            .get()
                            .values())
                    .flatExtracting(described -> described.partitions().get(0).replicas())
                    .extracting(node -> node.id() + "=" + node.rack())
                    .containsExactlyInAnyOrder("1=a", "2=b", "3=null");
            assertThat(configs)
                    .extractingByKey(broker)
                    .extracting(config -> config.get("broker.rack").value())
                    .isEqualTo("a");
            assertThat(configs)
                    .extractingByKey(topic)
                    .extracting(config -> config.get("leader.racks").value())
                    .isEqualTo("b,a");
        }
    }
}
