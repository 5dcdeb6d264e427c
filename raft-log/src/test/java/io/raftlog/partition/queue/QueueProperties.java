package io.raftlog.partition.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.partition.queue.Acquisition.Delivery;
import io.raftlog.partition.queue.Demand.LastDelivery;
import io.raftlog.partition.queue.QueueReader.Batch;
import io.raftlog.partition.queue.QueueReader.Run;
import io.raftlog.protocol.v1.DeadRange;
import io.raftlog.protocol.v1.QueueCounts;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Compares a queue with a model that has one entry for each offset, and a follower's state with the leader's. */
class QueueProperties {
    private static final int STEPS = 150;

    @Property(tries = 500)
    void aQueueDoesWhatTheModelAllows(@ForAll long seed) {
        var run = new QueueSimulation(seed);
        for (int step = 0; step < STEPS; step++) {
            run.step();
        }
        run.drain();
    }

    @Example
    void aGapOfBillionsOfOffsetsIsOneStep() {
        var run = new QueueSimulation(1);
        long far = 1L << 40;
        var reader = new Reader(List.of(
                new Batch(far, 0, List.of()), new Batch(far + 1, 0, List.of(new Run(far, far + 1)))));
        assertThat(run.queue
                        .acquire(
                                new Demand("a", 10, false, LastDelivery.PREFERRED),
                                new QueuePolicy(100, 5, 10, 0),
                                reader,
                                10_000)
                        .deliveries())
                .containsExactly(new Delivery(far, far + 1, 1, 0));
    }

    @Example
    void aTimestampInTheFutureDelaysOnlyItsOwnBatch() {
        var run = new QueueSimulation(1);
        var policy = new QueuePolicy(100_000, 5, 10, 100);
        var reader = new Reader(
                List.of(new Batch(1, 9_000, List.of(new Run(0, 1))), new Batch(2, 0, List.of(new Run(1, 2)))));
        var demand = new Demand("a", 10, false, LastDelivery.PREFERRED);

        assertThat(run.queue.acquire(demand, policy, reader, 1_000).deliveries())
                .containsExactly(new Delivery(1, 2, 1, 0));
        assertThat(run.queue.acquire(demand, policy, reader, 9_099).deliveries())
                .isEmpty();
        assertThat(run.queue.acquire(demand, policy, reader, 9_100).deliveries())
                .containsExactly(new Delivery(0, 1, 1, 0));
    }

    @Example
    void batchesFromTheFutureAreSetAsideOnlyUpToTheLimitOfUnfinishedRecords() {
        var run = new QueueSimulation(1);
        var reader = new Reader(LongStream.range(0, 10)
                .mapToObj(offset ->
                        new Batch(offset + 1, Long.MAX_VALUE - 1_000 * offset, List.of(new Run(offset, offset + 1))))
                .toList());

        Acquisition got = run.queue.acquire(
                new Demand("a", 10, false, LastDelivery.PREFERRED), new QueuePolicy(100, 5, 3, 100), reader, 1_000);

        assertThat(got.dueMs()).isEqualTo(1_100);
        assertThat(run.follower.toProto().getQueues(0).getRangesCount()).isEqualTo(3);
    }

    @Example
    void aRetriedDeadRecordThatLacksRoomDoesNotHoldUpARedelivery() {
        var run = new QueueSimulation(1);
        var reader = new Reader(List.of(new Batch(3, 0, List.of(new Run(0, 3)))));
        var demand = new Demand("a", 3, false, LastDelivery.NEVER);
        var policy = new QueuePolicy(100, 5, 3, 0);
        run.queue.acquire(demand, policy, reader, 0);
        run.queue.acknowledge("a", List.of(new Acknowledgement(0, 2, Acknowledgement.Type.REJECT, 1, 0)), policy, 0);
        run.queue.retryDead(0, 2);

        assertThat(run.queue
                        .acquire(demand, new QueuePolicy(100, 5, 2, 0), reader, 100)
                        .deliveries())
                .containsExactly(new Delivery(0, 1, 1, 0), new Delivery(2, 3, 2, 0));
    }

    @Example
    void aDelayThatIsSetLaterDoesNotApplyToADeliveredRecord() {
        var run = new QueueSimulation(1);
        var reader = new Reader(List.of(new Batch(1, 9_000, List.of(new Run(0, 1)))));
        var demand = new Demand("a", 1, false, LastDelivery.NEVER);
        run.queue.acquire(demand, new QueuePolicy(100, 5, 10, 0), reader, 0);

        assertThat(run.queue
                        .acquire(demand, new QueuePolicy(100, 5, 10, 50), reader, 100)
                        .deliveries())
                .containsExactly(new Delivery(0, 1, 2, 0));
    }

    @Example
    void toFreeHeapAllButTheNewestDeadRangesAreOnlyCounted() {
        var run = new QueueSimulation(1);
        var policy = new QueuePolicy(100, 5, 1_000, 0);
        var reader = new Reader(List.of(new Batch(300, 0, List.of(new Run(0, 300)))));
        run.queue.acquire(new Demand("a", 300, false, LastDelivery.NEVER), policy, reader, 0);
        run.queue.acknowledge(
                "a",
                LongStream.range(0, 300)
                        .mapToObj(offset -> new Acknowledgement(
                                offset,
                                offset + 1,
                                offset % 2 == 0 ? Acknowledgement.Type.REJECT : Acknowledgement.Type.ACCEPT,
                                1,
                                0))
                        .toList(),
                policy,
                0);

        run.queue.unlistDead();

        assertThat(run.queue.dead()).hasSize(100).first().returns(100L, DeadRange::getFirstOffset);
        assertThat(run.queue.status(policy, 300, 300, 0).getCounts())
                .returns(150L, QueueCounts::getDead)
                .returns(50L, QueueCounts::getUnlisted);
        assertThat(run.follower.toProto()).isEqualTo(run.leader.toProto());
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
