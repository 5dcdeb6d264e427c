package io.raftlog.client;

import static io.raftlog.client.fake.Conditions.TIMEOUT;
import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.client.error.HandlerFailedException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests record handlers and Flow subscribers, including key ordering, retries and dead letters. */
@Timeout(60)
class HandlerTest extends BillingGroup {
    private static final HandlerOptions AT_ONCE = HandlerOptions.defaults().withRetryDelays();

    private final List<String> handled = Collections.synchronizedList(new ArrayList<>());

    HandlerTest() {
        super(1, 2);
        cluster.createTopic("orders.dead", 1);
    }

    private void produce(int partition, String key, String... values) {
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            for (String value : values) {
                producer.send(ProducerRecord.of("orders", key, value).withPartition(partition));
            }
        }
    }

    private void awaitHandled(int count) {
        await().until(() -> handled.size() >= count);
    }

    @Test
    void keysAreProcessedInParallelAndEachInOrder() throws Exception {
        produce(0, "slow", "s1", "s2");
        produce(0, "quick", "q1", "q2");
        CountDownLatch quickIsDone = new CountDownLatch(2);
        try (Subscription running = member().handle(
                        record -> {
                            String value = String.valueOf(record.value());
                            if (value.equals("s1")) {
                                quickIsDone.await();
                            }
                            handled.add(value);
                            if (value.startsWith("q")) {
                                quickIsDone.countDown();
                            }
                        },
                        AT_ONCE.withConcurrency(2))) {
            awaitHandled(4);
            assertThat(running.assignment()).hasSize(2);
        }
        assertThat(handled).containsExactly("q1", "q2", "s1", "s2");
        assertThat(coordinator.committed(id(0))).contains(4L);
    }

    @Test
    void noOffsetAfterAnInFlightRecordIsCommitted() throws Exception {
        produce(0, "slow", "s1");
        produce(0, "quick", "q1", "q2");
        produce(1, "quick", "q3");
        CountDownLatch release = new CountDownLatch(1);
        try (Subscription running = member().handle(
                                record -> {
                                    if ("s1".equals(record.value())) {
                                        release.await();
                                    }
                                    handled.add(String.valueOf(record.value()));
                                },
                                AT_ONCE.withConcurrency(2));
                // Release the handler even if an assertion fails, so that close does not block.
                AutoCloseable released = release::countDown) {
            awaitHandled(3);
            await().untilAsserted(() -> assertThat(coordinator.committed(id(1))).contains(1L));
            assertThat(coordinator.committed(id(0)).orElse(0L)).isZero();
            await().until(() -> coordinator.inFlight().stream()
                    .anyMatch(each -> each.partition().equals(id(0)) && each.offset() == 0));
            release.countDown();

            await().untilAsserted(() -> assertThat(coordinator.committed(id(0))).contains(3L));
        }
        assertThat(coordinator.commits(id(0))).isSorted();
    }

    @Test
    void aFailedRecordIsRetriedWhileOtherKeysContinue() {
        produce(0, "bad", "b1", "b2");
        produce(0, "good", "g1", "g2");
        Map<String, Integer> attempts = new ConcurrentHashMap<>();
        try (Subscription running = member().handle(
                        record -> {
                            String value = String.valueOf(record.value());
                            if (attempts.merge(value, 1, Integer::sum) < 3 && value.equals("b1")) {
                                throw new IllegalStateException("not yet");
                            }
                            handled.add(value);
                        },
                        AT_ONCE.withRetryDelays(Duration.ofMillis(100), Duration.ofMillis(100)))) {
            awaitHandled(4);
            assertThat(running.whenStopped()).isNotDone();
        }
        assertThat(handled).containsExactly("g1", "g2", "b1", "b2");
        assertThat(attempts).containsEntry("b1", 3);
    }

    @Test
    void aDeadLetterHasItsOriginAndTheReasonAndTheTimeOfItsFailure() {
        var failedTimestamp = new AtomicLong();
        var failedAtMs = new AtomicLong();
        produce(0, "k", "v1", "bad", "v2");
        try (Subscription running = member().handle(
                        record -> {
                            if ("bad".equals(record.value())) {
                                failedTimestamp.set(record.timestamp());
                                failedAtMs.set(System.currentTimeMillis());
                                throw new IllegalStateException("no such customer");
                            }
                            handled.add(String.valueOf(record.value()));
                        },
                        AT_ONCE.withRetryDelays(Duration.ofMillis(1)).withDeadLetterTopic("orders.dead"))) {
            awaitHandled(2);
            await().untilAsserted(() -> assertThat(coordinator.committed(id(0))).contains(3L));
            assertThat(running.whenStopped()).isNotDone();
        }
        Map<String, String> headers = new HashMap<>();
        try (Consumer<String, String> dead =
                client.consumer(Serdes.string(), Serdes.string()).build()) {
            dead.assignTopic("orders.dead");
            ConsumerRecord<String, String> letter =
                    dead.poll(TIMEOUT).iterator().next();
            assertThat(letter.key()).isEqualTo("k");
            assertThat(letter.value()).isEqualTo("bad");
            assertThat(letter.timestamp()).isGreaterThanOrEqualTo(failedAtMs.get());
            letter.headers().forEach(header -> headers.put(header.key(), header.valueAsString()));
        }
        assertThat(headers)
                .containsEntry(DeadLetter.TOPIC, "orders")
                .containsEntry(DeadLetter.PARTITION, "0")
                .containsEntry(DeadLetter.OFFSET, "1")
                .containsEntry(DeadLetter.TIMESTAMP, String.valueOf(failedTimestamp.get()))
                .containsEntry(DeadLetter.GROUP, "billing")
                .containsEntry(DeadLetter.ATTEMPTS, "2")
                .containsEntry(DeadLetter.REASON, "java.lang.IllegalStateException: no such customer");
    }

    @Test
    void withoutADeadLetterTopicTheSubscriptionStopsAtTheFailedRecord() {
        produce(0, "k", "v1", "bad", "v2");
        Subscription running = member().handle(
                        record -> {
                            if ("bad".equals(record.value())) {
                                throw new IllegalStateException("no such customer");
                            }
                            handled.add(String.valueOf(record.value()));
                        },
                        AT_ONCE);

        assertThatThrownBy(() -> running.whenStopped().join())
                .isInstanceOf(CompletionException.class)
                .cause()
                .isInstanceOfSatisfying(HandlerFailedException.class, failed -> {
                    assertThat(failed.offset()).isEqualTo(1);
                    assertThat(failed.attempts()).isEqualTo(1);
                    assertThat(failed).hasMessageContaining("no such customer");
                });
        assertThat(handled).containsExactly("v1");
        assertThat(coordinator.committed(id(0))).contains(1L);
        assertThat(coordinator.members()).isEmpty();
    }

    @Test
    void anErrorInAListenerStopsTheSubscriptionAndLeavesTheGroup() {
        Subscription running = member().onRebalance(new RebalanceListener() {
                    @Override
                    public void assigned(Set<TopicPartition> partitions) {
                        throw new AssertionError("not mine");
                    }
                })
                .handle(record -> handled.add(String.valueOf(record.value())), AT_ONCE);

        assertThatThrownBy(() -> running.whenStopped().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .hasRootCauseMessage("not mine");
        assertThat(coordinator.members()).isEmpty();
    }

    @Test
    void closingTheClientLetsARunningHandlerUseItsProducers() throws Exception {
        produce(0, "key", "order");
        // With several producers, an arbitrary order would close one of them first.
        List<Producer<String, String>> producers = Stream.generate(
                        () -> client.producer(Serdes.string(), Serdes.string()).build())
                .limit(20)
                .toList();
        var running = new CountDownLatch(1);
        var closer = new Thread(client::close);
        member().handle(
                        record -> {
                            running.countDown();
                            await().until(() -> closer.getState() == Thread.State.WAITING
                                    && Stream.of(closer.getStackTrace())
                                            .anyMatch(frame ->
                                                    frame.getClassName().endsWith("Subscription")));
                            producers.forEach(each -> each.send(ProducerRecord.of("orders.dead", "key", "result"))
                                    .join());
                            handled.add("order");
                        },
                        AT_ONCE);
        running.await();

        closer.start();
        closer.join();

        assertThat(handled).containsExactly("order");
        assertThat(coordinator.committed(id(0))).contains(1L);
    }

    @Test
    void aConsumerThatFailsToCloseDoesNotKeepProducersFromFlushing() {
        Consumer<String, String> member = member().onRebalance(new RebalanceListener() {
                    @Override
                    public void revoked(Set<TopicPartition> partitions) {
                        throw new IllegalStateException("not now");
                    }
                })
                .build();
        await().until(() -> {
            member.poll(Duration.ofMillis(10));
            return !member.assignment().isEmpty();
        });
        List<CompletableFuture<RecordMetadata>> sent = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            sent.add(client.producer(Serdes.string(), Serdes.string())
                    .linger(Duration.ofMinutes(1))
                    .build()
                    .send("orders", "k", "v"));
        }

        assertThatThrownBy(client::close).hasMessage("not now");

        assertThat(sent).allMatch(CompletableFuture::isDone).noneMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(coordinator.members()).isEmpty();
    }

    @Test
    void aRecordIsRetriedIfItsSerdeFails() {
        produce(0, "k", "1234");
        AtomicInteger attempts = new AtomicInteger();
        Serde<String> remote = Serdes.string()
                .map(
                        text -> {
                            if (attempts.incrementAndGet() == 1) {
                                throw new IllegalStateException("the schema registry is down");
                            }
                            return text;
                        },
                        text -> text);
        try (Subscription running = client.consumer(Serdes.string(), remote)
                .group("billing")
                .topics("orders")
                .handle(
                        record -> handled.add(String.valueOf(record.value())),
                        HandlerOptions.defaults().withRetryDelays(Duration.ofMillis(1)))) {
            await().until(() -> !handled.isEmpty() || running.whenStopped().isDone());
        }
        assertThat(handled).containsExactly("1234");
    }

    @Test
    void aPartitionThatPausedAtMaxInFlightResumes() throws Exception {
        produce(0, "k", IntStream.range(0, 200).mapToObj(i -> "v" + i).toArray(String[]::new));
        CountDownLatch release = new CountDownLatch(1);
        try (Subscription running = member().maxPollRecords(5)
                .handle(
                        record -> {
                            release.await();
                            handled.add(String.valueOf(record.value()));
                        },
                        AT_ONCE.withMaxInFlight(20))) {
            await().until(() -> !coordinator.inFlight().isEmpty());
            release.countDown();
            awaitHandled(200);
        }
        assertThat(handled).hasSize(200).doesNotHaveDuplicates();
    }

    @Test
    void aRebalanceRepeatsNoRecord() {
        produce(0, "a", IntStream.range(0, 100).mapToObj(i -> "a" + i).toArray(String[]::new));
        produce(1, "b", IntStream.range(0, 100).mapToObj(i -> "b" + i).toArray(String[]::new));
        RecordHandler<String, String> slowly = record -> {
            LockSupport.parkNanos(Duration.ofMillis(2).toNanos());
            handled.add(String.valueOf(record.value()));
        };
        try (Subscription first = member().handle(slowly, AT_ONCE.withConcurrency(2))) {
            awaitHandled(20);
            try (Subscription second = member().handle(slowly, AT_ONCE)) {
                await().until(() -> second.assignment().size() == 1);
                awaitHandled(200);
            }
        }
        assertThat(handled).hasSize(200).doesNotHaveDuplicates();
    }

    @Test
    void theDeadLetterTopicMustExist() {
        assertThatThrownBy(() -> member().handle(record -> {}, AT_ONCE.withDeadLetterTopic("orders.deaf")))
                .isInstanceOfSatisfying(
                        RefusedException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNKNOWN_TOPIC));
        assertThatThrownBy(
                        () -> client.consumer(Serdes.string(), Serdes.string()).handle(record -> {}, AT_ONCE))
                .isInstanceOf(IllegalStateException.class);
    }
}
