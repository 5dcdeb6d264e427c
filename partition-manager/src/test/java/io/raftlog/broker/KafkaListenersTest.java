package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.raftlog.model.NodeAddress;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.DescribeClusterResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.ProduceResponse;
import org.assertj.core.groups.Tuple;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow("starts two or three nodes")
class KafkaListenersTest {
    @Test
    void clientsLearnOnlyTheAddressesOfTheirListener(@TempDir Path folder) throws Exception {
        try (TestCluster nodes = new TestCluster(folder, 2).withKafka()) {
            for (int node : List.of(1, 2)) {
                nodes.launch(
                        node,
                        Map.of(
                                "kafka.listen",
                                "127.0.0.1:" + nodes.port("kafka", node) + ",host://127.0.0.1:"
                                        + nodes.port("host", node)));
            }
            nodes.start();
            int leader = nodes.leaderOf(TestClient.partition(nodes.create(RawKafkaClient.TOPIC, 1, 1, Map.of()), 0));
            nodes.awaitStable();

            for (String listener : List.of("kafka", "host")) {
                try (var client = new RawKafkaClient(new NodeAddress("127.0.0.1", nodes.port(listener, 3 - leader)))) {
                    Integer[] ports = {nodes.port(listener, 1), nodes.port(listener, 2)};
                    var metadata =
                            (MetadataResponse) client.call(ApiKeys.METADATA, (short) 12, RawKafkaClient.metadata());
                    var cluster = (DescribeClusterResponse)
                            client.call(ApiKeys.DESCRIBE_CLUSTER, (short) 0, new DescribeClusterRequestData());
                    Uuid topic =
                            metadata.data().topics().find(RawKafkaClient.TOPIC).topicId();

                    assertThat(metadata.brokers()).map(broker -> broker.port()).containsExactlyInAnyOrder(ports);
                    assertThat(cluster.nodes().values())
                            .map(broker -> broker.port())
                            .containsExactlyInAnyOrder(ports);
                    eventually().untilAsserted(() -> {
                        assertThat(coordinator(client)).isIn(List.of(ports));
                        assertThat(produceHints(client)).containsExactly(ports[leader - 1]);
                        assertThat(fetchHints(client, topic)).containsExactly(ports[leader - 1]);
                    });
                }
            }
        }
    }

    @Test
    void aNodeThatIsDownIsDescribedAsFencedOnRequest(@TempDir Path folder) throws Exception {
        try (TestCluster nodes = new TestCluster(folder, 3).withKafka().start()) {
            nodes.awaitStable();
            Tuple first = tuple(1, nodes.port("kafka", 1), false);
            Tuple second = tuple(2, nodes.port("kafka", 2), false);
            int port = nodes.port("kafka", 3);
            eventually()
                    .untilAsserted(() ->
                            assertThat(brokers(nodes, true)).containsExactly(first, second, tuple(3, port, false)));

            nodes.stop(3);

            eventually()
                    .untilAsserted(() ->
                            assertThat(brokers(nodes, true)).containsExactly(first, second, tuple(3, port, true)));
            eventually().untilAsserted(() -> assertThat(brokers(nodes, false)).containsExactly(first, second));

            // Only heartbeats tell the address of a listener.
            nodes.stop(1);
            nodes.launch(1, Map.of());

            eventually()
                    .ignoreExceptions()
                    .untilAsserted(
                            () -> assertThat(brokers(nodes, true)).containsExactly(first, second, tuple(3, -1, true)));
        }
    }

    private static List<Tuple> brokers(TestCluster nodes, boolean withFenced) throws IOException {
        try (var client = new RawKafkaClient(new NodeAddress("127.0.0.1", nodes.port("kafka", 1)))) {
            var request = new DescribeClusterRequestData().setIncludeFencedBrokers(withFenced);
            return ((DescribeClusterResponse) client.call(ApiKeys.DESCRIBE_CLUSTER, (short) 2, request))
                    .data().brokers().stream()
                            .map(broker -> tuple(broker.brokerId(), broker.port(), broker.isFenced()))
                            .toList();
        }
    }

    private static int coordinator(RawKafkaClient client) throws IOException {
        var response =
                client.call(ApiKeys.FIND_COORDINATOR, (short) 3, RawKafkaClient.request(ApiKeys.FIND_COORDINATOR));
        return ((FindCoordinatorResponse) response).node().port();
    }

    private static List<Integer> produceHints(RawKafkaClient client) throws IOException {
        var request = new ProduceRequestData().setAcks((short) 1);
        request.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName(RawKafkaClient.TOPIC)
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                .setRecords(
                                        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]))))));
        var response = (ProduceResponse) client.call(ApiKeys.PRODUCE, (short) 12, request);
        return response.data().nodeEndpoints().stream().map(node -> node.port()).toList();
    }

    private static List<Integer> fetchHints(RawKafkaClient client, Uuid topic) throws IOException {
        var request = (FetchRequestData) RawKafkaClient.request(ApiKeys.FETCH);
        request.topics().get(0).setTopicId(topic);
        var response = (FetchResponse) client.call(ApiKeys.FETCH, (short) 16, request);
        return response.data().nodeEndpoints().stream().map(node -> node.port()).toList();
    }
}
