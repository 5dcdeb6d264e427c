package io.raftlog.client;

import static io.raftlog.client.Orders.failure;
import static io.raftlog.client.Orders.joinAll;
import static io.raftlog.client.Orders.numbers;
import static io.raftlog.client.Orders.send;
import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.fake.FakePartition;
import io.raftlog.client.fake.MockClock;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.ProduceResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A producer under faults: lost responses, leaders that change or hang, expired producer state, a recreated topic. */
@Timeout(60)
class ProducerFaultsTest {

    private static final Duration DELIVERY_TIMEOUT = Duration.ofMinutes(2);

    private final Orders orders = new Orders();
    private final FakeCluster cluster = orders.cluster();

    @AfterEach
    void close() {
        orders.close();
    }

    @Test
    void aRetryAfterALostResponseIsDeduplicated() {
        AtomicInteger requests = new AtomicInteger();
        cluster.onProduce((node, partition, batch) -> {
            ProduceResponse response = partition.append(batch);
            return requests.incrementAndGet() == 1
                    ? CompletableFuture.failedFuture(new IllegalStateException("response lost"))
                    : CompletableFuture.completedFuture(response);
        });
        try (Producer<String, String> producer = orders.producer().build()) {
            RecordMetadata metadata = producer.send("orders", "k", "v").join();

            assertThat(metadata.duplicate()).isTrue();
            assertThat(metadata.offset()).isZero();
        }
    }

    @Test
    void brokenStreamsLoseAndDuplicateNothing() {
        AtomicInteger requests = new AtomicInteger();
        cluster.onProduce((node, partition, batch) -> {
            int request = requests.incrementAndGet();
            if (request % 7 == 3) {
                node.breakStreams();
            }
            return FakeCluster.append(node, partition, batch);
        });
        List<CompletableFuture<RecordMetadata>> sent;
        try (Producer<String, String> producer =
                orders.producer().batchBytes(300).linger(Duration.ZERO).build()) {
            sent = send(producer, 0, 2_000);
        }

        joinAll(sent);
        assertThat(orders.values(0)).isEqualTo(numbers(0, 2_000));
    }

    @Test
    void writingContinuesAtTheNewLeader() {
        FakePartition partition = orders.partition(0);
        List<CompletableFuture<RecordMetadata>> sent = new ArrayList<>();
        try (Producer<String, String> producer =
                orders.producer().batchBytes(300).linger(Duration.ZERO).build()) {
            sent.addAll(send(producer, 0, 200));
            cluster.node(1).kill();
            sent.addAll(send(producer, 200, 200));
            partition.elect(3);
            sent.addAll(send(producer, 400, 200));
        }

        joinAll(sent);
        assertThat(orders.values(0)).isEqualTo(numbers(0, 600));
    }

    @Test
    void aBatchForAnUnreachableLeaderFailsAsNotSent() {
        cluster.node(1).kill();
        ClientConfig withoutTheLeader = ClientConfig.of(
                List.of(cluster.node(2).address(), cluster.node(3).address()));
        try (RaftlogClient client = cluster.connect(withoutTheLeader);
                Producer<String, String> producer = client.producer(Serdes.string(), Serdes.string())
                        .deliveryTimeout(DELIVERY_TIMEOUT)
                        .build()) {
            RaftlogException failure = failure(sendAndExpireInBackoff(producer));

            assertThat(failure.code()).as(failure.toString()).isEqualTo(ErrorCode.NOT_SENT);
            assertThat(failure.definite()).isTrue();
        }
    }

    @Test
    void aLeaderIsFoundWithoutHints() {
        cluster.giveHints(false);
        orders.partition(0).elect(2);
        try (Producer<String, String> producer = orders.producer().build()) {
            joinAll(send(producer, 0, 10));
            orders.partition(0).elect(3);
            joinAll(send(producer, 10, 10));
        }

        assertThat(orders.values(0)).isEqualTo(numbers(0, 20));
    }

    @Test
    void aProducerSwitchesFromAHangingLeaderToTheNewOne() {
        FakePartition partition = orders.partition(0);
        try (Producer<String, String> producer = orders.producer().build()) {
            joinAll(send(producer, 0, 10));
            cluster.node(1).pause();
            List<CompletableFuture<RecordMetadata>> sent = send(producer, 10, 10);
            partition.elect(2);

            joinAll(sent);
            cluster.node(1).resume();
        }
        assertThat(orders.values(0)).isEqualTo(numbers(0, 20));
    }

    @Test
    void aProducerGetsANewIdentityAfterItsStateExpires() {
        try (Producer<String, String> producer = orders.producer().build()) {
            joinAll(send(producer, 0, 10));
            orders.partition(0).forgetProducers();
            joinAll(send(producer, 10, 10));
        }

        assertThat(orders.values(0)).isEqualTo(numbers(0, 20));
    }

    @Test
    void aBatchThatEveryNodeRefusedFailsAsNotSent() {
        orders.partition(0).elect(0);
        try (Producer<String, String> producer = orders.producer()
                .linger(Duration.ZERO)
                .deliveryTimeout(DELIVERY_TIMEOUT)
                .build()) {
            CompletableFuture<RecordMetadata> sent = sendAndExpireInBackoff(producer);

            assertThat(failure(sent)).isInstanceOf(RefusedException.class);
            assertThat(failure(sent).code()).isEqualTo(ErrorCode.NOT_SENT);
            assertThat(failure(sent).getMessage()).contains("orders/0");
            orders.partition(0).elect(2);
            joinAll(send(producer, 1, 1));
        }
        assertThat(orders.values(0)).containsExactly("1");
    }

    @Test
    void aBatchWithoutAResponseHasAnUnknownOutcomeAndBlocksNoLaterOne() {
        AtomicInteger requests = new AtomicInteger();
        cluster.onProduce((node, partition, batch) -> requests.incrementAndGet() == 1
                ? new CompletableFuture<>()
                : FakeCluster.append(node, partition, batch));
        try (Producer<String, String> producer =
                orders.producer().deliveryTimeout(DELIVERY_TIMEOUT).build()) {
            CompletableFuture<RecordMetadata> sent = send(producer, 0, 1).get(0);
            await().until(() -> requests.get() == 1);
            cluster.clock().advance(DELIVERY_TIMEOUT);

            assertThat(failure(sent)).isInstanceOf(OutcomeUnknownException.class);
            assertThat(failure(sent).definite()).isFalse();
            joinAll(send(producer, 1, 1));
        }
        assertThat(orders.values(0)).containsExactly("1");
    }

    @Test
    void aRecreatedTopicAcceptsNewRecordsAndFailsThoseOfTheOldOne() {
        try (Producer<String, String> producer = orders.producer().build()) {
            joinAll(send(producer, 0, 5));
            cluster.deleteTopic("orders");
            cluster.createTopic("orders", 3);

            RaftlogException stale = failure(send(producer, 5, 1).get(0));

            assertThat(stale.code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC);
            assertThat(stale.getMessage()).contains("created again");
            joinAll(send(producer, 6, 1));
        }
        assertThat(orders.values(0)).containsExactly("6");
    }

    /**
     * Lets a batch expire while the producer backs off. The clock is frozen until then, because a batch that expired in
     * flight would have an unknown outcome.
     */
    private CompletableFuture<RecordMetadata> sendAndExpireInBackoff(Producer<String, String> producer) {
        MockClock clock = cluster.clock();
        clock.freeze();
        try {
            CompletableFuture<RecordMetadata> sent = send(producer, 0, 1).get(0);
            // The first backoff is about 10 ms. The producer's only other timer fires every 25 ms, so a timer that is
            // due within 20 ms is the backoff.
            await().until(() -> clock.hasTimerWithin("raftlog-producer", Duration.ofMillis(20)));
            clock.advance(DELIVERY_TIMEOUT);
            return sent;
        } finally {
            clock.resume();
        }
    }
}
