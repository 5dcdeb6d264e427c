package io.raftlog.raft.ratis;

import static io.raftlog.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.raft.ProposalRejectedException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ProposalQueueTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);
    private static final int IN_FLIGHT = 2;
    private static final int PENDING = 100;
    private static final int BYTES = 1_000;

    private final ProposalQueue<Integer> queue =
            new ProposalQueue<>("test", new ProposalQueue.Limits(IN_FLIGHT, PENDING, BYTES));
    private final List<Integer> started = new CopyOnWriteArrayList<>();
    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> committed = new CompletableFuture<>();

    @AfterEach
    void close() {
        queue.close();
    }

    @Test
    void oneThreadStartsTheProposalsInOrderAndAFullQueueRejectsTheRest() {
        List<CompletableFuture<Integer>> results =
                IntStream.range(0, PENDING).mapToObj(i -> add(i, 1, DEADLINE)).toList();

        assertRejected(add(PENDING, 1, DEADLINE));
        await().until(() -> started.size() >= IN_FLIGHT);
        assertThat(started).hasSize(IN_FLIGHT);
        committed.complete(null);

        results.forEach(result -> assertThat(result).succeedsWithin(DEADLINE));
        assertThat(started).isSorted().hasSize(PENDING);
        assertThat(threads).hasSize(1).doesNotContain(Thread.currentThread());
        assertThat(add(PENDING, 1, DEADLINE)).succeedsWithin(DEADLINE);
    }

    @Test
    void theBytesAreLimitedAndReleased() {
        CompletableFuture<Integer> large = add(1, BYTES, DEADLINE);

        assertRejected(add(2, 1, DEADLINE));
        committed.complete(null);

        assertThat(large).succeedsWithin(DEADLINE);
        assertThat(add(3, BYTES, DEADLINE)).succeedsWithin(DEADLINE);
    }

    @Test
    void aRetryOfAPendingProposalGetsTheResultOfTheFirstAttempt() {
        CompletableFuture<Integer> first = add(7, 1, DEADLINE);
        CompletableFuture<Integer> retry = add(7, 1, DEADLINE);
        committed.complete(null);

        assertThat(first).succeedsWithin(DEADLINE).isEqualTo(7);
        assertThat(retry).succeedsWithin(DEADLINE).isEqualTo(7);
        assertThat(started).containsExactly(7);
    }

    @Test
    void aProposalThatTimesOutInTheQueueIsNeverStarted() {
        add(1, 1, DEADLINE);
        add(2, 1, DEADLINE);

        assertRejected(add(3, 1, Duration.ofMillis(1)));
        committed.complete(null);

        assertThat(add(4, 1, DEADLINE)).succeedsWithin(DEADLINE);
        assertThat(started).containsExactly(1, 2, 4);
    }

    @Test
    void aProposalThatFailsInFlightReleasesItsPermit() {
        for (int i = 0; i <= IN_FLIGHT; i++) {
            var id = new ProposalQueue.Id(1, i);
            assertThat(queue.add(id, 1, DEADLINE, () -> CompletableFuture.failedFuture(new TimeoutException())))
                    .failsWithin(DEADLINE)
                    .withThrowableThat()
                    .withCauseInstanceOf(TimeoutException.class);
        }
    }

    private CompletableFuture<Integer> add(int number, int bytes, Duration timeout) {
        return queue.add(new ProposalQueue.Id(1, number), bytes, timeout, () -> {
            threads.add(Thread.currentThread());
            started.add(number);
            return committed.thenApply(done -> number);
        });
    }

    private static void assertRejected(CompletableFuture<Integer> result) {
        assertThat(result)
                .failsWithin(DEADLINE)
                .withThrowableThat()
                .withCauseInstanceOf(ProposalRejectedException.class);
    }
}
