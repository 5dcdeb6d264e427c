package io.raftlog.broker.listener.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.access.Authorizer;
import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.Api;
import io.raftlog.broker.api.MemoryNode;
import io.raftlog.broker.api.TopicCreation;
import io.raftlog.broker.cluster.liveness.Liveness;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.v1.Command;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the creation of topics while the metadata group or the elections are slow. */
class TopicCreationTest {
    private static final Caller CALLER = Caller.anonymous(InetAddress.getLoopbackAddress(), "a");
    private static final int TIMEOUT_MS = 60_000;
    private static final int NO_WAIT = 0;

    private final MemoryNode node = new MemoryNode();

    @AutoClose
    private final Liveness liveness = MemoryBackend.livenessWithoutPeers();

    private TopicCreation creation;
    private TopicRequests requests;

    @BeforeEach
    void start() throws NodeStartException {
        KafkaBackend backend = MemoryBackend.of(node, liveness);
        creation = backend.creation();
        requests = new TopicRequests(backend);
    }

    @Test
    void aTopicWithoutAllItsLeadersTimesOutAndExists() {
        CompletableFuture<Errors> created = create(CALLER, "orders", 3, TIMEOUT_MS);
        node.host(topic("orders").partitionId(0));

        assertThat(await(created)).isEqualTo(Errors.REQUEST_TIMED_OUT);
        assertThat(topic("orders").partitions()).hasSize(2);
    }

    @Test
    void aTopicWithLeadersSucceedsEvenIfTheyAreNotThePreferredOnes() {
        CompletableFuture<Errors> created = create(CALLER, "orders", 3, TIMEOUT_MS);
        node.host(topic("orders").partitionId(0));
        node.host(topic("orders").partitionId(1));

        assertThat(await(created)).isEqualTo(Errors.NONE);
    }

    @Test
    void creationsOfOneNameShareTheProposalInFlight() {
        var slow = node.holdProposals();
        List<CompletableFuture<Errors>> results = Stream.generate(() -> create(CALLER, "orders", 3, NO_WAIT))
                .limit(3)
                .toList();
        creation.createMissing(CALLER, List.of("orders"));
        creation.createMissing(CALLER, List.of("orders"));

        slow.complete(null);

        assertThat(results)
                .map(this::await)
                .containsExactly(Errors.NONE, Errors.TOPIC_ALREADY_EXISTS, Errors.TOPIC_ALREADY_EXISTS);
        assertThat(node.proposed).filteredOn(Command::hasCreateTopic).hasSize(1);
    }

    @Test
    void aRequestCreatesALimitedNumberOfTopicsAndItsRepetitionTheRest() {
        List<String> names =
                IntStream.range(0, 150).mapToObj(number -> "auto" + number).toList();

        creation.createMissing(CALLER, names);
        assertThat(node.metadata.image().topics()).hasSize(100);

        creation.createMissing(CALLER, names);
        assertThat(node.metadata.image().topics()).hasSize(150);
    }

    @Test
    void creationsThatWaitedForAProposalShareItsTimeout() {
        var slow = node.holdProposals();
        var results = List.of(create(CALLER, "orders", 3, NO_WAIT), create(CALLER, "orders", 3, NO_WAIT));

        slow.completeExceptionally(new TimeoutException());

        assertThat(results).map(this::await).containsOnly(Errors.REQUEST_TIMED_OUT);
        assertThat(node.proposed).hasSize(1);
    }

    @Test
    void aCreationThatWaitedForARefusedOneIsProposed() {
        var slow = node.holdProposals();
        var results = List.of(create(CALLER, "orders", 5, NO_WAIT), create(CALLER, "orders", 3, NO_WAIT));

        slow.complete(null);

        assertThat(results).map(this::await).containsExactly(Errors.INVALID_REPLICATION_FACTOR, Errors.NONE);
    }

    private CompletableFuture<Errors> create(Caller caller, String name, int replicas, int timeoutMs) {
        var request = new CreateTopicsRequestData().setTimeoutMs(timeoutMs);
        request.topics()
                .add(new CreatableTopic().setName(name).setNumPartitions(2).setReplicationFactor((short) replicas));
        var header = new RequestHeader(ApiKeys.CREATE_TOPICS, ApiKeys.CREATE_TOPICS.latestVersion(), "client", 1);
        var api = new Api(Authorizer.ALLOW_ALL, node.gate, NodeMeter.NONE);
        return requests.create(new RequestAccess(api, KafkaConnection.contextOf(header, caller)), request)
                .thenApply(
                        response -> Errors.forCode(response.topics().find(name).errorCode()));
    }

    private Errors await(CompletableFuture<Errors> result) {
        for (int i = 0; i < TIMEOUT_MS && !result.isDone(); i++) {
            node.runTimers();
        }
        assertThat(result).isCompleted();
        return result.join();
    }

    private RegisteredTopic topic(String name) {
        return node.metadata.image().topic(name).orElseThrow();
    }
}
