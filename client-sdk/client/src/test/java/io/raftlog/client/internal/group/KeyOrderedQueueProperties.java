package io.raftlog.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.internal.group.KeyOrderedQueue.Task;
import io.raftlog.model.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/**
 * Tests the queue with random deliveries, completions, failures and retries, while partitions are revoked and
 * reassigned.
 */
class KeyOrderedQueueProperties {
    private static final int CONCURRENCY = 3;

    private final List<Task<String>> running = new ArrayList<>();
    private final Map<TopicPartition, Long> next = new HashMap<>();
    private final Map<TopicPartition, Set<Long>> open = new HashMap<>();
    private final Set<TopicPartition> leaving = new HashSet<>();

    /** The offset of the last finished record, by partition and key. */
    private final Map<String, Long> lastDone = new HashMap<>();

    private final KeyOrderedQueue<String> work = new KeyOrderedQueue<>(CONCURRENCY);
    private long now;

    @Property(tries = 500)
    void eachKeyIsInOrderAndOnlyWhatIsDoneIsCommittable(@ForAll long seed) {
        Random random = new Random(seed);
        for (int i = 0; i < 400; i++) {
            now++;
            TopicPartition partition = new TopicPartition("orders", random.nextInt(2));
            switch (random.nextInt(10)) {
                case 0, 1, 2, 3 -> deliver(partition, "k" + random.nextInt(4));
                case 4, 5 -> begin(now);
                case 6, 7 -> done(random);
                case 8 -> fail(random);
                default -> leave(random, partition);
            }
            verify();
        }
        finish(now);
    }

    private void deliver(TopicPartition partition, String key) {
        if (leaving.contains(partition)) {
            return;
        }
        long offset = next.getOrDefault(partition, 0L);
        work.add(partition, offset, key, key);
        next.put(partition, offset + 1);
        open.computeIfAbsent(partition, first -> new HashSet<>()).add(offset);
    }

    private boolean begin(long now) {
        Optional<Task<String>> task = work.next(now);
        task.ifPresent(begun -> {
            assertThat(leaving).doesNotContain(begun.partition());
            assertThat(running)
                    .noneMatch(other -> other.partition().equals(begun.partition())
                            && other.record().equals(begun.record()));
            assertThat(begun.offset()).isGreaterThan(lastDone.getOrDefault(lane(begun), -1L));
            running.add(begun);
        });
        return task.isPresent();
    }

    private static String lane(Task<String> task) {
        return task.partition() + " " + task.record();
    }

    private void done(Random random) {
        if (!running.isEmpty()) {
            Task<String> task = running.remove(random.nextInt(running.size()));
            work.done(task, now);
            open.getOrDefault(task.partition(), new HashSet<>()).remove(task.offset());
            lastDone.put(lane(task), task.offset());
        }
    }

    private void fail(Random random) {
        if (!running.isEmpty()) {
            work.park(running.remove(random.nextInt(running.size())), now, random.nextInt(20));
        }
    }

    /** Drains the partition. Once the partition is idle, assigns it again, starting at its committable offset. */
    private void leave(Random random, TopicPartition partition) {
        if (!leaving.contains(partition) && random.nextInt(10) > 0) {
            return;
        }
        boolean idle = running.stream().noneMatch(task -> task.partition().equals(partition));
        assertThat(work.drain(partition)).isEqualTo(idle);
        leaving.add(partition);
        if (idle) {
            OptionalLong committable = work.committable(partition);
            work.end(partition);
            leaving.remove(partition);
            committable.ifPresent(offset -> next.put(partition, offset));
            open.remove(partition);
            lastDone.keySet().removeIf(lane -> lane.startsWith(partition + " "));
        }
    }

    private void verify() {
        assertThat(work.running()).isEqualTo(running.size()).isLessThanOrEqualTo(CONCURRENCY);
        open.forEach((partition, offsets) -> {
            assertThat(work.committable(partition))
                    .hasValue(offsets.stream().min(Long::compare).orElse(next.getOrDefault(partition, 0L)));
            assertThat(work.inFlight(partition)).isEqualTo(offsets.size());
        });
    }

    @Example
    void aBusyPartitionIsIdleUntilOneOfItsRecordsFinishes() {
        TopicPartition stuck = new TopicPartition("orders", 0);
        TopicPartition slow = new TopicPartition("orders", 1);
        work.add(stuck, 0, "a", "a");
        work.add(slow, 0, "b", "b");
        work.add(slow, 1, "b", "b");
        assertThat(work.idleNanos(100)).isZero();
        assertThat(work.next(100)).isPresent();
        Task<String> first = work.next(100).orElseThrow();

        assertThat(work.idleNanos(400)).isEqualTo(300);
        work.done(first, 400);
        assertThat(work.idleNanos(400))
                .as("progress in another partition does not count")
                .isEqualTo(300);
        work.drain(stuck);
        assertThat(work.idleNanos(500))
                .as("draining does not count as progress")
                .isEqualTo(400);
    }

    @Example
    void aMemberIsNotIdleWhileItFinishesRecordsOrWaitsForARetry() {
        TopicPartition partition = new TopicPartition("orders", 0);
        for (int offset = 0; offset < 10; offset++) {
            work.add(partition, offset, "a", "a");
        }
        for (int record = 0; record < 9; record++) {
            Task<String> task = work.next(now).orElseThrow();
            now += 100;
            assertThat(work.idleNanos(now)).isEqualTo(100);
            work.done(task, now);
        }
        work.park(work.next(now).orElseThrow(), now, 1_000);

        assertThat(work.idleNanos(now + 900)).isZero();
    }

    /** Processes all remaining records, and asserts that only draining partitions have unfinished records left. */
    private void finish(long now) {
        Random first = new Random(0);
        while (!running.isEmpty() || begin(now + 100)) {
            done(first);
        }
        open.forEach((partition, offsets) ->
                assertThat(offsets).isEqualTo(leaving.contains(partition) ? offsets : Set.of()));
    }
}
