package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.api.MemoryPartition;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.metadata.RegisteredTopic;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PreferredLeadersTest {
    private final MemoryNode node = new MemoryNode();
    private final RegisteredTopic topic = node.topic("t", 1);
    private final MemoryPartition partition = node.host(topic.partitionId(0));

    @Test
    void anotherLeaderDoesNotEndTheWait() throws NodeStartException {
        int preferred = topic.partitions().get(0).preferredLeader();
        try (Liveness liveness = MemoryBackend.livenessOfNobody()) {
            var leaders = new PreferredLeaders(MemoryBackend.of(node, liveness));

            for (int leader : new int[] {0, preferred + 1, preferred}) {
                partition.leaderId = leader;
                assertThat(leaders.await(topic.id(), 0, Duration.ofMinutes(1)).isDone())
                        .isEqualTo(leader == preferred);
            }
        }
    }

    @Test
    void theTimeoutEndsTheWait() throws NodeStartException {
        partition.leaderId = 0;
        try (Liveness liveness = MemoryBackend.livenessOfNobody()) {
            CompletableFuture<Void> led =
                    new PreferredLeaders(MemoryBackend.of(node, liveness)).await(topic.id(), 0, Duration.ofMillis(1));

            node.timePasses();

            assertThat(led).isCompleted();
        }
    }
}
