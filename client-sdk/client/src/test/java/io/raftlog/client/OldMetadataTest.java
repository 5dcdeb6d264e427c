package io.raftlog.client;

import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.admin.Topic;
import io.raftlog.client.admin.TopicChange;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.internal.routing.ClusterMetadata;
import io.raftlog.client.internal.routing.ClusterRouter;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.tier.Slow;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the client's metadata cache against nodes that serve stale metadata. */
@Slow("waits for retries and timeouts")
@Timeout(60)
class OldMetadataTest {
    private final FakeCluster cluster = new FakeCluster(3);

    OldMetadataTest() {
        cluster.createTopic("orders", 3);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void staleMetadataDoesNotReplaceNewerMetadata() {
        cluster.freezeMetadata(3);
        cluster.addPartition("orders");
        try (ClusterRouter router = cluster.router(1, 2)) {
            ClusterMetadata metadata = router.metadata();
            assertThat(metadata.topic("orders").join().partitionCount()).isEqualTo(4);

            for (int i = 0; i < 6; i++) {
                // This call only makes the client try a different node first in the next request.
                router.initProducer().join();
                assertThat(metadata.all().join().topic("orders").orElseThrow().partitionCount())
                        .isEqualTo(4);
            }

            assertThat(metadata.view().topic("orders").orElseThrow().partitionCount())
                    .isEqualTo(4);
        }
    }

    @Test
    void thePeriodicRefreshGetsPastNodesWithStaleMetadata() {
        try (ClusterRouter router = cluster.router(1, 2, 3)) {
            ClusterMetadata metadata = router.metadata();
            assertThat(metadata.topic("orders").join().partitionCount()).isEqualTo(3);
            cluster.freezeMetadata(1);
            cluster.freezeMetadata(2);

            cluster.addPartition("orders");

            cluster.clock()
                    .runAccelerated(() -> await().until(() ->
                            metadata.view().topic("orders").orElseThrow().partitionCount() == 4));
        }
    }

    @Test
    void aClientWithoutTopicsOutlivesAllTheNodesThatItKnewAtFirst() {
        try (ClusterRouter router = cluster.router(1, 2, 3)) {
            cluster.addNode();
            cluster.clock()
                    .runAccelerated(() ->
                            await().until(() -> router.metadata().view().nodes().containsKey(4)));

            List.of(1, 2, 3).forEach(node -> cluster.node(node).kill());

            assertThat(router.metadata().all().join().nodes()).containsKey(4);
        }
    }

    @Test
    void ifNoNodeHasNewerMetadataTheOldOneIsUsed() {
        cluster.freezeMetadata(3);
        cluster.addPartition("orders");
        try (ClusterRouter router = cluster.router(1, 2)) {
            cluster.node(1).kill();
            cluster.node(2).kill();

            assertThat(router.metadata()
                            .all()
                            .join()
                            .topic("orders")
                            .orElseThrow()
                            .partitionCount())
                    .isEqualTo(3);
        }
    }

    @Test
    void aLateResponseDoesNotUndoTheClientsOwnChange() {
        CompletableFuture<Void> held = new CompletableFuture<>();
        CompletableFuture<Void> altered = new CompletableFuture<>();
        try (FakeCluster alone = new FakeCluster(1);
                RaftlogClient client = RaftlogClient.connect(alone.config())) {
            alone.createTopic("growing", 1);
            alone.onResponse(response -> {
                if (response instanceof GetMetadataResponse && held.complete(null)) {
                    altered.join();
                }
                return response;
            });
            CompletableFuture<List<Topic>> fromBefore = client.admin().listTopics();
            held.join();

            client.admin()
                    .alterTopic(TopicChange.of("growing").withPartitions(4))
                    .join();
            altered.complete(null);
            fromBefore.join();

            try (Producer<String, String> producer =
                    client.producer(Serdes.string(), Serdes.string()).build()) {
                RecordMetadata sent = producer.send(
                                ProducerRecord.of("growing", "k", "v").withPartition(3))
                        .join();
                assertThat(sent.partition()).isEqualTo(3);
            }
        }
    }
}
