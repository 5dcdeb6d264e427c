package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.api.LeaderHandler;
import io.raftlog.broker.api.LeaderHandler.Election.Outcome;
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

/** Tests how requests of Kafka clients wait for partition leaders. */
class LeaderWaitTest {
    private static final Duration TIMEOUT = Duration.ofMillis(100);
    private static final int OTHER = 2;
    private static final int NO_LEADER = 0;

    private final MemoryNode node = new MemoryNode();
    private final RegisteredTopic topic = node.topic("t", 1);
    private final MemoryPartition partition = node.host(topic.partitionId(0));

    /** A client requests metadata as soon as its connection breaks, before this node suspects the leader. */
    @Test
    void aLeaderThatHasJustDiedIsNotReturned() throws NodeStartException {
        partition.leaderId = OTHER;
        try (Liveness liveness = MemoryBackend.livenessOf(OTHER, new MemoryBackend.NoLinks() {
            @Override
            public CompletableFuture<PreVoteResponse> requestPreVotes(
                    int peer, PreVoteRequest request, Duration timeout) {
                return CompletableFuture.failedFuture(new ConnectException("Connection refused"));
            }
        })) {
            LeaderHandler leaders = MemoryBackend.of(node, liveness).leaders();

            CompletableFuture<?> led = leaders.awaitLiveLeaders(List.of(topic), TIMEOUT);
            node.runTimers();
            boolean tooEarly = led.isDone();
            partition.leaderId = MemoryNode.NODE;
            node.runTimers();

            assertThat(tooEarly).isFalse();
            assertThat(led).isCompleted();
        }
    }

    /** If every request for a leaderless partition waited, each would delay the other responses on its connection. */
    @Test
    void afterATimeoutLaterRequestsDoNotWaitUntilThereWasALeader() throws NodeStartException {
        partition.leaderId = NO_LEADER;
        try (Liveness liveness = MemoryBackend.livenessOf(OTHER)) {
            LeaderHandler leaders = MemoryBackend.of(node, liveness).leaders();
            CompletableFuture<Void> first = leaders.awaitLiveLeaders(List.of(topic), TIMEOUT);
            boolean waits = !first.isDone();
            for (int i = 0; !first.isDone() && i < 100; i++) {
                node.runTimers();
            }

            boolean waitsAgain =
                    !leaders.awaitLiveLeaders(List.of(topic), TIMEOUT).isDone();
            partition.leaderId = MemoryNode.NODE;
            node.runTimers();
            partition.leaderId = NO_LEADER;
            CompletableFuture<Void> afterTheNextLeader = leaders.awaitLiveLeaders(List.of(topic), TIMEOUT);

            assertThat(waits).isTrue();
            assertThat(first).isCompleted();
            assertThat(waitsAgain).isFalse();
            assertThat(afterTheNextLeader).isNotDone();
        }
    }

    @Test
    void anotherLeaderDoesNotEndTheWait() throws NodeStartException {
        int preferred = topic.partitions().get(0).preferredLeader();
        try (Liveness liveness = MemoryBackend.livenessWithoutPeers()) {
            var leaders = MemoryBackend.of(node, liveness).leaders();

            for (int leader : new int[] {0, preferred + 1, preferred}) {
                partition.leaderId = leader;
                assertThat(leaders.awaitPreferredLeaders(topic.id(), 0, Duration.ofMinutes(1))
                                .isDone())
                        .isEqualTo(leader == preferred);
            }
        }
    }

    @Test
    void anElectionTimesOutOnlyWhereThePreferredReplicaDoesNotLead() throws NodeStartException {
        MemoryPartition stuck = node.host(node.topic("stuck", 1).partitionId(0));
        stuck.leaderId = NO_LEADER;
        partition.leaderId = NO_LEADER;
        try (Liveness liveness = MemoryBackend.livenessWithoutPeers()) {
            var elections = MemoryBackend.of(node, liveness)
                    .leaders()
                    .elect(List.of(partition.id(), stuck.id()), /* unclean= */ false, TIMEOUT);
            partition.leaderId = topic.partitions().get(0).preferredLeader();
            node.runTimers();
            node.runTimers();

            assertThat(elections).isCompleted();
            assertThat(elections.join())
                    .hasEntrySatisfying(
                            partition.id(), it -> assertThat(it.outcome()).isEqualTo(Outcome.ELECTED))
                    .hasEntrySatisfying(
                            stuck.id(), it -> assertThat(it.outcome()).isEqualTo(Outcome.TIMED_OUT));
        }
    }

    @Test
    void theTimeoutEndsTheWait() throws NodeStartException {
        partition.leaderId = 0;
        try (Liveness liveness = MemoryBackend.livenessWithoutPeers()) {
            CompletableFuture<?> led = MemoryBackend.of(node, liveness)
                    .leaders()
                    .awaitPreferredLeaders(topic.id(), 0, Duration.ofMillis(1));

            node.runTimers();

            assertThat(led).isCompleted();
        }
    }
}
