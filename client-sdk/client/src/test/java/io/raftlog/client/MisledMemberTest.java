package io.raftlog.client;

import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.Message;
import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.fake.ModelCoordinator;
import io.raftlog.model.PartitionId;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.AwaitAssignmentChangeResponse;
import io.raftlog.protocol.v1.CommitOffsetsResponse;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.FetchOffsetsResponse;
import io.raftlog.protocol.v1.GetMetadataResponse;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.TopicInfo;
import io.raftlog.tier.Slow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how a group member handles specific invalid responses from the coordinator. */
@Slow("waits for heartbeats in real time")
@Timeout(60)
class MisledMemberTest {

    private static final Duration SHORT = Duration.ofMillis(20);
    private static final TopicPartition FIRST = new TopicPartition("orders", 0);

    private final FakeCluster cluster = new FakeCluster(2);
    private final AtomicReference<Map<PartitionId, String>> partitions = new AtomicReference<>(Map.of());
    private final ModelCoordinator coordinator = new ModelCoordinator(partitions::get);
    private RaftlogClient client;

    @BeforeEach
    void connect() {
        cluster.createTopic("orders", 1);
        cluster.createTopic("others", 1);
        partitions.set(Map.of(id("orders"), "orders"));
        cluster.groups().coordinatedBy(coordinator);
        client = cluster.connect();
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private PartitionId id(String topic) {
        return cluster.partition(topic, 0).id();
    }

    private ConsumerBuilder<String, String> member() {
        return client.consumer(Serdes.string(), Serdes.string())
                .group("billing")
                .topics("orders")
                .commitManually()
                .fetchMaxWait(Duration.ofMillis(50));
    }

    private void send(String topic, String value) {
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            producer.send(ProducerRecord.of(topic, "k", value)).join();
        }
    }

    private static ConsumerRecord<String, String> first(Consumer<String, String> consumer) {
        List<ConsumerRecord<String, String>> read = new ArrayList<>();
        await().until(() -> {
            consumer.poll(SHORT).forEach(read::add);
            return !read.isEmpty();
        });
        return read.get(0);
    }

    /** Applies the change to all responses of the given type. */
    private <A extends Message> void misleadWith(Class<A> kind, UnaryOperator<A> change) {
        cluster.onResponse(response -> kind.isInstance(response) ? change.apply(kind.cast(response)) : response);
    }

    /** Changes the responses to successful heartbeats, and makes long polls report no change. */
    private void misleadWithHeartbeats(UnaryOperator<GroupHeartbeatResponse.Builder> change) {
        cluster.onResponse(response -> {
            if (response instanceof AwaitAssignmentChangeResponse poll) {
                return poll.toBuilder().setChanged(false).build();
            }
            return response instanceof GroupHeartbeatResponse heartbeat && !heartbeat.hasError()
                    ? change.apply(heartbeat.toBuilder()).build()
                    : response;
        });
    }

    @Test
    void theLeaveEpochInAResponseDoesNotMakeTheMemberLeave() {
        assertRejoinsAfter(response -> response.setMemberEpoch(-1));
    }

    @Test
    void anInvalidEpochForAJoiningMemberIsNotSentBack() {
        assertRejoinsAfter(response -> response.setMemberEpoch(0));
    }

    @Test
    void anIntervalOfWeeksDoesNotStopHeartbeats() {
        assertRejoinsAfter(response -> response.setHeartbeatIntervalMs(Integer.MAX_VALUE));
    }

    /** Asserts that the member rejoins after its session has expired and the responses are valid again. */
    private void assertRejoinsAfter(UnaryOperator<GroupHeartbeatResponse.Builder> change) {
        send("orders", "v");
        misleadWithHeartbeats(change);
        try (Consumer<String, String> consumer = member().build()) {
            await().until(() -> {
                consumer.poll(SHORT);
                return cluster.groups().heartbeats() >= 5
                        || !consumer.assignment().isEmpty();
            });
            coordinator.expireAll();

            cluster.onResponse(response -> response);

            await().until(() -> {
                consumer.poll(SHORT);
                return coordinator.members().size() == 1
                        && consumer.assignment().size() == 1
                        && consumer.membership().orElseThrow().epoch() > 0;
            });
        }
        assertThat(coordinator.members()).isEmpty();
    }

    @Test
    void anIntervalOfZeroCausesNoBusyLoop() {
        misleadWithHeartbeats(response -> response.setHeartbeatIntervalMs(0));
        long begun = System.nanoTime();
        try (Consumer<String, String> consumer = member().build()) {
            await().until(() -> {
                consumer.poll(SHORT);
                return cluster.groups().heartbeats() >= 30;
            });
        }
        long millis = Duration.ofNanos(System.nanoTime() - begun).toMillis();
        assertThat(cluster.groups().heartbeats()).isLessThan(15 + millis / 20);
    }

    @Test
    void aPartitionMissingFromACommitResponseHasAnUnknownOutcome() {
        send("orders", "v");
        try (Consumer<String, String> consumer = member().build()) {
            first(consumer);
            misleadWith(CommitOffsetsResponse.class, response -> {
                // Exhaust the request timeout to prevent a retry, whose redirect could replace the failure under test.
                cluster.clock().advance(cluster.config().requestTimeout());
                return response.toBuilder().clearPartitions().build();
            });

            OutcomeUnknownException unknown = catchThrowableOfType(OutcomeUnknownException.class, consumer::commitSync);

            assertThat(unknown.getMessage()).contains("requested 1 partitions, got a response for 0");
            cluster.onResponse(response -> response);
            consumer.commitSync();
        }
        assertThat(coordinator.committed(id("orders"))).contains(1L);
    }

    @Test
    void aCommitThatIsRefusedAfterALostResponseHasAnUnknownOutcome() {
        send("orders", "v");
        try (Consumer<String, String> consumer = member().build()) {
            first(consumer);
            AtomicInteger commits = new AtomicInteger();
            misleadWith(CommitOffsetsResponse.class, response -> {
                CommitOffsetsResponse.Builder changed = response.toBuilder();
                int attempt = commits.incrementAndGet();
                if (attempt == 1) {
                    return changed.clearPartitions().build();
                }
                ErrorCode code = attempt == 2 ? ErrorCode.BUSY : ErrorCode.PARTITION_NOT_OWNED;
                changed.getPartitionsBuilder(0).setError(Error.newBuilder().setCode(code.id()));
                return changed.build();
            });

            OutcomeUnknownException unknown = catchThrowableOfType(OutcomeUnknownException.class, consumer::commitSync);

            assertThat(unknown.code()).isEqualTo(ErrorCode.PARTITION_NOT_OWNED);
            assertThat(coordinator.committed(id("orders"))).contains(1L);
        }
    }

    @Test
    void retriesOfACommitEndAtTheRequestTimeout() {
        send("orders", "v");
        try (Consumer<String, String> consumer = member().build()) {
            first(consumer);
            AtomicInteger commits = new AtomicInteger();
            misleadWith(CommitOffsetsResponse.class, response -> {
                commits.incrementAndGet();
                cluster.clock().advance(Duration.ofSeconds(2));
                CommitOffsetsResponse.Builder busy = response.toBuilder();
                busy.getPartitionsBuilderList()
                        .forEach(each -> each.setError(Error.newBuilder().setCode(ErrorCode.BUSY.id())));
                return busy.build();
            });

            RefusedException refused = catchThrowableOfType(RefusedException.class, consumer::commitSync);

            assertThat(refused.code()).isEqualTo(ErrorCode.BUSY);
            assertThat(commits).hasValueLessThan(30);
        }
    }

    @Test
    void aPartitionMissingFromAnOffsetResponseIsNotStartedAtTheEnd() {
        send("orders", "v");
        AtomicInteger requests = new AtomicInteger();
        misleadWith(FetchOffsetsResponse.class, response -> {
            requests.incrementAndGet();
            return response.toBuilder().clearPartitions().build();
        });
        coordinator.commit(id("orders"), 0);
        try (Consumer<String, String> consumer =
                member().startFrom(StartFrom.end()).build()) {
            await().until(() -> {
                consumer.poll(SHORT);
                return requests.get() >= 3 || !consumer.assignment().isEmpty();
            });
            assertThat(consumer.assignment()).isEmpty();

            cluster.onResponse(response -> response);

            assertThat(first(consumer).offset()).isZero();
        }
    }

    @Test
    void aPartitionUnderAnotherTopicsNameIsNotReadFromThere() {
        send("orders", "right");
        send("others", "wrong");
        partitions.set(Map.of(id("orders"), "others"));
        AtomicInteger requests = new AtomicInteger();
        misleadWith(FetchOffsetsResponse.class, response -> {
            requests.incrementAndGet();
            return response;
        });
        List<ConsumerRecord<String, String>> read = new ArrayList<>();
        try (Consumer<String, String> consumer = member().build()) {
            await().until(() -> {
                consumer.poll(SHORT).forEach(read::add);
                return requests.get() >= 3 || !read.isEmpty();
            });
            assertThat(read).isEmpty();

            partitions.set(Map.of(id("orders"), "orders"));

            assertThat(first(consumer).value()).isEqualTo("right");
            assertThat(consumer.assignment()).containsExactly(FIRST);
        }
    }

    @Test
    void unknownTopicsAreNotRefreshed() {
        Set<String> requestedTopics = ConcurrentHashMap.newKeySet();
        try (Consumer<String, String> consumer =
                        client.consumer(Serdes.string(), Serdes.string()).build();
                Consumer<String, String> other = client.consumer(Serdes.string(), Serdes.string())
                        .group("g")
                        .build()) {
            consumer.assign(List.of(FIRST));
            for (int i = 0; i < 5; i++) {
                String unknown = "unknown-" + i;
                assertThat(Optional.ofNullable(catchThrowableOfType(
                                        RefusedException.class, () -> other.subscribe(Set.of(unknown))))
                                .map(RaftlogException::code))
                        .contains(ErrorCode.UNKNOWN_TOPIC);
            }
            misleadWith(GetMetadataResponse.class, response -> {
                response.getTopicsList().stream().map(TopicInfo::getName).forEach(requestedTopics::add);
                return response;
            });

            cluster.partition("orders", 0).elect(2);

            await().until(() -> {
                consumer.poll(SHORT);
                return requestedTopics.contains("orders");
            });
            assertThat(requestedTopics).containsExactly("orders");
        }
    }
}
