package io.raftlog.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.budget.SlotPool;
import io.raftlog.raft.ProposalRejectedException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the proposal queue deterministically: the test itself acts as the queue's thread, and advances its clock. */
class ProposalQueueTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int IN_FLIGHT = 2;
    private static final int PENDING = 100;
    private static final int BYTES = 1_000;

    private record Alarm(long atNanos, FutureTask<?> task) {}

    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private final Queue<Alarm> alarms = new PriorityQueue<>(Comparator.comparingLong(Alarm::atNanos));
    private final ProposalQueue<Integer> queue =
            new ProposalQueue<>(new ProposalQueue.Limits(IN_FLIGHT, PENDING, BYTES), tasks::add, this::schedule);
    private final List<Integer> started = new ArrayList<>();
    private final CompletableFuture<Void> committed = new CompletableFuture<>();
    private long nowNanos;

    @Test
    void theThreadStartsTheProposalsInOrderAndAFullQueueRejectsTheRest() {
        List<CompletableFuture<Integer>> results =
                IntStream.range(0, PENDING).mapToObj(i -> add(i, 1, TIMEOUT)).toList();
        assertFailed(add(PENDING, 1, TIMEOUT), ProposalRejectedException.class);
        assertThat(queue.usage()).isEqualTo(new SlotPool.Usage(PENDING, PENDING, 0, 1));
        assertThat(started).isEmpty();
        pass(0);
        assertThat(started).hasSize(IN_FLIGHT);

        commit();

        results.forEach(result -> assertThat(result).isCompleted());
        assertThat(started).isSorted().hasSize(PENDING);
        assertThat(alarms).allMatch(alarm -> alarm.task().isCancelled());
        assertThat(add(PENDING, 1, TIMEOUT)).isNotDone();
    }

    @Test
    void theBytesAreLimitedAndReleased() {
        CompletableFuture<Integer> large = add(1, BYTES, TIMEOUT);
        assertFailed(add(2, 1, TIMEOUT), ProposalRejectedException.class);

        commit();

        assertThat(large).isCompleted();
        assertThat(add(3, BYTES, TIMEOUT)).isNotDone();
    }

    @Test
    void aRetryOfAPendingProposalGetsTheResultOfTheFirstAttempt() {
        CompletableFuture<Integer> first = add(7, 1, TIMEOUT);
        CompletableFuture<Integer> retry = add(7, 1, TIMEOUT);

        commit();

        assertThat(first).isCompletedWithValue(7);
        assertThat(retry).isCompletedWithValue(7);
        assertThat(started).containsExactly(7);
    }

    @Test
    void aProposalIsRejectedOnTimeWhereverItWaitsAndIsNeverStarted() {
        IntStream.range(1, 4).forEach(i -> add(i, 1, TIMEOUT));
        CompletableFuture<Integer> urgent = add(4, 1, Duration.ofSeconds(8));
        add(5, 1, TIMEOUT);
        assertFailed(add(6, 1, Duration.ZERO), ProposalRejectedException.class);

        pass(5);
        assertThat(urgent).isNotDone();
        pass(1);
        assertFailed(urgent, ProposalRejectedException.class);

        commit();
        assertThat(started).containsExactly(1, 2, 3, 5);
    }

    @Test
    void aProposalThatTimesOutInFlightHasAnUnknownOutcomeAndMakesRoom() {
        CompletableFuture<Integer> first = add(1, 1, Duration.ofSeconds(8));
        add(2, 1, TIMEOUT);
        add(3, 1, TIMEOUT);

        pass(7);
        assertThat(first).isNotDone();
        pass(1);

        assertFailed(first, TimeoutException.class);
        assertThat(started).containsExactly(1, 2, 3);
    }

    @Test
    void aProposalThatFailsInFlightMakesRoom() {
        for (int i = 0; i <= IN_FLIGHT; i++) {
            CompletableFuture<Integer> result = queue.add(new ProposalQueue.Id(1, i), 1, TIMEOUT, () -> {
                throw new IllegalStateException();
            });
            pass(0);
            assertFailed(result, IllegalStateException.class);
        }
    }

    private CompletableFuture<Integer> add(int number, int bytes, Duration timeout) {
        return queue.add(new ProposalQueue.Id(1, number), bytes, timeout, () -> {
            started.add(number);
            return committed.thenApply(done -> number);
        });
    }

    private Future<?> schedule(Runnable task, long delay, TimeUnit unit) {
        var future = new FutureTask<>(task, true);
        alarms.add(new Alarm(nowNanos + unit.toNanos(delay), future));
        return future;
    }

    private void commit() {
        committed.complete(null);
        pass(0);
    }

    private void pass(int seconds) {
        long end = nowNanos + TimeUnit.SECONDS.toNanos(seconds);
        while (!tasks.isEmpty() || (!alarms.isEmpty() && alarms.element().atNanos() <= end)) {
            if (tasks.isEmpty()) {
                nowNanos = alarms.element().atNanos();
                tasks.add(alarms.remove().task());
            }
            tasks.remove().run();
        }
        nowNanos = end;
    }

    private static void assertFailed(CompletableFuture<Integer> result, Class<? extends Exception> cause) {
        assertThat(result).failsWithin(Duration.ZERO).withThrowableThat().withCauseInstanceOf(cause);
    }
}
