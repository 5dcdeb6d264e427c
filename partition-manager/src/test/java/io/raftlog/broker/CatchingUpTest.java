package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.tier.LongRunning;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataResponse;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the nodes report while one of them downloads the records that it has missed. */
@LongRunning("waits for three slow downloads")
@Timeout(180)
class CatchingUpTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @ParameterizedTest(name = "slowed down by {0}")
    @ValueSource(strings = {"seed.max.bytes.per.second", "leader", "follower"})
    void readinessTheIsrAndTheMetricsAgreeUntilTheReplicaIsInSync(String limit, @TempDir Path folder) throws Exception {
        boolean isQuota = !limit.startsWith("seed");
        try (var nodes = new TestCluster(folder, 3)
                .withKafka()
                .with(TestCluster.SHORT_RAFT_LOGS)
                .with(isQuota ? Map.of() : Map.of(limit, "1048576"))
                .start()) {
            PartitionId orders = nodes.createPartition("orders");
            if (isQuota) {
                set(
                        nodes,
                        1,
                        ConfigResource.Type.TOPIC,
                        "orders",
                        limit + ".replication.throttled.replicas",
                        "0:1,0:2,0:3");
                for (int id : nodes.runningIds()) {
                    set(
                            nodes,
                            id,
                            ConfigResource.Type.BROKER,
                            "" + id,
                            limit + ".replication.throttled.rate",
                            "1048576");
                }
            }
            nodes.stop(3);
            for (int i = 0; i < 40; i++) {
                nodes.append(orders, "x".repeat(500_000));
            }
            int leader = nodes.leaderOf(orders);
            eventually().until(() -> {
                nodes.append(orders, "x");
                return nodes.files(leader).firstEntry(NodeFiles.groupOf(orders)) > 40;
            });

            nodes.startNode(3);

            assertThat(get(nodes, 3, "/health/ready").statusCode()).isEqualTo(503);
            eventually()
                    .untilAsserted(
                            () -> assertThat(get(nodes, 3, "/health/ready").body())
                                    .containsPattern("catching up in orders/0: [0-9.]+ MB left, about [0-9]+ s"));
            assertThat(get(nodes, 3, "/metrics").body()).containsPattern("raftlog_catch_up_bytes\\{.*} [1-9]");
            assertThat(get(nodes, leader, "/metrics").body())
                    .containsPattern("raftlog_partitions_replica_missing\\{.*} 1");
            for (int nodeId : nodes.runningIds()) {
                assertThat(isr(nodes, nodeId)).containsExactlyInAnyOrder(1, 2);
            }

            if (isQuota) {
                set(nodes, 1, ConfigResource.Type.TOPIC, "orders", limit + ".replication.throttled.replicas", "");
            }
            eventually().until(() -> get(nodes, 3, "/health/ready").statusCode() == 200);
            assertThat(nodes.replica(3, orders).orElseThrow().getLogEndOffset()).isEqualTo(nodes.endOffset(orders));
            eventually().untilAsserted(() -> assertThat(isr(nodes, 2)).containsExactlyInAnyOrder(1, 2, 3));
        }
    }

    private static void set(
            TestCluster nodes, int nodeId, ConfigResource.Type type, String name, String key, String value)
            throws Exception {
        var resource = new AlterConfigsResource().setResourceType(type.id()).setResourceName(name);
        resource.configs().add(new AlterableConfig().setName(key).setValue(value));
        var request = new IncrementalAlterConfigsRequestData();
        request.resources().add(resource);
        try (var client = new RawKafkaClient(nodes.node(nodeId).kafkaAddress().orElseThrow())) {
            assertThat(client.call(ApiKeys.INCREMENTAL_ALTER_CONFIGS, (short) 1, request)
                            .errorCounts())
                    .containsOnlyKeys(Errors.NONE);
        }
    }

    private static List<Integer> isr(TestCluster nodes, int nodeId) throws Exception {
        try (var client = new RawKafkaClient(nodes.node(nodeId).kafkaAddress().orElseThrow())) {
            var response = (MetadataResponse)
                    client.call(ApiKeys.METADATA, (short) 12, new MetadataRequestData().setTopics(null));
            return response.data().topics().find("orders").partitions().get(0).isrNodes();
        }
    }

    private static HttpResponse<String> get(TestCluster nodes, int nodeId, String path) throws Exception {
        URI address = URI.create("http://" + nodes.node(nodeId).httpAddress().orElseThrow() + path);
        return HTTP.send(HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.ofString());
    }
}
