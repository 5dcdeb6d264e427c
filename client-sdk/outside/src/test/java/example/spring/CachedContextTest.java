package example.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.junit.RaftlogCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;

/**
 * Shares the cached context of {@link KitchenTest}, although this class has its annotations in reverse order and uses
 * the per-class lifecycle.
 */
@SpringBootTest(properties = "spring.kafka.bootstrap-servers=${raftlog.kafka.servers}")
@RaftlogCluster(reset = false)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CachedContextTest {
    @Test
    void theListenerReceives(@Autowired KafkaTemplate<String, String> kafka, @Autowired Kitchen kitchen)
            throws Exception {
        kafka.send("orders", "1 coffee").get();

        assertThat(kitchen.nextOrder()).isEqualTo("1 coffee");
    }
}
