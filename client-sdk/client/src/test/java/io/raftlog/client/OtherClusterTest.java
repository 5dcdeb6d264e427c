package io.raftlog.client;

import static io.raftlog.client.Orders.failure;
import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tier.Slow;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a client whose node addresses are taken over by another cluster that has a topic of the same name. */
@Slow("waits for retries")
@Timeout(60)
class OtherClusterTest {
    private static final Duration DELIVERY_TIMEOUT = Duration.ofMinutes(2);

    private final Orders orders = new Orders();
    private final FakeCluster cluster = orders.cluster();

    @AfterEach
    void close() {
        orders.close();
    }

    @Test
    void aProducerWritesNothingToTheOtherClusterAndResumesWithItsOwn() {
        try (Producer<String, String> producer =
                orders.producer().deliveryTimeout(DELIVERY_TIMEOUT).build()) {
            producer.send("orders", "k", "mine").join();
            addressesGoTo("other");

            // The batch whose stream ends has an unknown outcome. The next batch needs a new producer id, which the
            // other cluster refuses to allocate.
            var inFlight = producer.send("orders", "k", "foreign");
            await().until(() -> cluster.foreignStreams().get() >= 4);
            cluster.clock().advance(DELIVERY_TIMEOUT);
            assertThat(failure(inFlight).definite()).isFalse();
            var unsent = producer.send("orders", "k", "foreign");
            cluster.clock().advance(DELIVERY_TIMEOUT);
            RaftlogException refused = failure(unsent);

            assertThat(refused.definite()).isTrue();
            assertThat(refused).hasMessageContaining("RL-2010").hasMessageContaining("it belongs to other");
            addressesGoTo("fake");
            assertThat(producer.send("orders", "k", "mine too").join().offset()).isEqualTo(1);
        }
    }

    @Test
    void aConsumerReadsNothingFromTheOtherCluster() {
        try (Consumer<String, String> consumer = orders.consumer().build()) {
            consumer.assignTopic("orders");
            orders.append(0, 0, 1, 1);
            assertThat(Orders.read(consumer, 1)).hasSize(1);
            addressesGoTo("other");
            long fetches = cluster.fetches();
            orders.append(0, 1, 2, 1);

            assertThat(consumer.poll(Duration.ofMillis(500))).isEmpty();

            assertThat(cluster.fetches()).isEqualTo(fetches);
        }
    }

    @Test
    void anAdminChangesNothingInTheOtherCluster() {
        try (RaftlogClient client = cluster.connect()) {
            addressesGoTo("other");

            RaftlogException refused =
                    cluster.clock().accelerated(() -> failure(client.admin().deleteTopic("orders")));

            assertThat(refused.code()).isEqualTo(ErrorCode.WRONG_CLUSTER);
            assertThat(refused.definite()).isTrue();
            assertThat(cluster.partitionCount("orders")).isEqualTo(3);
        }
    }

    @Test
    void aClientWithAClusterIdConnectsToNoOther() {
        assertThat(catchThrowableOfType(
                                RefusedException.class,
                                () -> RaftlogClient.connect(cluster.config().withClusterId("mine")))
                        .code())
                .isEqualTo(ErrorCode.WRONG_CLUSTER);
    }

    @Test
    void aBootstrapServerOfAnotherClusterIsSkipped() {
        try (FakeCluster other = new FakeCluster(1)) {
            other.becomes("other");
            List<NodeAddress> known = Stream.of(other, cluster)
                    .flatMap(each -> each.config().bootstrapServers().stream())
                    .toList();

            try (RaftlogClient client =
                    RaftlogClient.connect(ClientConfig.of(known).withClusterId("fake"))) {
                assertThat(client.clusterId()).isEqualTo("fake");
                assertThat(client.admin().listTopics().join()).hasSize(1);
            }
        }
    }

    private void addressesGoTo(String clusterId) {
        for (int node = 1; node <= 3; node++) {
            cluster.node(node).kill();
        }
        cluster.becomes(clusterId);
        for (int node = 1; node <= 3; node++) {
            cluster.node(node).start();
        }
    }
}
