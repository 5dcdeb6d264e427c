package io.raftlog.partition.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.partition.queue.Acquisition.Delivery;
import io.raftlog.partition.queue.Demand.LastDelivery;
import io.raftlog.partition.queue.QueueReader.Batch;
import io.raftlog.partition.queue.QueueReader.Run;
import io.raftlog.protocol.v1.QueueCounts;
import io.raftlog.protocol.v1.RetryDeadRecordsResponse;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Compares a queue with a model that has one entry for each offset, and a follower's state with the leader's. */
class QueueProperties {
    private static final int STEPS = 150;
    private static final Worker A = QueueSimulation.A;

    /** The examples drive this queue themselves, without the model. */
    private final QueueSimulation run = new QueueSimulation(1);

    QueueProperties() {
        run.raiseLevel();
        run.queue.advance(new QueuePolicy(100, 100, 5, 1_000, 0), 0);
    }

    @Property(tries = 500)
    void aQueueDoesWhatTheModelAllows(@ForAll long seed) {
        var simulation = new QueueSimulation(seed);
        for (int step = 0; step < STEPS; step++) {
            simulation.step();
        }
        simulation.drain();
    }

    @Example
    void aCompactedRecordThatHasFailedOftenDoesNotHideTheNextOne() {
        aQueueDoesWhatTheModelAllows(-867_281);
    }

    @Example
    void aGapOfBillionsOfOffsetsIsOneStep() {
        long far = 1L << 40;
        var reader = new Reader(List.of(
                new Batch(far, 0, List.of()), new Batch(far + 1, 0, List.of(new Run(far, far + 1)))));

        assertThat(acquire(A, 10, reader)).containsExactly(new Delivery(far, far + 1, 1, 0));
    }

    @Example
    void aTimestampInTheFutureDelaysOnlyItsOwnBatch() {
        var policy = new QueuePolicy(100_000, 100_000, 5, 10, 100);
        var reader = new Reader(
                List.of(new Batch(1, 9_000, List.of(new Run(0, 1))), new Batch(2, 0, List.of(new Run(1, 2)))));

        run.queue.advance(policy, 1_000);
        assertThat(acquire(A, 10, reader)).containsExactly(new Delivery(1, 2, 1, 0));
        run.queue.advance(policy, 9_099);
        assertThat(acquire(A, 10, reader)).isEmpty();
        run.queue.advance(policy, 9_100);
        assertThat(acquire(A, 10, reader)).containsExactly(new Delivery(0, 1, 1, 0));
    }

    @Example
    void aDelayThatIsSetLaterDoesNotApplyToADeliveredRecord() {
        var reader = new Reader(List.of(new Batch(1, 9_000, List.of(new Run(0, 1)))));
        acquire(A, 1, reader);

        run.queue.advance(new QueuePolicy(100, 100, 5, 10, 50), 100);

        assertThat(acquire(A, 1, reader)).containsExactly(new Delivery(0, 1, 2, 0));
    }

    @Example
    void theFourthDeliveryOfABatchHasHalfOfIt() {
        var kafka = new Worker("kafka", /* sessionBound= */ true);
        for (int count = 1; count <= 3; count++) {
            assertThat(acquire(kafka, 500, records(100))).containsExactly(new Delivery(0, 100, count, 0));
            run.queue.release(kafka);
        }

        assertThat(acquire(kafka, 500, records(100))).containsExactly(new Delivery(0, 50, 4, 0));
    }

    /** Kafka 4.3.2 has 15 dead ones too. */
    @Example
    void afterFourRestartsOfAConsumerHalfOfTheJobsHaveAnAttemptToSpare() {
        var kafka = new Worker("kafka", /* sessionBound= */ true);
        for (int restart = 0; restart < 4; restart++) {
            acquire(kafka, 500, records(300));
            run.queue.release(kafka);
        }
        Set<Long> failed = new HashSet<>();
        for (var got = acquire(kafka, 500, records(300)); !got.isEmpty(); got = acquire(kafka, 500, records(300))) {
            got.stream()
                    .flatMapToLong(each -> LongStream.range(each.first(), each.end()))
                    .forEach(offset -> {
                        var type = offset % 10 == 0 && failed.add(offset)
                                ? Acknowledgement.Type.RELEASE
                                : Acknowledgement.Type.ACCEPT;
                        run.queue.acknowledge(kafka, List.of(new Acknowledgement(offset, offset + 1, type, 0, 0)));
                    });
        }

        assertThat(run.queue.status(300, 300, false).getCounts())
                .isEqualTo(QueueCounts.newBuilder().setDead(15).build());
    }

    @Example
    void scatteredFailuresTakeAFewBytesEachHoldUpNoOtherRecordAndCanAllBeRetried() {
        int failures = 5_000;
        Reader log = records(3 * failures + 1);
        failScattered(failures, log);

        assertThat(run.leader.get("jobs").heapBytes()).isLessThan(2L * failures * 8);
        assertThat(acquire(A, 10, log)).containsExactly(new Delivery(3L * failures, 3L * failures + 1, 1, 0));
        assertThat(run.queue.status(Long.MAX_VALUE, log.endOffset(), false).getCounts())
                .isEqualTo(QueueCounts.newBuilder()
                        .setInFlight(1)
                        .setDelayed(failures)
                        .setDead(failures)
                        .build());
        long retried = 0;
        long from = 0;
        do {
            assertThat(run.queue.dead(from).getRanges(0).getFirstOffset()).isEqualTo(3 * retried + 1);
            RetryDeadRecordsResponse page = run.queue.retryDead(from, Long.MAX_VALUE);
            retried += page.getRecords();
            from = page.getNextOffset();
        } while (from != 0);
        assertThat(retried).isEqualTo(failures);
        assertThat(run.leader.get("jobs").heapBytes()).isLessThan(2L * failures * 8);
        assertThat(new PartitionQueues(run.follower.toProto(), 0).toProto()).isEqualTo(run.leader.toProto());
    }

    @Example
    void whileTheHeapIsShortAQueueSlowsDownThenStopsAndSaysSoButForgetsNothing() {
        var demand = new Demand(A, 10, false, LastDelivery.NEVER);
        Reader log = records(100_000);
        assertThat(run.queue.acquire(demand, log, true).deliveries()).containsExactly(new Delivery(0, 1, 1, 0));
        run.queue.release(A);

        failScattered(10_000, log);

        assertThat(run.queue.acquire(demand, log, true).deliveries()).isEmpty();
        assertThat(run.queue.status(Long.MAX_VALUE, log.endOffset(), true).getCounts())
                .returns(10_000L, QueueCounts::getDead)
                .returns(QueueCounts.Limit.LIMIT_HEAP, QueueCounts::getLimit);
        run.queue.retryDead(1, 2);
        assertThat(run.queue.acquire(demand, log, true).deliveries()).containsExactly(new Delivery(1, 2, 1, 0));
    }

    /** Of each three records one waits for a retry, one dies, and one is finished. */
    private void failScattered(int times, Reader log) {
        for (long first = 0; first < 3L * times; first += 3) {
            acquire(A, 3, log);
            run.queue.acknowledge(
                    A,
                    List.of(
                            new Acknowledgement(first, first + 1, Acknowledgement.Type.RELEASE, 0, 600_000 + first),
                            new Acknowledgement(first + 1, first + 2, Acknowledgement.Type.REJECT, 0, 0),
                            new Acknowledgement(first + 2, first + 3, Acknowledgement.Type.ACCEPT, 0, 0)));
        }
    }

    private List<Delivery> acquire(Worker worker, int maxRecords, Reader reader) {
        return run.queue
                .acquire(new Demand(worker, maxRecords, false, LastDelivery.PREFERRED), reader, false)
                .deliveries();
    }

    private static Reader records(long count) {
        return new Reader(List.of(new Batch(count, 0, List.of(new Run(0, count)))));
    }

    private record Reader(List<Batch> log) implements QueueReader {
        @Override
        public long endOffset() {
            return log.isEmpty() ? 0 : log.get(log.size() - 1).end();
        }

        @Override
        public Optional<Batch> read(long offset) {
            return log.stream().filter(batch -> batch.end() > offset).findFirst();
        }

        @Override
        public boolean keep() {
            return true;
        }
    }
}
