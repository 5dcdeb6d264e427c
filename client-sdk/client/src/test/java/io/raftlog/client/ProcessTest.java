package io.raftlog.client;

import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.client.error.HandlerFailedException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.fake.FakeCluster;
import io.raftlog.client.fake.ModelCoordinator;
import io.raftlog.client.fake.UnreliableCoordinator;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a processor's output becomes visible atomically with the offsets of its input records. */
@Timeout(60)
class ProcessTest {
    private static final ProcessOptions AT_ONCE =
            ProcessOptions.defaults().withRetryDelays().withCommitInterval(Duration.ofMillis(10));

    private final FakeCluster cluster = new FakeCluster(1);
    private final ModelCoordinator coordinator = new ModelCoordinator(() -> Map.of(payments(), "payments"));
    private final List<String> processed = Collections.synchronizedList(new ArrayList<>());
    private RaftlogClient client;

    @BeforeEach
    void connect() {
        cluster.createTopic("payments", 1);
        cluster.createTopic("booked", 2);
        cluster.createTopic("dead", 1);
        coordinator.endTransactionsWith(cluster::end);
        coordinator.existing(cluster::has);
        client = cluster.connect(coordinator);
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private PartitionId payments() {
        return cluster.partition("payments", 0).id();
    }

    private void pay(String... amounts) {
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            for (String amount : amounts) {
                producer.send("payments", "ann", amount);
            }
        }
    }

    private ConsumerBuilder<String, String> ledger() {
        return client.consumer(Serdes.string(), Serdes.string())
                .group("ledger")
                .topics("payments")
                .fetchMaxWait(Duration.ofMillis(50));
    }

    private void awaitCommitted(long offset) {
        await().untilAsserted(
                        () -> assertThat(coordinator.committed(payments())).contains(offset));
    }

    /** The committed records of a topic. */
    private List<String> read(String topic) {
        List<String> values = new ArrayList<>();
        try (Consumer<String, String> consumer =
                client.consumer(Serdes.string(), Serdes.string()).build()) {
            consumer.assignTopic(topic);
            var ends = consumer.endOffsets(consumer.assignment());
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
            }
        }
        return values;
    }

    @Test
    void oneRecordMayBecomeSeveralOfOtherTypesOrNone() {
        pay("3", "0", "2");
        try (Subscription running = ledger().process(
                        (payment, out) -> {
                            int amount = Integer.parseInt(String.valueOf(payment.value()));
                            for (int i = 0; i < amount; i++) {
                                out.as(Serdes.string(), Serdes.int32()).send("booked", payment.key(), amount);
                            }
                        },
                        AT_ONCE)) {
            awaitCommitted(3);
            assertThat(running.whenStopped()).isNotDone();
        }

        assertThat(read("booked")).hasSize(5);
    }

    @Test
    void theOutputOfAFailedAttemptIsDropped() {
        pay("1", "2");
        try (Subscription running = ledger().process(
                        (payment, out) -> {
                            out.send("booked", payment.key(), payment.value());
                            processed.add(payment.value());
                            if (processed.size() == 1) {
                                throw new IllegalStateException("not yet");
                            }
                        },
                        AT_ONCE.withRetryDelays(Duration.ofMillis(1)))) {
            awaitCommitted(2);
        }

        assertThat(processed).containsExactly("1", "1", "2");
        assertThat(read("booked")).containsExactly("1", "2");
    }

    @Test
    void aDeadLetterIsPartOfTheTransaction() {
        pay("1", "bad", "2");
        try (Subscription running = ledger().process(
                        (payment, out) -> {
                            out.send("booked", payment.key(), payment.value());
                            Integer.parseInt(String.valueOf(payment.value()));
                        },
                        AT_ONCE.withDeadLetterTopic("dead"))) {
            awaitCommitted(3);
        }

        assertThat(read("booked")).containsExactly("1", "2");
        assertThat(read("dead")).containsExactly("bad");
    }

    @Test
    void withoutADeadLetterTopicProcessingStopsAndEarlierOutputIsCommitted() {
        pay("1", "bad", "2");
        Subscription running = ledger().process(
                        (payment, out) -> {
                            Integer.parseInt(String.valueOf(payment.value()));
                            out.send("booked", payment.key(), payment.value());
                        },
                        AT_ONCE);

        assertThatThrownBy(() -> running.whenStopped().join()).hasCauseInstanceOf(HandlerFailedException.class);
        assertThat(coordinator.committed(payments())).contains(1L);
        assertThat(read("booked")).containsExactly("1");
    }

    @Test
    void aFatalProduceErrorStopsTheSubscription() {
        cluster.partition("booked", 0).maxMessageBytes(100);
        cluster.partition("booked", 1).maxMessageBytes(100);
        pay("1");
        Subscription running =
                ledger().process((payment, out) -> out.send("booked", "ann", "1".repeat(1_000)), AT_ONCE);

        assertThatThrownBy(() -> running.whenStopped().join())
                .cause()
                .isInstanceOfSatisfying(
                        RefusedException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.RECORD_TOO_LARGE));
        assertThat(coordinator.committed(payments())).isEmpty();
        assertThat(read("booked")).isEmpty();
    }

    @Test
    void outputForADeletedTopicStopsTheSubscriptionAndNamesTheTopic() {
        pay("1");
        Subscription running = ledger().process(
                        (payment, out) -> {
                            out.send("booked", payment.key(), payment.value());
                            cluster.deleteTopic("booked");
                        },
                        AT_ONCE);

        assertThatThrownBy(() -> running.whenStopped().join())
                .cause()
                .isInstanceOf(RefusedException.class)
                .hasMessageContainingAll("topic \"booked\"", "was deleted", "raftlog topic list");
        assertThat(coordinator.committed(payments())).isEmpty();
    }

    @Test
    void uncommittedOutputAndThatOfAFencedMemberAreInvisible() throws Exception {
        pay("1", "2");
        CountDownLatch second = new CountDownLatch(1);
        CountDownLatch release = new CountDownLatch(1);
        try (Subscription running = ledger().process(
                                (payment, out) -> {
                                    out.send("booked", payment.key(), payment.value());
                                    if ("2".equals(payment.value()) && second.getCount() > 0) {
                                        second.countDown();
                                        release.await();
                                    }
                                },
                                AT_ONCE);
                // Release the processor even if an assertion fails, so that close does not block.
                AutoCloseable released = release::countDown) {
            second.await();
            awaitCommitted(1);
            assertThat(read("booked")).containsExactly("1");

            coordinator.expireAll();
            await().until(() -> running.assignment().isEmpty());
            release.countDown();

            awaitCommitted(2);
        }
        assertThat(read("booked")).containsExactly("1", "2");
    }

    @Test
    void aCommitThatOutlastsItsAssignmentSkipsNoRecord() {
        pay("1");
        CompletableFuture<Void> readAgain = new CompletableFuture<>();
        AtomicInteger calls = new AtomicInteger();
        // The coordinator calls are numbered: 1 fetch of the start offsets, 2 begin, 3 commit, 4 abort, 5 the first
        // call of the next commit.
        UnreliableCoordinator unreliable = new UnreliableCoordinator(coordinator, () -> {
            int call = calls.incrementAndGet();
            if (call == 5) {
                coordinator.expireAll();
                readAgain.join();
            }
            return call == 3 ? UnreliableCoordinator.LOST_REQUEST : Integer.MAX_VALUE;
        });
        client.close();
        client = cluster.connect(unreliable);

        Subscription running = ledger().process(
                        (payment, out) -> {
                            processed.add(payment.value());
                            if (processed.size() == 2) {
                                readAgain.complete(null);
                                throw new IllegalStateException("the application ends here");
                            }
                            out.send("booked", payment.key(), payment.value());
                        },
                        AT_ONCE);

        assertThatThrownBy(() -> running.whenStopped().join()).hasCauseInstanceOf(HandlerFailedException.class);
        assertThat(read("booked")).isEmpty();
        assertThat(coordinator.committed(payments())).isEmpty();
    }

    @Test
    void anOutputRejectsRecordsAfterItsProcessorHasReturned() {
        pay("1");
        AtomicReference<Output<String, String>> kept = new AtomicReference<>();
        try (Subscription running = ledger().process((payment, out) -> kept.set(out), AT_ONCE)) {
            awaitCommitted(1);
            assertThatThrownBy(() -> Objects.requireNonNull(kept.get()).send("booked", "ann", "1"))
                    .isInstanceOf(IllegalStateException.class);
        }
    }
}
