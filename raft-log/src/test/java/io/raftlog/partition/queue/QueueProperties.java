package io.raftlog.partition.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftlog.partition.queue.Acquisition.Delivery;
import io.raftlog.partition.queue.Demand.LastDelivery;
import io.raftlog.partition.queue.QueueReader.Batch;
import io.raftlog.partition.queue.QueueReader.Run;
import io.raftlog.partition.v1.QueueChange;
import io.raftlog.partition.v1.StoredQueues;
import io.raftlog.protocol.v1.DeadRange;
import io.raftlog.protocol.v1.QueueCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** Compares a queue with a model that has one entry for each offset, and a follower's state with the leader's. */
class QueueProperties {
    private static final String QUEUE = "jobs";
    private static final List<String> WORKERS = List.of("a", "b", "c");
    private static final int STEPS = 150;

    @Property(tries = 300)
    void aQueueDoesWhatTheModelAllows(@ForAll long seed) {
        var run = new Simulation(new Random(seed));
        for (int step = 0; step < STEPS; step++) {
            run.step();
        }
        run.drain();
    }

    @Example
    void aGapOfBillionsOfOffsetsIsOneStep() {
        var run = new Simulation(new Random(1));
        long far = 1L << 40;
        var reader = new Reader(List.of(
                new Batch(far, 0, List.of()), new Batch(far + 1, 0, List.of(new Run(far, far + 1)))));
        assertThat(run.queue
                        .acquire(new Demand("a", 10, false, LastDelivery.PREFERRED), run.policy, reader, 10_000)
                        .deliveries())
                .containsExactly(new Delivery(far, far + 1, 1, 0));
    }

    @Example
    void aTimestampInTheFutureDelaysOnlyItsOwnBatch() {
        var run = new Simulation(new Random(1));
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
    void toFreeHeapAllButTheNewestDeadRangesAreOnlyCounted() {
        var run = new Simulation(new Random(1));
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

    private enum Fate {
        OPEN,
        FINISHED,
        DEAD,
        NO_RECORD
    }

    private static final class Entry {
        Fate fate = Fate.OPEN;
        long timestamp;
        int deliveries;
        int retries;
        long notBefore;
        String holder = "";
        long deadline;

        /** An earlier leader has made the last delivery. */
        boolean inherited;
    }

    private static final class Simulation {
        final Random random;
        final QueuePolicy policy;
        final List<Batch> log = new ArrayList<>();
        final List<Entry> model = new ArrayList<>();
        final PartitionQueues follower = new PartitionQueues(StoredQueues.getDefaultInstance(), 0);
        PartitionQueues leader;
        LedQueue queue;
        int logStart;
        long now = 1_000;

        Simulation(Random random) {
            this.random = random;
            this.policy =
                    new QueuePolicy(100, 2 + random.nextInt(3), 3 + random.nextInt(30), random.nextBoolean() ? 0 : 70);
            follower.evolve(QueueChange.newBuilder()
                    .setQueue(QUEUE)
                    .setReset(QueueChange.Reset.getDefaultInstance())
                    .build());
            failOver();
        }

        void step() {
            switch (random.nextInt(20)) {
                case 0, 1, 2 -> append();
                case 3, 4 -> now += random.nextInt(120);
                case 5 -> failOver();
                case 6 -> disconnect(worker());
                case 7 -> trim();
                case 8 -> retryDead();
                case 9, 10, 11, 12, 13 ->
                    acquire(new Demand(
                            worker(),
                            1 + random.nextInt(6),
                            random.nextBoolean(),
                            List.of(LastDelivery.values()).get(random.nextInt(LastDelivery.values().length))));
                default -> acknowledge();
            }
            check();
        }

        String worker() {
            return WORKERS.get(random.nextInt(WORKERS.size()));
        }

        void append() {
            List<Run> runs = new ArrayList<>();
            for (int left = 1 + random.nextInt(5); left > 0; left--) {
                var entry = new Entry();
                entry.timestamp = now;
                if (random.nextInt(5) == 0) {
                    entry.fate = Fate.NO_RECORD;
                } else {
                    long first = !runs.isEmpty() && runs.get(runs.size() - 1).end() == model.size()
                            ? runs.remove(runs.size() - 1).first()
                            : model.size();
                    runs.add(new Run(first, model.size() + 1L));
                }
                model.add(entry);
            }
            log.add(new Batch(model.size(), now, runs));
        }

        /** The new leader begins from a checkpoint. */
        void failOver() {
            leader = new PartitionQueues(follower.toProto(), logStart);
            queue = new LedQueue(
                    leader,
                    QUEUE,
                    range -> follower.evolve(QueueChange.newBuilder()
                            .setQueue(QUEUE)
                            .addRanges(range)
                            .build()),
                    now);
            for (Entry entry : model) {
                entry.holder = "";
                entry.inherited = entry.deliveries > 0 && entry.notBefore == 0;
                entry.deadline = isExhausted(entry) ? now + policy.lockMs() : 0;
            }
        }

        void disconnect(String worker) {
            queue.release(worker, policy, now);
            model.stream().filter(entry -> entry.holder.equals(worker)).forEach(Simulation::unlock);
        }

        static void unlock(Entry entry) {
            entry.holder = "";
            entry.deadline = 0;
            entry.inherited = false;
        }

        void trim() {
            logStart = Math.min(model.size(), logStart + random.nextInt(2));
            leader.advanceLogStart(logStart);
            follower.advanceLogStart(logStart);
            model.subList(0, logStart).forEach(entry -> entry.fate = Fate.NO_RECORD);
        }

        void retryDead() {
            assertThat(queue.retryDead(0, Long.MAX_VALUE)).isEqualTo(count(entry -> entry.fate == Fate.DEAD));
            for (Entry entry : model) {
                if (entry.fate == Fate.DEAD) {
                    entry.fate = Fate.OPEN;
                    entry.deliveries = 0;
                    entry.retries = 0;
                    entry.notBefore = 0;
                    unlock(entry);
                }
            }
        }

        boolean isExhausted(Entry entry) {
            return entry.deliveries - entry.retries >= policy.deliveryLimit();
        }

        boolean isLast(Entry entry) {
            return entry.deliveries - entry.retries == policy.deliveryLimit() - 1;
        }

        boolean isFree(Entry entry) {
            return entry.fate == Fate.OPEN
                    && Math.max(entry.deadline, entry.notBefore) <= now
                    && entry.timestamp <= now - policy.delayMs();
        }

        long count(Predicate<Entry> test) {
            return model.stream().filter(test).count();
        }

        long unfinished() {
            return count(entry -> entry.fate == Fate.OPEN && entry.deliveries > 0);
        }

        List<Delivery> acquire(Demand demand) {
            boolean hasRoom = unfinished() < policy.maxUnfinished();
            Predicate<Entry> isHeld =
                    entry -> entry.fate == Fate.OPEN && entry.holder.equals(demand.worker()) && entry.deadline > now;
            assertThat(queue.isHeldBy(demand.worker()::equals, now)).isEqualTo(count(isHeld) > 0);
            boolean idle = demand.lastDelivery() != LastDelivery.NEVER;
            boolean takesOthers = demand.lastDelivery() != LastDelivery.ONLY;
            boolean isDue = count(entry ->
                            isFree(entry) && (isLast(entry) ? idle : takesOthers && (hasRoom || entry.deliveries > 0)))
                    > 0;
            Acquisition got = queue.acquire(demand, policy, new Reader(log), now);
            assertThat(got.records() > 0)
                    .as("an available record is delivered, whatever else is unfinished")
                    .isEqualTo(isDue);
            assertThat(demand.wholeBatches() || got.records() <= demand.maxRecords())
                    .isTrue();
            for (Delivery delivery : got.deliveries()) {
                for (Entry entry : model.subList((int) delivery.first(), (int) delivery.end())) {
                    assertThat(isFree(entry)).as("%s is available", delivery).isTrue();
                    assertThat(isLast(entry) ? got.records() == 1 && idle : takesOthers)
                            .as("a last delivery is alone")
                            .isTrue();
                    assertThat(delivery.count()).as("the delivery count").isEqualTo(++entry.deliveries);
                    unlock(entry);
                    entry.notBefore = 0;
                    entry.holder = demand.worker();
                    entry.deadline = now + policy.lockMs();
                }
            }
            assertThat(unfinished()).isLessThanOrEqualTo(policy.maxUnfinished());
            return got.deliveries();
        }

        void acknowledge() {
            int[] open = IntStream.range(0, model.size())
                    .filter(at -> model.get(at).fate == Fate.OPEN && model.get(at).deliveries > 0)
                    .toArray();
            if (open.length == 0) {
                return;
            }
            int offset = open[random.nextInt(open.length)];
            Entry entry = model.get(offset);
            String worker = entry.holder.isEmpty() || random.nextInt(5) == 0 ? worker() : entry.holder;
            int count = random.nextInt(5) == 0 ? random.nextInt(3) : entry.deliveries;
            Acknowledgement.Type type = random.nextBoolean()
                    ? Acknowledgement.Type.RELEASE
                    : List.of(Acknowledgement.Type.values()).get(random.nextInt(Acknowledgement.Type.values().length));
            var sent = List.of(new Acknowledgement(offset, offset + 1L, type, count, random.nextInt(4) == 0 ? 50 : 0));
            boolean holds = entry.inherited
                    ? Math.max(1, count) == entry.deliveries
                    : entry.holder.equals(worker) && (count == 0 || count == entry.deliveries);
            if (!holds) {
                assertThatThrownBy(() -> queue.acknowledge(worker, sent, policy, now))
                        .isInstanceOf(QueueRefusedException.class);
                return;
            }
            queue.acknowledge(worker, sent, policy, now);
            unlock(entry);
            switch (type) {
                case ACCEPT -> entry.fate = Fate.FINISHED;
                case REJECT -> entry.fate = Fate.DEAD;
                case RENEW -> {
                    entry.holder = worker;
                    entry.deadline = now + policy.lockMs();
                }
                case RELEASE -> {
                    entry.retries += sent.get(0).delayMs() > 0 ? 1 : 0;
                    entry.notBefore =
                            sent.get(0).delayMs() > 0 ? now + sent.get(0).delayMs() : 0;
                }
            }
        }

        void check() {
            model.stream()
                    .filter(entry -> entry.fate == Fate.OPEN && isExhausted(entry) && entry.deadline <= now)
                    .forEach(entry -> entry.fate = Fate.DEAD);
            QueueCounts counts =
                    queue.status(policy, model.size(), model.size(), now).getCounts();
            assertThat(counts.getInFlight()).isEqualTo(count(entry -> entry.fate == Fate.OPEN && entry.deadline > now));
            assertThat(counts.getDelayed()).isEqualTo(count(entry -> entry.fate == Fate.OPEN && entry.notBefore > now));
            assertThat(queue.dead().stream()
                            .flatMapToLong(range -> LongStream.range(range.getFirstOffset(), range.getEndOffset()))
                            .toArray())
                    .isEqualTo(IntStream.range(0, model.size())
                            .filter(at -> model.get(at).fate == Fate.DEAD)
                            .asLongStream()
                            .toArray());
            assertThat(follower.toProto()).isEqualTo(leader.toProto());
        }

        /** Every record is finished in the end, or dead. */
        void drain() {
            now += 1_000;
            check();
            var demand = new Demand("a", 5, false, LastDelivery.PREFERRED);
            for (List<Delivery> got = acquire(demand); !got.isEmpty(); got = acquire(demand)) {
                for (Delivery each : got) {
                    queue.acknowledge(
                            "a",
                            List.of(new Acknowledgement(
                                    each.first(), each.end(), Acknowledgement.Type.ACCEPT, each.count(), 0)),
                            policy,
                            now);
                    model.subList((int) each.first(), (int) each.end()).forEach(entry -> entry.fate = Fate.FINISHED);
                }
            }
            assertThat(count(entry -> entry.fate == Fate.OPEN)).isZero();
            assertThat(queue.status(policy, model.size(), model.size(), now).getStartOffset())
                    .isEqualTo(model.size());
        }
    }
}
