package io.raftlog.broker;

import static io.raftlog.broker.TestCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.model.NodeAddress;
import io.raftlog.tier.Slow;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.MetadataResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A node without contact to the others cannot tell whether they are down, so it must not hold on to Kafka's clients. */
@Slow("starts three nodes")
@Timeout(120)
class IsolatedNodeTest {
    @Test
    void itNamesAllBrokersAndClosesTheConnectionAfterALookupThatFoundNothing(@TempDir Path folder) throws Exception {
        try (var nodes = new TestCluster(folder, 3).withKafka().start()) {
            nodes.createPartition("orders");
            NodeAddress address = nodes.node(1).kafkaAddress().orElseThrow();
            eventually().untilAsserted(() -> {
                try (var client = new RawKafkaClient(address)) {
                    assertThat(metadata(client).brokers()).hasSize(3);
                }
            });
            nodes.stop(2);
            nodes.stop(3);

            eventually().untilAsserted(() -> {
                try (var client = new RawKafkaClient(address)) {
                    assertThat(metadata(client).brokers()).hasSize(3);
                    assertThatThrownBy(() -> metadata(client)).isInstanceOf(IOException.class);
                }
            });
            eventually().untilAsserted(() -> {
                try (var client = new RawKafkaClient(address)) {
                    client.call(
                            ApiKeys.FIND_COORDINATOR, (short) 3, new FindCoordinatorRequestData().setKey("billing"));
                    assertThatThrownBy(() -> metadata(client)).isInstanceOf(IOException.class);
                }
            });
        }
    }

    private static MetadataResponse metadata(RawKafkaClient client) throws IOException {
        return (MetadataResponse) client.call(ApiKeys.METADATA, (short) 12, new MetadataRequestData().setTopics(null));
    }
}
