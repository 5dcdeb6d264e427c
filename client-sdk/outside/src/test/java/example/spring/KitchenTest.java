package example.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.junit.ClusterControl;
import io.raftlog.junit.RaftlogCluster;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;

// page begins
@RaftlogCluster(reset = false) // keeps topics and groups, and sets raftlog.kafka.servers before Spring starts
@SpringBootTest(properties = "spring.kafka.bootstrap-servers=${raftlog.kafka.servers}")
class KitchenTest {
    @Autowired
    KafkaTemplate<String, String> kafka;

    @Autowired
    Kitchen kitchen; // has a @KafkaListener

    @Test
    void theListenerOutlivesALeader(ClusterControl cluster) throws Exception {
        kafka.send("orders", "2 teas").get();
        cluster.killLeader("orders", 0);
        kafka.send("orders", "1 scone").get();

        assertThat(kitchen.nextOrder()).isEqualTo("2 teas");
        assertThat(kitchen.nextOrder()).isEqualTo("1 scone");
    }
}
// page ends
