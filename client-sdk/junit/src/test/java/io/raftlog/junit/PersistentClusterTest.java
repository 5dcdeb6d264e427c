package io.raftlog.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.Consumer;
import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.tier.Slow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests {@code reset = false} with an application that outlives its tests, as a cached Spring context does. */
@Slow("starts a cluster that runs until the JVM exits")
class PersistentClusterTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final List<RaftlogClient> APPLICATION = new ArrayList<>();
    private static final List<Consumer<String, String>> LISTENER = new ArrayList<>();

    @BeforeAll
    static void startTheApplication() {
        assertPasses(First.class);
    }

    @AfterAll
    static void stopTheApplication() {
        APPLICATION.forEach(RaftlogClient::close);
    }

    @Test
    void theApplicationKeepsItsClusterInALaterLaunchOfJUnit() {
        assertPasses(Second.class);
    }

    @Test
    void anotherNumberOfNodesIsRefused() {
        assertThat(Plan.failures(Plan.run(Map.of(), Larger.class)))
                .contains("an earlier test started it with nodes = 1, not 3");
    }

    private static void assertPasses(Class<?> tests) {
        var summary = Plan.run(Map.of(), tests);

        assertThat(Plan.failures(summary)).isEmpty();
        assertThat(summary.getTestsSucceededCount()).isEqualTo(1);
    }

    private static void assertListenerReceives(RaftlogClient client, String value) throws Exception {
        try (var producer = client.producer(Serdes.string(), Serdes.string()).build()) {
            producer.send("orders", "ann", value).get();
        }
        assertThat(LISTENER.get(0).poll(TIMEOUT).stream().map(ConsumerRecord::value))
                .containsExactly(value);
    }

    @RaftlogCluster(nodes = 1, reset = false)
    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    static class First {
        First() {
            APPLICATION.add(RaftlogClient.connect(System.getProperty(RaftlogCluster.BOOTSTRAP_SERVERS)));
        }

        @BeforeAll
        void subscribe(Admin admin) throws Exception {
            admin.createTopic(NewTopic.of("orders").withPartitions(1)).get();
            LISTENER.add(APPLICATION
                    .get(0)
                    .consumer(Serdes.string(), Serdes.string())
                    .group("kitchen")
                    .topics("orders")
                    .build());
        }

        @Test
        void leavesAGroupMember(RaftlogClient client) throws Exception {
            assertListenerReceives(client, "2 teas");
        }
    }

    @RaftlogCluster(nodes = 1, reset = false)
    static class Second {
        @BeforeAll
        static void hasTheAddresses(ClusterControl cluster) {
            assertThat(System.getProperty(RaftlogCluster.KAFKA_SERVERS)).isEqualTo(cluster.kafkaServers());
        }

        @Test
        void findsTheGroupMember(RaftlogClient client) throws Exception {
            assertListenerReceives(client, "1 scone");
        }
    }

    @RaftlogCluster(nodes = 3, reset = false)
    static class Larger {
        @Test
        void neverRuns() {}
    }
}
