package io.raftlog.client;

import static io.raftlog.client.fake.Conditions.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.raftlog.client.error.OffsetOutOfRangeException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.client.internal.group.CoordinatorClient.InFlight;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests group consumers against a fake cluster and a model coordinator. */
@Timeout(60)
class GroupConsumerTest extends BillingGroup {
    private static final Duration SHORT = Duration.ofMillis(20);

    GroupConsumerTest() {
        super(3, 4);
    }

    private static TopicPartition orders(int partition) {
        return new TopicPartition("orders", partition);
    }

    private void produce(int partition, int count) {
        try (Producer<String, String> producer =
                client.producer(Serdes.string(), Serdes.string()).build()) {
            for (int i = 0; i < count; i++) {
                producer.send(ProducerRecord.of("orders", "k" + i, "v" + i).withPartition(partition));
            }
        }
    }

    private static List<ConsumerRecord<String, String>> poll(Consumer<String, String> consumer, int count) {
        List<ConsumerRecord<String, String>> read = new ArrayList<>();
        await().until(() -> {
            consumer.poll(SHORT).forEach(read::add);
            return read.size() >= count;
        });
        return read;
    }

    /** Polls the consumers until each of them owns {@code each} partitions. */
    @SafeVarargs
    private static void settle(int each, Consumer<String, String>... consumers) {
        await().until(() -> {
            boolean settled = true;
            for (Consumer<String, String> consumer : consumers) {
                consumer.poll(SHORT);
                settled &= consumer.assignment().size() == each;
            }
            return settled;
        });
    }

    @Test
    void aMemberReadsAllPartitionsAndCommitsWhatItHasProcessed() {
        for (int partition = 0; partition < 4; partition++) {
            produce(partition, 10);
        }
        try (Consumer<String, String> consumer = member().build()) {
            assertThat(poll(consumer, 40)).hasSize(40);

            await().untilAsserted(() -> {
                consumer.poll(SHORT);
                assertThat(coordinator.committed(id(3))).contains(10L);
            });
        }
        assertThat(coordinator.members()).isEmpty();
    }

    @Test
    void nothingOfTheLastPollIsCommittedUntilTheNext() {
        produce(0, 10);
        try (Consumer<String, String> consumer = member().maxPollRecords(4).build()) {
            poll(consumer, 4);
            poll(consumer, 4);
        }
        assertThat(coordinator.committed(id(0))).contains(4L);

        try (Consumer<String, String> consumer = member().build()) {
            assertThat(poll(consumer, 6).get(0).offset()).isEqualTo(4);
        }
    }

    @Test
    void aRebalancePausesOnlyThePartitionsThatMove() {
        List<String> events = new ArrayList<>();
        try (Consumer<String, String> first =
                member().onRebalance(record("first", events)).build()) {
            settle(4, first);
            try (Consumer<String, String> second =
                    member().onRebalance(record("second", events)).build()) {
                settle(2, first, second);

                Set<TopicPartition> all = new HashSet<>(first.assignment());
                all.addAll(second.assignment());
                assertThat(all).hasSize(4);
                assertThat(events).hasSize(3);
                assertThat(events.get(0)).isEqualTo("first assigned 4");
                assertThat(events.get(1)).isEqualTo("first revoked 2");
                assertThat(events.get(2)).isEqualTo("second assigned 2");
            }
            settle(4, first);
        }
    }

    @Test
    void aPartitionMovesLongBeforeTheNextHeartbeat() {
        coordinator.setHeartbeatInterval(Duration.ofHours(1));
        try (Consumer<String, String> first = member().build()) {
            settle(4, first);
            try (Consumer<String, String> second = member().build()) {
                settle(2, first, second);
            }
            settle(4, first);
        }
    }

    private static RebalanceListener record(String name, List<String> events) {
        return new RebalanceListener() {
            @Override
            public void assigned(Set<TopicPartition> partitions) {
                events.add(name + " assigned " + partitions.size());
            }

            @Override
            public void revoked(Set<TopicPartition> partitions) {
                events.add(name + " revoked " + partitions.size());
            }

            @Override
            public void lost(Set<TopicPartition> partitions) {
                events.add(name + " lost " + partitions.size());
            }
        };
    }

    @Test
    void aPartitionMovesWithItsCommitAndNothingIsReadTwice() {
        for (int partition = 0; partition < 4; partition++) {
            produce(partition, 100);
        }
        List<String> read = new ArrayList<>();
        try (Consumer<String, String> first = member().maxPollRecords(7)
                        .commitEvery(Duration.ofHours(1))
                        .build();
                Consumer<String, String> second = member().build()) {
            await().until(() -> {
                first.poll(SHORT).forEach(record -> read.add(record.toString()));
                second.poll(SHORT).forEach(record -> read.add(record.toString()));
                return read.size() >= 400;
            });
            first.poll(SHORT).forEach(record -> read.add(record.toString()));
            second.poll(SHORT).forEach(record -> read.add(record.toString()));
        }
        assertThat(read).hasSize(400).doesNotHaveDuplicates();
    }

    @Test
    void aSlowApplicationStaysInItsGroupAndReportsItsIdleTime() {
        produce(1, 3);
        try (Consumer<String, String> consumer = member().build()) {
            poll(consumer, 3);

            await().until(() -> coordinator.inFlight().stream().anyMatch(each -> each.forMs() > 100));
            InFlight slow = coordinator.inFlight().get(0);
            assertThat(slow.partition()).isEqualTo(id(1));
            assertThat(slow.offset()).isZero();
            assertThat(coordinator.members()).hasSize(1);

            consumer.poll(SHORT);
            await().until(() -> coordinator.inFlight().isEmpty());
        }
    }

    @Test
    void aMemberThatPollsOrCommitsMakesProgress() {
        produce(1, 3);
        try (Consumer<String, String> consumer = member().build()) {
            poll(consumer, 3);
            cluster.clock().advance(Duration.ofSeconds(1));
            await().until(() -> coordinator.idle().toMillis() > 500);

            await().until(() -> {
                consumer.commitSync();
                return coordinator.idle().toMillis() < 500;
            });
            cluster.clock().advance(Duration.ofSeconds(1));
            await().until(() -> coordinator.idle().toMillis() > 500);

            await().until(() -> {
                consumer.poll(SHORT);
                return coordinator.idle().toMillis() < 500;
            });
        }
    }

    @Test
    void aFencedMemberCannotCommitAndRejoins() {
        produce(0, 10);
        List<String> events = new ArrayList<>();
        try (Consumer<String, String> consumer =
                member().commitManually().onRebalance(record("it", events)).build()) {
            poll(consumer, 10);
            coordinator.expireAll();

            RefusedException refused = catchThrowableOfType(RefusedException.class, consumer::commitSync);
            assertThat(refused.code()).isEqualTo(ErrorCode.UNKNOWN_MEMBER);
            assertThat(refused.reason()).contains("went to");
            assertThat(coordinator.committed(id(0))).isEmpty();

            assertThat(poll(consumer, 10).get(0).offset()).isZero();
            assertThat(events).containsExactly("it assigned 4", "it lost 4", "it assigned 4");
            consumer.commitSync();
            assertThat(coordinator.committed(id(0))).contains(10L);
        }
    }

    @Test
    void onlyRewindLowersACommittedOffset() {
        produce(0, 10);
        try (Consumer<String, String> consumer = member().commitManually().build()) {
            poll(consumer, 10);
            consumer.commitSync();

            assertThatThrownBy(() -> consumer.commitSync(Map.of(orders(0), 3L)))
                    .isInstanceOf(RefusedException.class)
                    .hasMessageContaining("RL-6006");
            assertThat(consumer.committed(Set.of(orders(0), orders(1)))).containsExactly(Map.entry(orders(0), 10L));

            consumer.rewind(Map.of(orders(0), 3L));
            assertThat(coordinator.committed(id(0))).contains(3L);
            assertThat(poll(consumer, 7).get(0).offset()).isEqualTo(3);
        }
    }

    @Test
    void seekingForwardCommitsNothingThatWasNotDelivered() {
        produce(0, 10);
        try (Consumer<String, String> consumer = member().maxPollRecords(2).build()) {
            poll(consumer, 2);
            consumer.seek(orders(0), 9);
            consumer.pause(Set.of(orders(0)));
            await().until(() -> {
                consumer.poll(SHORT);
                return coordinator.committed(id(0)).isPresent();
            });
            assertThat(coordinator.committed(id(0))).contains(2L);
        }
    }

    @Test
    void aNewGroupCommitsItsStartOffset() {
        produce(0, 10);
        try (Consumer<String, String> consumer =
                member().startFrom(StartFrom.end()).build()) {
            settle(4, consumer);
        }
        assertThat(coordinator.committed(id(0))).contains(10L);
        produce(0, 5);

        try (Consumer<String, String> consumer =
                member().startFrom(StartFrom.end()).build()) {
            assertThat(poll(consumer, 5).get(0).offset()).isEqualTo(10);
        }
    }

    @Test
    void aPartitionThatIsAddedLaterIsReadFromItsStart() {
        try (Consumer<String, String> consumer =
                member().startFrom(StartFrom.end()).build()) {
            settle(4, consumer);
            cluster.addPartition("orders");
            client.admin().describeTopic("orders").join();
            produce(4, 3);

            assertThat(poll(consumer, 3).get(0).offset()).isZero();
        }
    }

    @Test
    void recordsDeletedBeforeTheyWereReadAreReported() {
        produce(0, 10);
        coordinator.commit(id(0), 2);
        cluster.partition("orders", 0).truncateBefore(6);
        try (Consumer<String, String> consumer = member().build()) {
            OffsetOutOfRangeException gone =
                    catchThrowableOfType(OffsetOutOfRangeException.class, () -> poll(consumer, 1));

            assertThat(gone.position()).isEqualTo(2);
            assertThat(gone.firstOffset()).isEqualTo(6);
        }
    }

    @Test
    void aSecondMemberWithTheSameInstanceIdIsRefused() {
        try (Consumer<String, String> first = member().instanceId("bill-1").build()) {
            settle(4, first);

            try (Consumer<String, String> second = member().instanceId("bill-1").build()) {
                assertThatThrownBy(() -> poll(second, 1))
                        .isInstanceOf(RefusedException.class)
                        .hasMessageContaining("RL-6007");
            }
        }
    }

    @Test
    void aCoordinatorOutageCausesNoRebalance() {
        produce(0, 10);
        List<String> events = new ArrayList<>();
        try (Consumer<String, String> consumer =
                member().onRebalance(record("it", events)).build()) {
            poll(consumer, 10);
            coordinator.silent(true);
            produce(1, 5);
            assertThat(poll(consumer, 5)).hasSize(5);
            coordinator.silent(false);

            await().until(() -> {
                consumer.poll(SHORT);
                return coordinator.committed(id(1)).isPresent();
            });
            assertThat(events).containsExactly("it assigned 4");
        }
    }

    @Test
    void aListenerMayCommitRevokedPartitions() {
        produce(0, 10);
        List<Consumer<String, String>> self = new ArrayList<>();
        try (Consumer<String, String> consumer = member().commitManually()
                .onRebalance(new RebalanceListener() {
                    @Override
                    public void revoked(Set<TopicPartition> partitions) {
                        self.get(0).commitSync();
                    }
                })
                .build()) {
            self.add(consumer);
            poll(consumer, 10);
        }
        assertThat(coordinator.committed(id(0))).contains(10L);
    }

    @Test
    void subscribeNeedsAGroupAndAssignForbidsOne() {
        try (Consumer<String, String> alone =
                        client.consumer(Serdes.string(), Serdes.string()).build();
                Consumer<String, String> consumer = member().build()) {
            assertThatThrownBy(() -> alone.subscribe(List.of("orders"))).hasMessageContaining("group(..)");
            assertThatThrownBy(() -> consumer.assign(List.of(orders(0)))).hasMessageContaining("billing");
        }
        assertThatThrownBy(() -> client.consumer(Serdes.string(), Serdes.string())
                        .group("billing")
                        .topics("order")
                        .build())
                .isInstanceOf(RefusedException.class)
                .hasMessageContaining("RL-1004");
    }
}
