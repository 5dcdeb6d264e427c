package io.raftlog.client;

import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import com.google.protobuf.Message;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.fake.ModelCoordinator;
import io.raftlog.client.fake.Nonsense;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.v1.AwaitAssignmentChangeResponse;
import io.raftlog.protocol.v1.CommitOffsetsResponse;
import io.raftlog.protocol.v1.FetchOffsetsResponse;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.tier.Slow;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a group member against invalid coordinator responses and wrong coordinator hints. The member must retry or fail
 * with a documented exception within its timeouts, and must rejoin once the responses are valid again.
 */
@Slow("makes hundreds of calls, and counts heartbeats in real time")
@Timeout(180)
class HostileCoordinatorTest {

    private static final Duration SHORT = Duration.ofMillis(20);
    private static final int PARTITIONS = 2;
    private static final int CALLS = 40;
    private static final TopicPartition FIRST = new TopicPartition("orders", 0);
    private static final Set<Class<?>> ABOUT_GROUPS = Set.of(
            GroupHeartbeatResponse.class,
            AwaitAssignmentChangeResponse.class,
            CommitOffsetsResponse.class,
            FetchOffsetsResponse.class,
            GetMetadataResponse.class);

    /**
     * The heartbeat rate above which the client is in a busy loop. The rate equals four heartbeats, including retries,
     * per 10 ms, which is the minimum heartbeat interval.
     */
    private static final int MAX_HEARTBEATS_PER_SECOND = 400;

    private final FakeCluster cluster = new FakeCluster(2);
    private final ModelCoordinator coordinator = new ModelCoordinator(this::partitions);

    private interface Call {
        void make() throws Exception;
    }

    @BeforeEach
    void begin() {
        cluster.createTopic("orders", PARTITIONS);
        cluster.groups().coordinatedBy(coordinator);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private Map<PartitionId, String> partitions() {
        Map<PartitionId, String> all = new HashMap<>();
        for (int i = 0; i < PARTITIONS; i++) {
            all.put(cluster.partition("orders", i).id(), "orders");
        }
        return all;
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3, 13})
    void invalidResponsesCauseOnlyDeclaredErrorsAndTheMemberRecovers(long seed) {
        Nonsense nonsense = new Nonsense(seed);
        Random random = new Random(seed);
        run(seed, () -> cluster.onResponse(response -> sane(response, random) ? response : nonsense.of(response)));
    }

    @ParameterizedTest
    @ValueSource(longs = {2, 3, 13})
    void unparsableResponsesCauseOnlyDeclaredErrorsAndTheMemberRecovers(long seed) {
        Nonsense nonsense = new Nonsense(seed);
        Random random = new Random(seed);
        run(seed, () -> cluster.groups().onBytes(bytes -> draw(random) == 0 ? bytes : nonsense.of(bytes)));
    }

    private static boolean sane(Message response, Random random) {
        return !ABOUT_GROUPS.contains(response.getClass()) || draw(random) == 0;
    }

    private static int draw(Random random) {
        return random.nextInt(3);
    }

    private void run(long seed, Runnable corruptResponses) {
        try (RaftlogClient client = cluster.connect()) {
            send(client, 0);
            Consumer<String, String> consumer = member(client);
            corruptResponses.run();
            long pollNanos = 0;
            long heartbeatsInPolls = 0;
            Random random = new Random(seed);
            for (int call = 0; call < CALLS; call++) {
                int chosen = random.nextInt(8);
                String what = "call " + call + " of kind " + chosen + " with seed " + seed;
                switch (chosen) {
                    case 0 -> declaredWithoutWaiting(what, consumer::commitSync);
                    case 1 -> declaredWithoutWaiting(what, () -> consumer.commitSync(Map.of(FIRST, 0L)));
                    case 2 -> declaredWithoutWaiting(what, () -> consumer.committed(List.of(FIRST)));
                    default -> {
                        // Poll in real time, because the heartbeat rate is measured against the system clock.
                        pollNanos -= System.nanoTime();
                        heartbeatsInPolls -= cluster.groups().heartbeats();
                        declared(what, () -> consumer.poll(Duration.ofMillis(50)));
                        heartbeatsInPolls += cluster.groups().heartbeats();
                        pollNanos += System.nanoTime();
                    }
                }
                if (chosen == 7) {
                    declaredWithoutWaiting(what, () -> member(client).close());
                }
            }
            assertThat(heartbeatsInPolls)
                    .isLessThan(MAX_HEARTBEATS_PER_SECOND
                            * (Duration.ofNanos(pollNanos).toMillis() + 1000)
                            / 1000);

            cluster.onResponse(response -> response);
            cluster.groups().onBytes(bytes -> bytes);
            // Simulate session timeouts, to remove members whose leave request was lost.
            coordinator.expireAll();
            send(client, 1);
            // Accelerate the clock, because an invalid response may have set the heartbeat interval to a minute.
            cluster.clock().runAccelerated(() -> readsAll(consumer));
            consumer.close();
            assertThat(coordinator.members()).isEmpty();
        }
    }

    private void readsAll(Consumer<String, String> consumer) {
        await().until(() -> {
            consumer.poll(SHORT);
            return consumer.assignment().size() == PARTITIONS
                    && coordinator
                            .committed(cluster.partition("orders", 1).id())
                            .isPresent();
        });
    }

    private static void send(RaftlogClient client, int partition) {
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            producer.send(ProducerRecord.of("orders", "k", "v").withPartition(partition));
        }
    }

    private static Consumer<String, String> member(RaftlogClient client) {
        return client.consumer(Serdes.string(), Serdes.string())
                .group("billing")
                .topics("orders")
                .commitEvery(Duration.ofMillis(10))
                .fetchMaxWait(Duration.ofMillis(50))
                .onTruncated(OnTruncated.EARLIEST)
                .build();
    }

    private void declaredWithoutWaiting(String what, Call call) {
        cluster.clock().runAccelerated(() -> declared(what, call));
    }

    private static void declared(String what, Call call) {
        try {
            call.make();
        } catch (RaftlogException expected) {
            assertThat(expected.getMessage()).isNotEmpty();
        } catch (Exception e) {
            fail(what, e);
        }
    }
}
