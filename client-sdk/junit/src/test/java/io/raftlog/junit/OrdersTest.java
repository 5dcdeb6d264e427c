package io.raftlog.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.ConsumerRecord;
import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** The example test of docs/how-to/sdk.md. The text between the two markers must match that page exactly. */
// page begins
@RaftlogCluster(nodes = 3) // real processes, started once and shared between test classes
class OrdersTest {
    @Test
    void ordersOutliveTheLeaderThatTookThem(RaftlogClient client, ClusterControl cluster) throws Exception {
        var text = Serdes.string();
        client.admin().createTopic(NewTopic.of("orders").withPartitions(1)).get();
        try (var producer = client.producer(text, text).build()) {
            producer.send("orders", "ann", "2 teas").get();
            int killed = cluster.killLeader("orders", 0); // kill -9; restarted before the next test
            producer.send("orders", "ann", "1 scone").get(); // the client finds the new leader

            assertThat(cluster.leaderOf("orders", 0)).isNotEqualTo(killed);
        }
        try (var consumer = client.consumer(text, text).build()) {
            consumer.assignTopic("orders");
            assertThat(consumer.poll(Duration.ofSeconds(10)).stream().map(ConsumerRecord::value))
                    .containsExactly("2 teas", "1 scone");
        }
    }
}
// page ends
