package io.raftlog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.raftlog.broker.cluster.placement.HostedMetadataGroup;
import io.raftlog.protocol.v1.Heartbeat;
import io.raftlog.protocol.v1.PartitionId;
import io.raftlog.protocol.v1.PeerGrpc;
import io.raftlog.protocol.v1.WatchRequest;
import io.raftlog.tier.Slow;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that has its partitions and votes in their groups, but cannot register, so that it is not ready. */
@Slow("stops and starts nodes, and waits for elections")
class UnreadyNodeTest {
    private static final int WRITES = 20;

    @TempDir
    private Path folder;

    @Test
    void itDoesNotLeadWhatItWouldHaveToRefuse() throws Exception {
        try (ConnectedCluster nodes = new ConnectedCluster(folder, 3)) {
            ByteString orders = nodes.create("orders", 3);
            PartitionId preferring = TestClient.partition(orders, partitionPreferring(nodes, 3));
            await().atMost(ConnectedCluster.DEADLINE).until(() -> nodes.leaderOf(preferring) == 3);
            nodes.produce(preferring, TestClient.batch(-1, -1, "a"));
            nodes.stop(2);
            nodes.stop(3);
            new NodeFiles(folder.resolve("node-3")).loseVotes(HostedMetadataGroup.groupIdOf("test"));

            // The metadata group has no majority, so the node cannot be added again.
            Node unready = nodes.begin(3);

            nodes.produce(preferring, TestClient.batch(-1, -1, "b"));
            // Enough writes to last longer than a balancer waits before a transfer. The ready nodes must accept them.
            for (int write = 0; write < WRITES; write++) {
                nodes.produce(preferring, TestClient.batch(-1, -1, "c"));
            }
            assertThat(heartbeatOf(unready).getTakesNoRecords()).isTrue();
            assertThat(unready.ready()).isNotDone();
            assertThat(asked(unready, "/health/live")).isEqualTo(200);
            assertThat(asked(unready, "/health/ready")).isEqualTo(503);

            nodes.start();
            assertThat(heartbeatOf(unready).getTakesNoRecords()).isFalse();
            assertThat(asked(unready, "/health/ready")).isEqualTo(200);
            await().atMost(ConnectedCluster.DEADLINE).until(() -> nodes.leaderOf(preferring) == 3);
        }
    }

    private static int asked(Node node, String path) throws Exception {
        URI address = URI.create("http://" + node.httpAddress().orElseThrow() + path);
        return HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.discarding())
                .statusCode();
    }

    private static Heartbeat heartbeatOf(Node node) {
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        node.address().host(), node.address().port())
                .usePlaintext()
                .build();
        try {
            return PeerGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(ConnectedCluster.DEADLINE.toSeconds(), TimeUnit.SECONDS)
                    .watch(WatchRequest.newBuilder()
                            .setClusterId("test")
                            .setNodeId(1)
                            .setWatchedId(node.nodeId())
                            .build())
                    .next();
        } finally {
            channel.shutdownNow();
        }
    }

    private static int partitionPreferring(ConnectedCluster nodes, int nodeId) {
        return nodes.metadata().getTopics(0).getPartitionsList().stream()
                .filter(partition -> partition.getReplicas(0) == nodeId)
                .findFirst()
                .orElseThrow()
                .getPartition();
    }
}
