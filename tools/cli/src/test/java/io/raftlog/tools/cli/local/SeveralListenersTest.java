package io.raftlog.tools.cli.local;

import static io.raftlog.broker.TestCluster.eventually;
import static io.raftlog.tools.cli.local.SecuredClientPortsTest.producer;
import static io.raftlog.tools.cli.local.SecuredClientPortsTest.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.ClientConfig;
import io.raftlog.client.Producer;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.ChangeMode;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.model.Acl;
import io.raftlog.model.NodeAddress;
import io.raftlog.tier.Slow;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The default listeners require TLS and the inside ones have none. So a client that followed an address of the other
 * listener would fail.
 */
@Slow("starts three nodes")
class SeveralListenersTest {
    private static final String TOPIC = "orders";

    @Test
    void clientsStayOnTheirListenerInAFailover(@TempDir Path folder) throws Exception {
        try (var nodes = new SecuredNodes(folder)) {
            nodes.start(
                    3,
                    id -> Map.of(
                            "listen",
                            nodes.address("default", id) + ",inside://" + nodes.address("inside", id),
                            "kafka.listen",
                            nodes.address("kafka", id) + ",inside://" + nodes.address("kafka-inside", id),
                            "listener.inside.security",
                            "off"));
            Map<String, Object> kafka =
                    Map.of("bootstrap.servers", nodes.address("kafka-inside", 1).toString());
            try (RaftlogClient outside = RaftlogClient.connect(nodes.admin());
                    RaftlogClient inside = RaftlogClient.connect(ClientConfig.of(addresses(nodes, "inside")));
                    Producer<String, String> outer = producer(outside);
                    Producer<String, String> inner = producer(inside)) {
                int leader = createTopicForAll(outside);
                eventually().untilAsserted(() -> {
                    assertThat(known(outside)).isEqualTo(addresses(nodes, "default"));
                    assertThat(known(inside)).isEqualTo(addresses(nodes, "inside"));
                });
                try (Admin admin = Admin.create(kafka);
                        var kafkaProducer =
                                new KafkaProducer<>(kafka, new StringSerializer(), new StringSerializer())) {
                    eventually()
                            .untilAsserted(() -> assertThat(
                                            admin.describeCluster().nodes().get())
                                    .map(node -> new NodeAddress(node.host(), node.port()))
                                    .containsExactlyInAnyOrderElementsOf(addresses(nodes, "kafka-inside")));
                    outer.send(TOPIC, null, "1").join();
                    inner.send(TOPIC, null, "2").join();
                    kafkaProducer.send(new ProducerRecord<>(TOPIC, "3")).get();

                    nodes.stop(leader);

                    outer.send(TOPIC, null, "4").join();
                    inner.send(TOPIC, null, "5").join();
                    kafkaProducer.send(new ProducerRecord<>(TOPIC, "6")).get();
                }
                assertThat(read(inside, TOPIC, 6)).containsExactly("1", "2", "3", "4", "5", "6");
                assertThat(known(inside)).isSubsetOf(addresses(nodes, "inside"));
            }
        }
    }

    /** Creates the topic, allows anonymous callers to use it, and returns its preferred leader. */
    private static int createTopicForAll(RaftlogClient admin) {
        Acl all = Acl.allow("ANONYMOUS", Acl.Operation.ALL, Acl.ResourceType.TOPIC, TOPIC, Acl.PatternType.LITERAL);
        admin.admin().security().addAcls(List.of(all), ChangeMode.APPLY).join();
        admin.admin()
                .createTopic(NewTopic.of(TOPIC).withPartitions(1).withReplicationFactor(3))
                .join();
        return eventually()
                .until(() -> admin.admin().listTopics().join(), topics -> !topics.isEmpty())
                .get(0)
                .partitions()
                .get(0)
                .replicas()
                .get(0);
    }

    private static List<NodeAddress> known(RaftlogClient client) {
        return client.admin().describeCluster().join().nodes().stream()
                .map(ClusterDescription.Node::address)
                .toList();
    }

    private static List<NodeAddress> addresses(SecuredNodes nodes, String listener) {
        return IntStream.rangeClosed(1, 3)
                .mapToObj(id -> nodes.address(listener, id))
                .toList();
    }
}
