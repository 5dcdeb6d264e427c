package io.raftlog.broker.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.broker.runtime.BudgetPressure;
import io.raftlog.broker.runtime.ProducerPressure;
import io.raftlog.budget.HeapShare;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.ProducerExpiration;
import io.raftlog.partition.ProducerThrottle;
import io.raftlog.partition.SimulatedProducerState;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.tier.LongRunning;
import io.raftlog.tier.Slow;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Simulates short-lived producers on a node with 512 MiB of heap. They retry at the very end of the retry window. */
@Slow("fills the budget of a node")
class ProducerBudgetTest {
    private static final long HEAP = 512L << 20;
    private static final long CAPACITY = HeapShare.PRODUCERS.bytes(HEAP);

    private final ProducerBudget budget = new ProducerBudget(HEAP);
    private final List<Topic> topics = List.of(new Topic(1), new Topic(2));
    private final Topic orders = topics.get(0);
    private int partitions = 64;
    private int tickSeconds = 1;
    private long second;
    private long nextProducerId;
    private long peakBytes;

    @Test
    void fiveNewProducersASecondAreNeverThrottledNotEvenAfterARestart() {
        run(5, Duration.ofHours(3), Duration.ofHours(1));
    }

    /** To save time, one producer on 320 partitions stands for five on 64, which have as much state. */
    @Test
    @LongRunning("31 million producers")
    void fiveNewProducersASecondAreNotThrottledInAYear() {
        partitions = 5 * 64;
        run(1, Duration.ofDays(365), Duration.ofDays(30));
    }

    private void run(int perSecond, Duration duration, Duration restartInterval) {
        tickSeconds = 30;
        long admitted = 0;
        while (second < duration.toSeconds()) {
            admitted += orders.start(perSecond * tickSeconds, "User:shop");
            tick();
            if (second % restartInterval.toSeconds() == 0) {
                orders.state.restart();
            }
        }

        System.out.println(budget.held().total() + " of " + CAPACITY + " bytes are used, and " + peakBytes
                + " were after a restart");
        assertThat(admitted).isEqualTo(perSecond * duration.toSeconds());
        assertThat(pressure().ratio()).isLessThan(0.5);
    }

    @Test
    void aSlowTrickleEvictsOnlyTheLongestIdle() {
        tickSeconds = 10;
        while (second < Duration.ofHours(20).toSeconds()) {
            orders.start(1, "User:shop");
            tick();
        }

        assertThat(orders.state.deduplicatesFirstBatch(0)).isFalse();
        assertThat(orders.state.deduplicatesFirstBatch(
                        nextProducerId - Duration.ofHours(5).toSeconds() / 10))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({"User:flooder, 0, User:shop", "User:flooder, 1, User:shop", "'', 1, ''"})
    void aFloodIsSlowedButNotStoppedAndKeepsNobodyElseOut(String flooder, int topic, String shop) {
        int warnings = 0;
        for (int minute = 0; minute < 60; minute++) {
            int admitted = 0;
            for (int i = 0; i < 60; i++) {
                int started = topics.get(topic).start(200, flooder);
                assertThat(started == 200 || warnings > 1)
                        .as("a warning comes first")
                        .isTrue();
                admitted += started;
                assertThat(orders.start(1, shop)).isOne();
                assertThat(topics.get(topic).throttle.tryAcquire(flooder, false))
                        .isEmpty();
                tick();
                warnings += pressure().isHigh() ? 1 : 0;
            }
            assertThat(admitted).as("in minute %d", minute).isPositive();
        }

        assertThat(peakBytes).isBetween(CAPACITY * 3 / 4, CAPACITY);
        assertThat(pressure().holder()).isEqualTo(flooder.isEmpty() ? "Topic:flooded" : flooder);
    }

    @Test
    void aLeaderStopsOnlyTheUserThatHasFilledItsFollower() {
        var follower = new ProducerBudget(HEAP);
        follower.update(Map.of("User:flooder", CAPACITY, "User:shop", 10_000L), ProducerPressure.NONE, 0);

        budget.update(Map.of(), follower.pressure(), 0);
        assertThat(budget.eviction()).isOne();
        assertThat(orders.throttle.tryAcquire("User:flooder", false))
                .map(Refusal::code)
                .contains(ErrorCode.BUSY);
        assertThat(orders.throttle.tryAcquire("User:shop", true)).isEmpty();

        budget.update(Map.of(), ProducerPressure.NONE, 1);
        assertThat(orders.throttle.tryAcquire("User:flooder", true)).isEmpty();
    }

    private BudgetPressure pressure() {
        return budget.held()
                .pressure(
                        HeapShare.PRODUCERS,
                        id -> Optional.of(id.equals(orders.id.topicId()) ? "orders" : "flooded"),
                        "");
    }

    private void tick() {
        long nowNanos = TimeUnit.SECONDS.toNanos(second);
        Map<String, Long> held = new HashMap<>();
        for (Topic topic : topics) {
            topic.state
                    .heapBytes()
                    .forEach((owner, bytes) ->
                            held.merge(HeldBytes.holder(topic.id, owner), partitions * bytes, Long::sum));
        }
        budget.update(held, ProducerPressure.NONE, nowNanos);
        peakBytes = Math.max(peakBytes, budget.held().total());
        for (Topic topic : topics) {
            topic.retry();
            topic.state.expire(nowNanos, budget.eviction());
        }
        second += tickSeconds;
    }

    private record Retry(long second, long producerId) {}

    /** Each producer writes to all partitions. They therefore have equal state, and one stands for all. */
    private final class Topic {
        private final SimulatedProducerState state = new SimulatedProducerState();
        private final Deque<Retry> retries = new ArrayDeque<>();
        private final PartitionId id;
        private final ProducerThrottle throttle;
        /** For each owner, the partitions that have admitted its waiting producer. */
        private final Map<String, Integer> waiting = new HashMap<>();

        Topic(int number) {
            id = new PartitionId(PartitionId.toTopicId(new UUID(number, 0)), 0);
            throttle = budget.throttleOf(id);
        }

        /** Returns how many of the producers were admitted. */
        int start(int producers, String owner) {
            int batches = waiting.getOrDefault(owner, 0);
            while (batches < producers * partitions
                    && throttle.tryAcquire(owner, true).isEmpty()) {
                if (++batches % partitions == 0) {
                    retries.add(new Retry(second + ProducerExpiration.RETRY_WINDOW.toSeconds(), nextProducerId));
                    state.appendFirstBatch(nextProducerId++, owner);
                }
            }
            waiting.put(owner, batches % partitions);
            return batches / partitions;
        }

        void retry() {
            while (!retries.isEmpty() && retries.getFirst().second() == second) {
                Retry retry = retries.removeFirst();
                if (!state.deduplicatesFirstBatch(retry.producerId())) {
                    throw new AssertionError(retry + " would be appended twice");
                }
            }
        }
    }
}
