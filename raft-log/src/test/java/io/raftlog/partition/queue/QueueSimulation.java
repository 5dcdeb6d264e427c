package io.raftlog.partition.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftlog.partition.queue.Acquisition.Delivery;
import io.raftlog.partition.queue.Demand.LastDelivery;
import io.raftlog.partition.queue.QueueReader.Batch;
import io.raftlog.partition.queue.QueueReader.Run;
import io.raftlog.partition.v1.QueueChange;
import io.raftlog.partition.v1.StoredQueues;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.QueueCounts;
import io.raftlog.protocol.v1.QueueStatus;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * Runs random operations on a {@link LedQueue}, and on a model that has one entry for each offset. Times are multiples of 10 ms,
 * so that an operation often meets a deadline exactly.
 *
 * <p>Confined to one thread.
 */
final class QueueSimulation {
    private static final String QUEUE = "jobs";
    static final Worker A = new Worker("a", /* sessionBound= */ false);
    private static final List<Worker> WORKERS =
            List.of(A, new Worker("b", /* sessionBound= */ false), new Worker("c", /* sessionBound= */ true));
    private static final String NOBODY = "";
    private static final String INHERITED = "a worker of an earlier leader";

    private enum Fate {
        OPEN,
        FINISHED,
        REJECTED,
        EXHAUSTED,
        DELETED
    }

    /** A batch of the log. {@code end} is exclusive. */
    private record Written(int first, int end, long timestamp) {}

    private static final class Entry {
        final int offset;
        final Written batch;
        boolean hasRecord;
        Fate fate = Fate.OPEN;
        int deliveries;
        int retries;
        int excused;
        boolean sessionBound;
        boolean released;
        long notBefore;
        String holder = NOBODY;
        long deadline;

        Entry(int offset, Written batch, boolean hasRecord) {
            this.offset = offset;
            this.batch = batch;
            this.hasRecord = hasRecord;
        }

        boolean isDead() {
            return fate == Fate.REJECTED || fate == Fate.EXHAUSTED;
        }

        void lock(String worker, long until) {
            holder = worker;
            deadline = until;
        }

        void end(Fate last) {
            fate = last;
            lock(NOBODY, 0);
        }

        @Override
        public String toString() {
            return "offset " + offset;
        }
    }

    /** What a worker has acquired. It may acknowledge that at any later time, and more than once. */
    private record Receipt(Worker worker, Delivery delivery) {}

    /** The log for one acquisition, which may read and keep only so many batches. */
    private final class Reader implements QueueReader {
        final int endOffset;
        final int maxReads;
        final int maxKept;
        final Set<Written> read = new HashSet<>();
        final Set<Written> kept = new HashSet<>();
        int position;
        boolean hasReadEnough;
        boolean isFull;

        Reader(int endOffset, int maxReads, int maxKept) {
            this.endOffset = endOffset;
            this.maxReads = maxReads;
            this.maxKept = maxKept;
        }

        @Override
        public long endOffset() {
            return endOffset;
        }

        @Override
        public Optional<Batch> read(long offset) {
            assertThat(offset)
                    .as("the offset of a read")
                    .isBetween((long) Math.max(position, logStart), endOffset - 1L);
            position = (int) offset;
            Written batch = model.get(position).batch;
            read.add(batch);
            hasReadEnough = read.size() > maxReads;
            return hasReadEnough
                    ? Optional.empty()
                    : Optional.of(new Batch(batch.end(), batch.timestamp(), runsOf(batch)));
        }

        @Override
        public boolean keep() {
            Written batch = model.get(position).batch;
            if (kept.size() < maxKept) {
                kept.add(batch);
            }
            isFull = !kept.contains(batch);
            return !isFull;
        }
    }

    final PartitionQueues follower = new PartitionQueues(StoredQueues.getDefaultInstance(), 0);
    PartitionQueues leader;
    LedQueue queue;

    private final SplittableRandom random;
    private final List<Entry> model = new ArrayList<>();
    private final List<Receipt> receipts = new ArrayList<>();

    /** One of the rare operations, which this run does often. */
    private final int frequent;

    private QueuePolicy policy;
    private int logStart;

    /** The first offset that no acquisition has passed. */
    private int next;

    private long deleted;
    private long now = 1_000;
    private boolean isLevel1 = true;
    private boolean prefersNew;

    QueueSimulation(long seed) {
        random = new SplittableRandom(seed);
        frequent = random.nextInt(8, 14);
        policy = anyPolicy();
        follower.evolve(QueueChange.newBuilder()
                .setQueue(QUEUE)
                .setReset(QueueChange.Reset.getDefaultInstance())
                .build());
        failOver();
    }

    void raiseLevel() {
        QueueChange raise = QueueChange.newBuilder().setLevel(2).build();
        leader.evolve(raise);
        follower.evolve(raise);
        isLevel1 = false;
    }

    void step() {
        if (oneIn(20)) {
            raiseLevel();
        }
        switch (oneIn(8) ? frequent : random.nextInt(32)) {
            case 0, 1, 2, 3 -> append();
            case 4, 5, 6, 7 -> now += 10L * random.nextInt(12);
            case 8 -> failOver();
            case 9 -> disconnect(any(WORKERS));
            case 10 -> trim();
            case 11 -> retryDead();
            case 12 -> compact();
            case 13 -> policy = oneIn(2) ? anyPolicy() : policy;
            case 14, 15 -> status(anyOffset(), anyEndOffset());
            case 16, 17, 18, 19, 20, 21, 22, 23, 24 ->
                acquire(
                        new Demand(any(WORKERS), random.nextInt(7), oneIn(2), anyLastDelivery()),
                        new Reader(anyEndOffset(), anyLimit(), anyLimit()));
            default -> acknowledge();
        }
        check();
    }

    private boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }

    private <T> T any(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private QueuePolicy anyPolicy() {
        return new QueuePolicy(
                any(List.of(60, 100)),
                any(List.of(60, 140)),
                2 + random.nextInt(4),
                any(List.of(1, 3, 6, 12, 40)),
                oneIn(2) ? 0 : 70);
    }

    private LastDelivery anyLastDelivery() {
        return oneIn(6) ? LastDelivery.ONLY : oneIn(2) ? LastDelivery.NEVER : LastDelivery.PREFERRED;
    }

    private int anyOffset() {
        return random.nextInt(model.size() + 1);
    }

    /** An open transaction or a new leader's commit index may hide the end of the log. */
    private int anyEndOffset() {
        return model.isEmpty() || !oneIn(6) ? model.size() : any(model).batch.end();
    }

    private int anyLimit() {
        return oneIn(8) ? random.nextInt(3) : Integer.MAX_VALUE;
    }

    private List<Entry> select(Predicate<Entry> test) {
        return model.stream().filter(test).toList();
    }

    private boolean isUnfinished(Entry entry) {
        return entry.fate == Fate.OPEN && entry.offset < next;
    }

    private int charged(Entry entry) {
        return entry.deliveries - entry.retries - entry.excused;
    }

    private boolean isExhausted(Entry entry) {
        return charged(entry) >= policy.deliveryLimit();
    }

    private boolean isLast(Entry entry) {
        return charged(entry) == policy.deliveryLimit() - 1;
    }

    private boolean isSuspect(Entry entry) {
        return charged(entry) >= suspectCharge();
    }

    private int suspectCharge() {
        return Math.max(2, (int) Math.ceil(policy.deliveryLimit() / 2.0));
    }

    private boolean isHeld(Entry entry) {
        return entry.fate == Fate.OPEN && !entry.holder.equals(NOBODY);
    }

    private long freeAt(Entry entry) {
        return Math.max(entry.deadline, entry.notBefore);
    }

    private int room() {
        return policy.maxLocks()
                - select(entry -> isHeld(entry) && !entry.holder.equals(INHERITED))
                        .size();
    }

    private int startOffset() {
        return select(this::isUnfinished).stream()
                .mapToInt(entry -> entry.offset)
                .min()
                .orElse(next);
    }

    private List<Run> runsOf(Written batch) {
        List<Run> runs = new ArrayList<>();
        for (int offset = batch.first(); offset < batch.end(); offset++) {
            if (model.get(offset).hasRecord) {
                boolean continues = offset > batch.first() && model.get(offset - 1).hasRecord;
                runs.add(new Run(continues ? runs.remove(runs.size() - 1).first() : offset, offset + 1L));
            }
        }
        return runs;
    }

    /** The clock of a producer may be behind or ahead. */
    private void append() {
        long timestamp = now + (oneIn(3) ? any(List.of(-100, -70, 30, 70, 80, 900)) : 0);
        var batch = new Written(model.size(), model.size() + 1 + random.nextInt(5), timestamp);
        boolean isAborted = oneIn(8);
        while (model.size() < batch.end()) {
            model.add(new Entry(model.size(), batch, !isAborted && !oneIn(6)));
        }
    }

    /** Compaction also removes records that were delivered. */
    private void compact() {
        List<Entry> unfinished = select(this::isUnfinished);
        if (!unfinished.isEmpty()) {
            any(unfinished).hasRecord = false;
        }
    }

    private void trim() {
        logStart = Math.min(model.size(), logStart + random.nextInt(5));
        leader.advanceLogStart(logStart);
        follower.advanceLogStart(logStart);
        next = Math.max(next, logStart);
        for (Entry entry : model.subList(0, logStart)) {
            deleted += entry.fate == Fate.OPEN || (entry.isDead() && !isLevel1) ? 1 : 0;
            entry.fate = Fate.DELETED;
        }
    }

    /** The new leader begins from a checkpoint. */
    private void failOver() {
        leader = new PartitionQueues(follower.toProto(), logStart);
        queue = new LedQueue(
                leader,
                QUEUE,
                range -> follower.evolve(QueueChange.newBuilder()
                        .setQueue(QUEUE)
                        .addRanges(range)
                        .build()),
                policy,
                now);
        prefersNew = false;
        select(this::isHeld).forEach(entry -> entry.lock(INHERITED, now + policy.lockMs(entry.sessionBound)));
    }

    /** Begins a request. */
    private void advance() {
        queue.advance(policy, now);
        for (Entry entry : select(each -> isHeld(each) && each.deadline <= now)) {
            entry.excused += entry.holder.equals(INHERITED) && entry.sessionBound ? 1 : 0;
            release(entry);
        }
        select(entry -> isUnfinished(entry) && !isHeld(entry) && isExhausted(entry))
                .forEach(entry -> entry.end(Fate.EXHAUSTED));
    }

    private void release(Entry entry) {
        entry.lock(NOBODY, 0);
        entry.released = true;
        entry.sessionBound = false;
        if (isExhausted(entry)) {
            entry.end(Fate.EXHAUSTED);
        }
    }

    private void disconnect(Worker worker) {
        advance();
        List<Entry> held = select(entry -> isHeld(entry) && entry.holder.equals(worker.id()));
        assertThat(queue.release(worker)).as("whether the worker had records").isEqualTo(!held.isEmpty());
        held.forEach(this::release);
    }

    private void retryDead() {
        advance();
        long first = oneIn(2) ? 0 : anyOffset();
        long end = oneIn(2) ? Long.MAX_VALUE : anyOffset();
        List<Entry> dead = select(entry -> entry.isDead() && entry.offset >= first && entry.offset < end);

        assertThat(queue.retryDead(first, end).getRecords())
                .as("the retried records")
                .isEqualTo(dead.size());

        dead.forEach(entry -> model.set(entry.offset, new Entry(entry.offset, entry.batch, entry.hasRecord)));
    }

    private void status(int dueOffset, int endOffset) {
        advance();
        QueueCounts.Builder counts =
                QueueCounts.newBuilder().setDead(select(Entry::isDead).size()).setDeleted(deleted);
        for (Entry entry : select(each -> each.fate == Fate.OPEN && each.offset < Math.max(next, endOffset))) {
            if (isHeld(entry)) {
                counts.setInFlight(counts.getInFlight() + 1);
            } else if (entry.offset < next ? entry.notBefore > now : entry.offset >= dueOffset) {
                counts.setDelayed(counts.getDelayed() + 1);
            } else {
                counts.setWaiting(counts.getWaiting() + 1);
            }
        }

        if (room() <= 0 && counts.getWaiting() > 0) {
            counts.setLimit(QueueCounts.Limit.LIMIT_RECORD_LOCKS);
        }
        assertThat(queue.status(dueOffset, endOffset, /* heapIsShort= */ false))
                .isEqualTo(QueueStatus.newBuilder()
                        .setStartOffset(startOffset())
                        .setOldestOffset(select(Entry::isDead).stream()
                                .mapToInt(entry -> entry.offset)
                                .reduce(startOffset(), Math::min))
                        .setLogStartOffset(logStart)
                        .setEndOffset(endOffset)
                        .setCounts(counts)
                        .build());
    }

    /**
     * The records that a worker may get, the oldest first.
     *
     * @param wanted how many of them it gets
     * @param dueMs when to ask again, if the offer ends at a young batch or leaves records out; else {@link Long#MAX_VALUE}
     */
    private record Offer(List<Entry> records, int wanted, boolean wholeBatches, long dueMs) {}

    private Offer offer(Demand demand, boolean alone, boolean skipsRetries, int endOffset) {
        int room = Math.max(0, room());
        List<Entry> free = select(each ->
                isFree(each, endOffset) && isLast(each) == alone && room > 0 && !(skipsRetries && each.offset < next));
        if (alone) {
            return new Offer(withRecords(free), Math.min(1, demand.maxRecords()), false, Long.MAX_VALUE);
        }
        List<Entry> records = new ArrayList<>();
        long dueMs = skipsRetries ? now : Long.MAX_VALUE;
        for (Entry entry : free) {
            if (isSuspect(entry) && records.isEmpty()) {
                List<Entry> suspects = free.stream()
                        .dropWhile(each -> each.offset < entry.offset)
                        .takeWhile(this::isSuspect)
                        .toList();
                int portion = Math.min(suspects.size(), Math.min(room, demand.maxRecords()));
                for (int charge = suspectCharge(); charge <= charged(entry); charge++) {
                    portion /= 2;
                }

                return new Offer(
                        withRecords(suspects), Math.min(demand.maxRecords(), Math.max(1, portion)), false, now);
            }
            if (isSuspect(entry) || records.size() == room) {
                break;
            }
            if (entry.offset >= next && isYoung(entry.batch)) {
                if (!isFromTheFuture(entry.batch)) {
                    dueMs = Math.min(dueMs, Math.min(entry.batch.timestamp(), now) + policy.delayMs());
                    break;
                }
            } else if (entry.hasRecord) {
                records.add(entry);
            }
        }
        return new Offer(records, demand.maxRecords(), demand.wholeBatches(), dueMs);
    }

    private static List<Entry> withRecords(List<Entry> entries) {
        return entries.stream().filter(entry -> entry.hasRecord).toList();
    }

    private boolean isFree(Entry entry, int endOffset) {
        return entry.fate == Fate.OPEN && freeAt(entry) <= now && entry.offset < endOffset;
    }

    private boolean isYoung(Written batch) {
        return policy.delayMs() > 0
                && batch.timestamp() + policy.delayMs() > now
                && !runsOf(batch).isEmpty();
    }

    private boolean isFromTheFuture(Written batch) {
        return isYoung(batch) && batch.timestamp() > now + policy.delayMs();
    }

    private Acquisition acquire(Demand demand, Reader reader) {
        advance();
        int room = room();
        boolean lastWaits = room > 0
                && !select(entry -> isFree(entry, reader.endOffset) && isLast(entry))
                        .isEmpty();
        boolean alone = demand.lastDelivery() == LastDelivery.ONLY
                || (demand.lastDelivery() == LastDelivery.PREFERRED && lastWaits);
        boolean takesTurn = !alone && room > 0 && demand.maxRecords() > 0;
        boolean skipsRetries = takesTurn && prefersNew && next < reader.endOffset;
        Offer offer = offer(demand, alone, skipsRetries, reader.endOffset);

        Acquisition got = queue.acquire(demand, reader, /* heapIsShort= */ false);

        List<Entry> taken = got.deliveries().stream()
                .flatMap(delivery -> model.subList((int) delivery.first(), (int) delivery.end()).stream())
                .toList();
        checkTaken(taken, offer.records(), offer.wanted(), offer.wholeBatches(), reader);
        if (takesTurn) {
            prefersNew = taken.stream().anyMatch(entry -> entry.offset < next && !entry.released && !isSuspect(entry));
        }
        pass(taken, reader.endOffset);
        int lastTaken = taken.isEmpty() || skipsRetries ? 0 : taken.get(taken.size() - 1).offset;
        assertThat(select(entry ->
                        isFree(entry, lastTaken) && !entry.hasRecord && entry.deliveries > 0 && isLast(entry) == alone))
                .as("the compacted records that were passed, and are not finished")
                .isEmpty();
        List<Delivery> deliveries = deliver(taken, demand.worker());
        assertThat(got.deliveries()).as("the delivery counts and their ranges").isEqualTo(deliveries);
        boolean available =
                reader.hasReadEnough ? !taken.isEmpty() : !offer.records().isEmpty();
        assertThat(got)
                .isEqualTo(new Acquisition(
                        deliveries, available, alone && !taken.isEmpty(), lastWaits && !alone, got.dueMs()));
        if (!available) {
            long dueMs = select(entry -> isUnfinished(entry) && (isHeld(entry) || room > 0)).stream()
                    .mapToLong(this::freeAt)
                    .filter(time -> time > now)
                    .reduce(reader.hasReadEnough || (alone && lastWaits) ? now : offer.dueMs(), Math::min);
            assertThat(got.dueMs())
                    .as("a worker neither oversleeps nor spins")
                    .isBetween(Math.min(dueMs, now + 1), dueMs);
        }
        return got;
    }

    private void checkTaken(List<Entry> taken, List<Entry> offered, int wanted, boolean wholeBatches, Reader reader) {
        assertThat(taken)
                .as("the oldest available records")
                .isEqualTo(offered.subList(0, Math.min(taken.size(), offered.size())));
        assertThat(reader.kept)
                .as("the batches of the response")
                .isEqualTo(Set.copyOf(taken.stream().map(entry -> entry.batch).toList()));
        if (!reader.hasReadEnough && !reader.isFull) {
            assertThat(taken.size())
                    .as("an available record is delivered, whatever else is unfinished")
                    .isGreaterThanOrEqualTo(Math.min(wanted, offered.size()));
        }
        if (taken.isEmpty()) {
            return;
        }
        Entry last = taken.get(taken.size() - 1);
        if (taken.size() > wanted) {
            assertThat(wholeBatches && wanted > 0 && last.batch.equals(taken.get(wanted - 1).batch))
                    .as("only the rest of a batch exceeds the demand")
                    .isTrue();
        }
        if (wholeBatches && last.offset >= next && taken.size() < offered.size()) {
            assertThat(offered.get(taken.size()).batch)
                    .as("the batch that is left")
                    .isNotEqualTo(last.batch);
        }
    }

    /**
     * Follows the queue past the offsets that it has not delivered: it may finish those without a record, and set a batch from the
     * future aside.
     */
    private void pass(List<Entry> taken, int endOffset) {
        QueueState state = leader.get(QUEUE);
        for (Entry entry : select(each -> isFree(each, endOffset) && each.offset < state.next())) {
            if (entry.offset >= next && isFromTheFuture(entry.batch)) {
                entry.notBefore = entry.batch.timestamp() + policy.delayMs();
            } else if (entry.hasRecord) {
                assertThat(entry.offset < next || taken.contains(entry))
                        .as("a record is not passed")
                        .isTrue();
            } else if (state.waiting()
                    .within(entry.offset, entry.offset + 1L)
                    .findAny()
                    .isEmpty()) {
                entry.end(Fate.FINISHED);
            }
        }
        next = Math.max(next, (int) state.next());
    }

    /** Locks the records, and returns their deliveries in as few ranges as possible. */
    private List<Delivery> deliver(List<Entry> taken, Worker worker) {
        List<Delivery> deliveries = new ArrayList<>();
        for (Entry entry : taken) {
            entry.deliveries++;
            entry.notBefore = 0;
            entry.sessionBound = worker.sessionBound() && !isLevel1;
            lock(entry, worker);
            long first = entry.offset;
            if (!deliveries.isEmpty()) {
                Delivery last = deliveries.get(deliveries.size() - 1);
                if (last.end() == first && last.count() == entry.deliveries && last.retries() == entry.retries) {
                    first = deliveries.remove(deliveries.size() - 1).first();
                }
            }
            deliveries.add(new Delivery(first, entry.offset + 1L, entry.deliveries, entry.retries));
        }
        deliveries.forEach(delivery -> receipts.add(new Receipt(worker, delivery)));
        return deliveries;
    }

    private void lock(Entry entry, Worker worker) {
        entry.released = false;
        entry.lock(worker.id(), now + policy.lockMs(worker.sessionBound()));
    }

    /** Most requests are about recent deliveries. Others are late or repeated, come from another worker, or name any offsets. */
    private void acknowledge() {
        if (receipts.isEmpty()) {
            return;
        }
        List<Receipt> recent = receipts.subList(oneIn(5) ? 0 : Math.max(0, receipts.size() - 3), receipts.size());
        Worker worker = any(recent).worker();
        List<Receipt> own =
                recent.stream().filter(each -> each.worker().equals(worker)).toList();
        List<Acknowledgement> all = new ArrayList<>();
        do {
            all.add(anyAcknowledgement(any(own).delivery()));
        } while (oneIn(4));
        acknowledge(oneIn(8) ? any(WORKERS) : worker, all);
    }

    private Acknowledgement anyAcknowledgement(Delivery delivery) {
        long first = oneIn(2) ? delivery.first() : random.nextLong(delivery.first(), delivery.end());
        long end = oneIn(2) ? delivery.end() : random.nextLong(first, delivery.end()) + 1;
        if (oneIn(5)) {
            first += random.nextInt(-2, 2);
            end += random.nextInt(-1, 3);
        }
        return new Acknowledgement(
                first,
                end,
                oneIn(3) ? Acknowledgement.Type.RELEASE : any(List.of(Acknowledgement.Type.values())),
                oneIn(4) ? 0 : oneIn(8) ? 1 + random.nextInt(3) : delivery.count(),
                oneIn(4) ? 50 : 0);
    }

    private void acknowledge(Worker worker, List<Acknowledgement> all) {
        advance();
        Optional<ErrorCode> expected = refusalOf(worker, all);
        boolean wakes = room() <= 0 || all.stream().anyMatch(each -> each.type() == Acknowledgement.Type.RELEASE);
        Optional<ErrorCode> refusal = Optional.empty();
        boolean woke = false;

        try {
            woke = queue.acknowledge(worker, all);
        } catch (QueueRefusedException e) {
            refusal = Optional.of(e.refusal().code());
        }

        assertThat(refusal).as("the refusal of %s", all).isEqualTo(expected);
        if (refusal.isEmpty()) {
            assertThat(woke).as("whether waiting workers are woken").isEqualTo(wakes);
            for (Acknowledgement each : all) {
                entriesOf(each).stream().filter(this::isUnfinished).forEach(entry -> apply(worker, each, entry));
            }
        }
    }

    private List<Entry> entriesOf(Acknowledgement acknowledgement) {
        return model.subList((int) acknowledgement.first(), (int) acknowledgement.end());
    }

    private Optional<ErrorCode> refusalOf(Worker worker, List<Acknowledgement> all) {
        Set<Entry> named = new HashSet<>();
        for (Acknowledgement each : all) {
            if (each.first() < 0 || each.end() <= each.first() || each.end() > next) {
                return Optional.of(ErrorCode.INVALID_REQUEST);
            }
            if (!entriesOf(each).stream().allMatch(entry -> named.add(entry) && allows(worker, each, entry))) {
                return Optional.of(ErrorCode.RECORD_NOT_ACQUIRED);
            }
        }
        return Optional.empty();
    }

    private boolean allows(Worker worker, Acknowledgement sent, Entry entry) {
        if (entry.fate != Fate.OPEN) {
            return switch (sent.type()) {
                case ACCEPT -> !entry.isDead();
                case REJECT -> true;
                case RELEASE, RENEW -> entry.offset < startOffset();
            };
        }
        if (!isHeld(entry)) {
            return entry.released && entry.deliveries == sent.deliveries();
        }
        return entry.holder.equals(INHERITED)
                ? entry.deliveries == Math.max(1, sent.deliveries()) || (sent.deliveries() == 0 && entry.sessionBound)
                : entry.holder.equals(worker.id()) && (sent.deliveries() == 0 || sent.deliveries() == entry.deliveries);
    }

    private void apply(Worker worker, Acknowledgement sent, Entry entry) {
        switch (sent.type()) {
            case ACCEPT -> entry.end(Fate.FINISHED);
            case REJECT -> entry.end(Fate.REJECTED);
            case RENEW -> lock(entry, worker);
            case RELEASE -> {
                entry.retries += sent.delayMs() > 0 ? 1 : 0;
                release(entry);
                if (sent.delayMs() > 0) {
                    entry.released = false;
                    entry.notBefore = now + sent.delayMs();
                }
            }
        }
    }

    /** Calls nothing that expires locks, because that would hide an operation which forgets to. */
    private void check() {
        String worker = any(WORKERS).id();
        assertThat(queue.isHeldBy(worker::equals, now))
                .as("whether a worker has a lock")
                .isEqualTo(model.stream()
                        .anyMatch(entry -> isUnfinished(entry) && entry.holder.equals(worker) && entry.deadline > now));
        assertThat(queue.dead(0).getRangesList().stream()
                        .flatMap(range -> LongStream.range(range.getFirstOffset(), range.getEndOffset())
                                .mapToObj(offset -> new Dead(offset, range.getDeliveries(), range.getRejected())))
                        .toList())
                .isEqualTo(select(Entry::isDead).stream()
                        .map(entry -> new Dead(entry.offset, entry.deliveries, entry.fate == Fate.REJECTED))
                        .toList());
        assertThat(follower.toProto()).isEqualTo(leader.toProto());
    }

    private record Dead(long offset, int deliveries, boolean rejected) {}

    /** Every record is finished in the end, or dead. */
    void drain() {
        now += 1_000;
        var demand = new Demand(A, 5, false, LastDelivery.PREFERRED);
        for (int left = 3 * model.size(); left > 0 && startOffset() < model.size(); left--) {
            for (Delivery each : acquire(demand, new Reader(model.size(), Integer.MAX_VALUE, Integer.MAX_VALUE))
                    .deliveries()) {
                acknowledge(
                        A,
                        List.of(new Acknowledgement(
                                each.first(), each.end(), Acknowledgement.Type.ACCEPT, each.count(), 0)));
            }
        }
        assertThat(select(entry -> entry.fate == Fate.OPEN)).isEmpty();
        status(model.size(), model.size());
        check();
    }
}
