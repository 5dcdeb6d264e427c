package io.raftlog.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.fake.Nonsense;
import io.raftlog.model.TopicPartition;
import io.raftlog.tier.Slow;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the client against well-formed responses with invalid content. Calls must fail only with documented exceptions,
 * and within their timeouts.
 */
@Slow("many calls, some of which wait for their timeout")
@Timeout(120)
class HostileNodesTest {

    private static final int CALLS = 20;
    private static final int PARTITIONS = 2;
    private static final TopicPartition FIRST = new TopicPartition("orders", 0);

    private interface Call {
        Object make() throws Exception;
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3, 13})
    void invalidResponsesCauseOnlyDeclaredErrorsAndTheClientRecovers(long seed) throws Exception {
        Random random = new Random(seed);
        try (FakeCluster cluster = new FakeCluster(2)) {
            cluster.createTopic("orders", PARTITIONS);
            try (RaftlogClient client = cluster.connect()) {
                Nonsense nonsense = new Nonsense(seed);
                for (int call = 0; call < CALLS; call++) {
                    cluster.onResponse(response -> random.nextInt(3) == 0 ? response : nonsense.of(response));
                    int chosen = random.nextInt(6);
                    String what = "call " + call + " of kind " + chosen + " with seed " + seed;
                    cluster.clock().runAccelerated(() -> declared(what, () -> callOf(client, chosen)));
                }

                cluster.onResponse(response -> response);
                // Refresh the metadata, because wrong but plausible metadata may still be cached.
                client.admin().listTopics().get(30, TimeUnit.SECONDS);
                assertThat(send(client).get(30, TimeUnit.SECONDS).partition()).isZero();
                assertThat(client.admin()
                                .describeTopic("orders")
                                .get(30, TimeUnit.SECONDS)
                                .partitions())
                        .hasSize(PARTITIONS);
                try (Consumer<String, String> consumer = consumer(client)) {
                    assertThat(Orders.read(consumer, 1)).isNotEmpty();
                }
            }
        }
    }

    private static Object callOf(RaftlogClient client, int chosen) throws Exception {
        return switch (chosen) {
            case 0 -> client.admin().describeTopic("orders").get(30, TimeUnit.SECONDS);
            case 1 -> client.admin().describeCluster().get(30, TimeUnit.SECONDS);
            case 2 -> client.admin().listTopics().get(30, TimeUnit.SECONDS);
            case 3, 4 -> send(client).get(30, TimeUnit.SECONDS);
            default -> {
                try (Consumer<String, String> consumer = consumer(client)) {
                    yield consumer.poll(Duration.ofMillis(100));
                }
            }
        };
    }

    private static CompletableFuture<RecordMetadata> send(RaftlogClient client) {
        try (Producer<String, String> producer = client.producer(Serdes.string(), Serdes.string())
                .linger(Duration.ZERO)
                .deliveryTimeout(Duration.ofSeconds(20))
                .build()) {
            return producer.send(ProducerRecord.of("orders", "k", "v").withPartition(0));
        }
    }

    private static Consumer<String, String> consumer(RaftlogClient client) {
        Consumer<String, String> consumer =
                client.consumer(Serdes.string(), Serdes.string()).build();
        consumer.assign(List.of(FIRST));
        return consumer;
    }

    private static void declared(String what, Call made) {
        try {
            made.make();
        } catch (Exception e) {
            Throwable cause = e instanceof ExecutionException || e instanceof CompletionException ? e.getCause() : e;
            if (!(cause instanceof RaftlogException)) {
                fail(what, e);
            }
        }
    }
}
