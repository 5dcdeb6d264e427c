package io.raftlog.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.client.RecordMetadata;
import io.raftlog.client.error.RefusedException;
import io.raftlog.history.HistoryRecorder;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TransactionWorkloadTest {
    private static final WorkloadPlan PLAN = WorkloadPlan.of("t", 7).withPartitions(1_000);
    private static final int FAILURES = 3;

    /** The partitions of each transaction. */
    private final List<Set<TopicPartition>> transactions = new ArrayList<>();

    private int firstCommitted = -1;

    @Test
    void thePartitionsOfAFailedTransactionAreWrittenUntilOneCommits(@TempDir Path folder)
            throws IOException, InterruptedException {
        try (HistoryRecorder recorder = HistoryRecorder.create(folder.resolve("history"))) {
            var journal = new WorkloadJournal(recorder, new WorkloadCounters(PLAN.partitions(), 0));
            var workload = new TransactionWorkload(0, id -> new FailingAtFirst(), PLAN, journal, new StopSignal());
            while (firstCommitted < 0 || transactions.size() <= firstCommitted + 1) {
                workload.run();
            }
        }

        Set<TopicPartition> failed = new HashSet<>();
        transactions.subList(0, FAILURES).forEach(failed::addAll);
        assertThat(transactions.subList(FAILURES, firstCommitted + 1))
                .isNotEmpty()
                .allSatisfy(partitions -> assertThat(partitions).containsAll(failed));
        assertThat(transactions.get(firstCommitted + 1)).doesNotContainAnyElementsOf(failed);
    }

    @Test
    void aSlowdownAppliesEquallyToClientsWithAndWithoutARate() {
        Duration step = TransactionWorkload.USUAL_DURATION;
        WorkloadPlan slow = PLAN.slowedBy(2).slowedBy(3).copies();

        assertThat(PLAN.pauseAfter(step)).isZero();
        assertThat(step.plus(slow.pauseAfter(step))).isEqualTo(step.multipliedBy(6));
        assertThat(slow.rate()).isEqualTo(PLAN.rate() / 6);
    }

    /** Refuses the records of the first transactions. */
    private final class FailingAtFirst implements TransactionalSender {
        private boolean acknowledged;

        @Override
        public void begin() {
            transactions.add(new HashSet<>());
        }

        @Override
        public CompletableFuture<RecordMetadata> send(TopicPartition partition, byte[] key, byte[] value) {
            transactions.get(transactions.size() - 1).add(partition);
            acknowledged = transactions.size() > FAILURES;
            return acknowledged
                    ? CompletableFuture.completedFuture(new RecordMetadata(partition, 0, 0, false))
                    : CompletableFuture.failedFuture(new RefusedException(Refusal.of(ErrorCode.NOT_READY, "refused")));
        }

        @Override
        public void commit() {
            if (acknowledged && firstCommitted < 0) {
                firstCommitted = transactions.size() - 1;
            }
        }

        @Override
        public void abort() {}

        @Override
        public void abandon() {}

        @Override
        public void close() {}
    }
}
