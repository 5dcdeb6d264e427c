package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.AddressFindings.Cause;
import io.raftlog.broker.AddressFindings.Fault;
import io.raftlog.broker.NodePort.Kind;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.Notice;
import io.raftlog.tier.Slow;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 is configured correctly. Node 2 advertises the Kafka address of node 1, and node 3 has no Kafka listener. */
@Slow("starts three nodes, and waits for probes and for the loss of a majority")
class NodeHealthTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static TestCluster nodes;

    @TempDir
    private static Path folder;

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestCluster(folder, 3).withKafka();
        nodes.launch(1);
        startMisconfiguredNodes();
    }

    private static void startMisconfiguredNodes() throws Exception {
        nodes.launch(2, Map.of("kafka.advertised", kafkaOfNode1().toString()));
        nodes.launch(3, Map.of("kafka.listen", ""));
        nodes.start();
    }

    @AfterAll
    static void stop() {
        nodes.close();
    }

    @Test
    void misconfiguredNodesNameTheSetting() {
        eventually().untilAsserted(() -> {
            assertThat(problems(1)).isEmpty();
            assertThat(problems(2)).singleElement().asString().contains("kafka.advertised", "this is node 1");
            assertThat(problems(3)).singleElement().asString().contains("node 3 has no Kafka port (kafka.listen)");
        });
    }

    @Test
    void aProbeSucceedsOnlyIfTheRightNodeRespondsInTheRightProtocol() {
        Map<Kind, NodeAddress> ports = Map.of(Kind.CLIENT, nodes.node(1).address(), Kind.KAFKA, kafkaOfNode1());

        ports.forEach((kind, address) -> {
            NodeAddress otherProtocol = kind == Kind.KAFKA ? nodes.node(1).address() : kafkaOfNode1();
            assertThat(probe("test", 1, kind, address)).isEmpty();
            assertThat(probe("test", 2, kind, address)).contains(Cause.WRONG_NODE);
            assertThat(probe("other", 1, kind, address)).contains(Cause.WRONG_NODE);
            assertThat(probe("test", 1, kind, otherProtocol)).contains(Cause.NO_RESPONSE);
            assertThat(probe("test", 1, kind, new NodeAddress("127.0.0.1", 1))).contains(Cause.UNREACHABLE);
        });
        assertThat(probe("test", 1, Kind.CLIENT, new NodeAddress("nosuchhost.invalid", 9401)))
                .contains(Cause.UNREACHABLE);
    }

    @Test
    void aNodeWithoutAMajorityIsNotReadyButStillResponds() throws Exception {
        eventually().until(() -> nodes.status(1).getPeersCount() == 2);
        nodes.stop(2);
        nodes.stop(3);

        eventually().until(() -> get("/health/ready").statusCode() == 503);
        assertThat(get("/health/ready").body()).contains("no contact with a majority", "node 2", "node 3");
        assertThat(get("/metrics").body()).containsPattern("raftlog_node_ready\\{.*} 0");
        assertThat(get("/health/live").statusCode()).isEqualTo(200);
        assertThat(nodes.status(1).getReady()).isFalse();
        assertThat(nodes.status(1).getNoticesList())
                .extracting(Notice::getCode)
                .containsExactly(ErrorCode.NO_MAJORITY.id());
        assertThat(nodes.metadata(1).hasError()).isFalse();

        startMisconfiguredNodes();
        eventually().until(() -> get("/health/ready").statusCode() == 200);
    }

    private static Optional<Cause> probe(String clusterId, int nodeId, Kind kind, NodeAddress address) {
        return AddressCheck.probe(new NodePort(nodeId, kind, "", address), clusterId)
                .map(Fault::cause);
    }

    private static NodeAddress kafkaOfNode1() {
        return nodes.node(1).kafkaAddress().orElseThrow();
    }

    private static List<String> problems(int nodeId) {
        return nodes.status(nodeId).getNoticesList().stream()
                .filter(notice -> !notice.getWarning())
                .map(Notice::getMessage)
                .toList();
    }

    private static HttpResponse<String> get(String path) throws Exception {
        URI address = URI.create("http://" + nodes.node(1).httpAddress().orElseThrow() + path);
        return HTTP.send(HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.ofString());
    }
}
