package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.raftlog.broker.cluster.liveness.HeartbeatSender;
import io.raftlog.broker.runtime.PeerPorts;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftMember;
import io.raftlog.tier.Slow;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that holds partition replicas and votes in their groups, but is not ready because it cannot register. */
@Slow("stops and starts nodes, and waits for elections")
class UnreadyNodeTest {
    private static final int WRITES = 50;

    @TempDir
    private Path folder;

    @Test
    void itDoesNotBecomeALeaderUntilItIsReady() throws Exception {
        try (TestCluster nodes = new TestCluster(folder, 3).start();
                var observers = new PeerPorts(folder)) {
            // Pose as node 2 while it is down, because node 3 sends its heartbeats only to nodes of the cluster.
            PeerPort port = observers.start(2);
            port.addNode(new RaftMember(3, new NodeAddress("127.0.0.1", nodes.raftPort(3))));
            ByteString orders = nodes.createStable("orders", 3, Map.of());
            PartitionId preferring = TestClient.partition(orders, partitionPreferring(nodes, 3));
            eventually().until(() -> nodes.leaderOf(preferring) == 3);
            nodes.append(preferring, "a");
            nodes.stop(2);
            nodes.stop(3);
            nodes.files(3).loseVotes(TestCluster.METADATA_GROUP);

            // Node 3 has lost its metadata votes, and cannot rejoin the metadata group while that group has no quorum.
            Node unready = nodes.launch(3);

            nodes.append(preferring, "b");
            // Keep writing for longer than the leader balancer's delay. All writes must succeed on the ready node.
            for (int write = 0; write < WRITES; write++) {
                nodes.append(preferring, "c");
            }
            try (var heartbeats = port.open(3, HeartbeatSender.METHOD, TestCluster.TIMEOUT)) {
                assertThat(heartbeats.receive().getDeclinesLeadership()).isTrue();
                assertThat(unready.ready()).isNotDone();
                assertThat(httpStatus(unready, "/health/live")).isEqualTo(200);
                assertThat(httpStatus(unready, "/health/ready")).isEqualTo(503);

                nodes.start();
                eventually().until(() -> !heartbeats.receive().getDeclinesLeadership());
            }
            // The health check also waits until the node's replicas have caught up, which the heartbeat does not.
            eventually().until(() -> httpStatus(unready, "/health/ready") == 200);
            eventually().until(() -> nodes.leaderOf(preferring) == 3);
        }
    }

    private static int httpStatus(Node node, String path) throws Exception {
        URI address = URI.create("http://" + node.httpAddress().orElseThrow() + path);
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    private static int partitionPreferring(TestCluster nodes, int nodeId) {
        return nodes.metadata().getTopics(0).getPartitionsList().stream()
                .filter(partition -> partition.getReplicas(0) == nodeId)
                .findFirst()
                .orElseThrow()
                .getPartition();
    }

    @Test
    void itSendsATransactionalProducerToAnotherCoordinator() throws Exception {
        try (var nodes = new TestCluster(folder, 3).withKafka();
                var client = new RawKafkaClient(nodes.launch(1).kafkaAddress().orElseThrow())) {
            var request = new InitProducerIdRequestData().setTransactionTimeoutMs(1_000);

            assertThat(client.call(ApiKeys.INIT_PRODUCER_ID, (short) 4, request.setTransactionalId("billing"))
                            .errorCounts())
                    .containsOnlyKeys(Errors.COORDINATOR_NOT_AVAILABLE);
            assertThat(client.call(ApiKeys.INIT_PRODUCER_ID, (short) 4, request.setTransactionalId(null))
                            .errorCounts())
                    .containsOnlyKeys(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        }
    }
}
