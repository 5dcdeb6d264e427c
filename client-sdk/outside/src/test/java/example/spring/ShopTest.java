package example.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.Serdes;
import io.raftlog.client.admin.NewTopic;
import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

@RaftlogCluster(nodes = 3)
class ShopTest {
    @Test
    void aGroupReadsWhatOutlivedALeader(RaftlogClient client, ClusterControl cluster) throws Exception {
        var text = Serdes.string();
        client.admin().createTopic(NewTopic.of("orders").withPartitions(1)).get();
        try (var producer = client.producer(text, text).build()) {
            producer.send("orders", "ann", "2 teas").get();
            cluster.killLeader("orders", 0);
            producer.send("orders", "ann", "1 scone").get();
        }
        List<String> read = new ArrayList<>();
        try (var consumer =
                client.consumer(text, text).group("kitchen").topics("orders").build()) {
            for (int polls = 0; read.size() < 2 && polls < 60; polls++) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> read.add(record.value()));
            }
        }
        assertThat(read).containsExactly("2 teas", "1 scone");
    }

    /** The classes and resources of the nodes must not leak onto the application's class path. */
    @Test
    void nothingOfTheNodesIsOnItsClassPath() {
        assertThat(getClass().getResource("/io/raftlog/broker/Node.class")).isNull();
        assertThat(getClass().getResource("/logback.xml")).isNull();
    }
}
