package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.api.MemoryPartition;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.cluster.liveness.PreVoteRequest;
import io.raftlog.broker.cluster.liveness.PreVoteResponse;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.metadata.RegisteredTopic;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LeaderSearchTest {
    private static final Duration PATIENCE = Duration.ofMillis(100);
    private static final int OTHER = 2;
    private static final int NOBODY = 0;

    private final MemoryNode node = new MemoryNode();
    private final RegisteredTopic topic = node.topic("t", 1);
    private final MemoryPartition partition = node.host(topic.partitionId(0));

    /** A client asks at once when its connection to the leader ends, and this node may not suspect anything yet. */
    @Test
    void aLeaderWhoseProcessHasJustEndedIsNoLeader() throws NodeStartException {
        partition.leaderId = OTHER;
        try (Liveness liveness = MemoryBackend.livenessOf(OTHER, new MemoryBackend.NoLinks() {
            @Override
            public CompletableFuture<PreVoteResponse> requestPreVotes(
                    int asked, PreVoteRequest request, Duration within) {
                return CompletableFuture.failedFuture(new ConnectException("Connection refused"));
            }
        })) {
            LeaderSearch search = new LeaderSearch(MemoryBackend.of(node, liveness));

            CompletableFuture<Void> led = search.led(List.of(topic), PATIENCE);
            node.timePasses();
            boolean tooEarly = led.isDone();
            partition.leaderId = MemoryNode.NODE;
            node.timePasses();

            assertThat(tooEarly).isFalse();
            assertThat(led).isCompleted();
        }
    }

    /** Other answers on the same connections would wait, too, each time that a client asks for the missing leader. */
    @Test
    void nobodyWaitsForAPartitionThatStaysWithoutLeader() throws NodeStartException {
        partition.leaderId = NOBODY;
        try (Liveness liveness = MemoryBackend.livenessOf(OTHER)) {
            LeaderSearch search = new LeaderSearch(MemoryBackend.of(node, liveness));
            CompletableFuture<Void> first = search.led(List.of(topic), PATIENCE);
            boolean waits = !first.isDone();
            for (int i = 0; !first.isDone() && i < 100; i++) {
                node.timePasses();
            }

            boolean waitsAgain = !search.led(List.of(topic), PATIENCE).isDone();
            partition.leaderId = MemoryNode.NODE;
            node.timePasses();
            partition.leaderId = NOBODY;
            CompletableFuture<Void> afterTheNextLeader = search.led(List.of(topic), PATIENCE);

            assertThat(waits).isTrue();
            assertThat(first).isCompleted();
            assertThat(waitsAgain).isFalse();
            assertThat(afterTheNextLeader).isNotDone();
        }
    }
}
