package io.raftlog.broker.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.MemoryNode;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.RegisteredTopic;
import org.junit.jupiter.api.Test;

class NodeMetricsTest {
    @Test
    void theCountersOfDeletedTopicsDoNotAccumulateWithoutScrapes() {
        var node = new MemoryNode();
        try (var metrics = new NodeMetrics("cluster", 1, node.images)) {
            for (int i = 0; i < 10; i++) {
                RegisteredTopic topic = node.topic("topic-" + i, 1);
                metrics.fetched(topic.partitionId(0), 1);
                node.propose(Commands.deleteTopic(topic.id())).join();
            }

            assertThat(metrics.registry().find("raftlog.fetch.bytes").counters())
                    .hasSize(1);
        }
    }
}
