package io.raftlog.partition.queue;

import io.raftlog.partition.queue.Acquisition.Delivery;
import io.raftlog.partition.queue.QueueReader.Batch;
import io.raftlog.partition.queue.QueueReader.Run;
import io.raftlog.partition.queue.Ranges.Range;
import io.raftlog.partition.v1.QueueRange;
import io.raftlog.partition.v1.QueueRange.Status;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.DeadRange;
import io.raftlog.protocol.v1.ListDeadRecordsResponse;
import io.raftlog.protocol.v1.QueueCounts;
import io.raftlog.protocol.v1.QueueStatus;
import io.raftlog.protocol.v1.RetryDeadRecordsResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides on the leader what becomes of a queue's records. It changes the speculative state at once, and passes each change
 * on to be replicated. Only the locks are its own: which worker holds a record, and until when. A new leader inherits the held
 * records without their workers, and leaves each to its worker for one lock duration.
 *
 * <p>Not thread-safe. Times are in milliseconds since 1970. Call {@link #advance} before the other methods of a request.
 */
public final class LedQueue {
    /** The holder of the records that an earlier leader has delivered, until their workers renew them. */
    private static final String INHERITED = "";

    /** The most ranges of dead records that one request lists or retries. */
    private static final int MAX_DEAD_RANGES = 1_000;

    /** While the heap is short, a queue whose waiting and dead records take more than this delivers no new record. */
    private static final int MAX_BYTES_WHILE_HEAP_IS_SHORT = 32 << 10;

    private record Lock(String holder, boolean sessionBound, long deadlineMs) {
        boolean isInherited() {
            return holder.equals(INHERITED);
        }
    }

    private final PartitionQueues queues;
    private final QueueState state;
    private final Consumer<QueueRange> changes;

    /** Has exactly the records that are held. */
    private final Ranges<Lock> locks = new Ranges<>();

    /** The part of {@link #locks} that is inherited. */
    private final Ranges<Boolean> inherited = new Ranges<>();

    private QueuePolicy policy;
    private long nowMs;

    /** No lock expires before this time. */
    private long nextExpiryMs = Long.MAX_VALUE;

    /** No waiting record has reached this delivery limit. */
    private int enforcedLimit = Integer.MAX_VALUE;

    /** Whether the next acquisition takes new records, although retries are due. */
    private boolean prefersNew;

    /** @param changes receives each change, which must be committed before a worker learns of it */
    public LedQueue(PartitionQueues queues, String name, Consumer<QueueRange> changes, QueuePolicy policy, long nowMs) {
        this.queues = queues;
        this.state = queues.get(name);
        this.changes = changes;
        this.policy = policy;
        this.nowMs = nowMs;
        for (Range<Progress> range : state.held().all()) {
            lock(range.first(), range.end(), new Worker(INHERITED, range.value().sessionBound()));
            inherited.put(range.first(), range.end(), true);
        }
    }

    /** See {@link QueueState#owner}. */
    public String owner() {
        return state.owner();
    }

    /**
     * Sets the policy and the time, and ends the deliveries whose locks have expired. No worker needs to be woken, because each
     * waits only until {@link Acquisition#dueMs}.
     */
    public void advance(QueuePolicy current, long timeMs) {
        policy = current;
        nowMs = timeMs;
        unlock(0, queues.logStartOffset());
        if (nextExpiryMs <= nowMs) {
            endDeliveries(lock -> lock.deadlineMs() <= nowMs);
            nextExpiryMs = locks.all().stream()
                    .mapToLong(lock -> lock.value().deadlineMs())
                    .min()
                    .orElse(Long.MAX_VALUE);
        }
        if (state.isCopied()) {
            // A change would end the copying, although no worker has come yet.
            return;
        }
        if (policy.deliveryLimit() < enforcedLimit) {
            for (var range = firstExhausted(0);
                    range.isPresent();
                    range = firstExhausted(range.get().end())) {
                set(range.get(), range.get().value().dead(Status.EXHAUSTED));
            }
        }
        enforcedLimit = policy.deliveryLimit();
    }

    private Optional<Range<Progress>> firstExhausted(long from) {
        return state.waiting().firstDue(from, Long.MAX_VALUE, policy.deliveryLimit(), any -> true);
    }

    private void set(Range<?> range, Progress progress) {
        set(range.first(), range.end(), progress);
    }

    private void set(long first, long end, Progress progress) {
        if (first < end) {
            QueueRange range = progress.toProto(first, end);
            state.evolve(range, queues.logStartOffset());
            unlock(first, end);
            changes.accept(range);
        }
    }

    private void lock(long first, long end, Worker worker) {
        long deadlineMs = nowMs + policy.lockMs(worker.sessionBound());
        locks.put(first, end, new Lock(worker.id(), worker.sessionBound(), deadlineMs));
        inherited.remove(first, end);
        nextExpiryMs = Math.min(nextExpiryMs, deadlineMs);
    }

    private void unlock(long first, long end) {
        locks.remove(first, end);
        inherited.remove(first, end);
    }

    /** Returns whether there were such locks. */
    private boolean endDeliveries(Predicate<Lock> selected) {
        List<Range<Lock>> ended =
                locks.all().stream().filter(lock -> selected.test(lock.value())).toList();
        for (Range<Lock> lock : ended) {
            for (Range<Progress> range : state.held().within(lock.first(), lock.end())) {
                // A session-bound worker had no way to acknowledge the record, so its silence says nothing about the
                // record.
                boolean isExcused = lock.value().isInherited() && range.value().sessionBound();
                release(range, isExcused ? range.value().excuse() : range.value());
            }
        }
        return !ended.isEmpty();
    }

    private void release(Range<?> range, Progress progress) {
        set(
                range,
                progress.charged() >= policy.deliveryLimit() ? progress.dead(Status.EXHAUSTED) : progress.released());
    }

    /**
     * Hands out available records, the oldest first. Retries and new records take turns. Offsets without a record are finished on
     * the way.
     *
     * @param heapIsShort whether the queue's owner has used up its share of the heap
     */
    public Acquisition acquire(Demand demand, QueueReader reader, boolean heapIsShort) {
        return new Search(demand, reader, heapIsShort).run();
    }

    /**
     * Applies all acknowledgements or none. To accept or reject a record again succeeds, so that a retry is safe.
     *
     * @return whether a waiting worker may find records now
     * @throws QueueRefusedException if a range is invalid, or the worker does not hold a record
     */
    public boolean acknowledge(Worker worker, List<Acknowledgement> all) {
        Ranges<Boolean> seen = new Ranges<>();
        for (Acknowledgement each : all) {
            if (each.first() < 0 || each.first() >= each.end() || each.end() > state.next()) {
                throw new QueueRefusedException(
                        ErrorCode.INVALID_REQUEST, offsets(each) + " are not among those that were handed out", "");
            }
            if (!seen.within(each.first(), each.end()).isEmpty() || !holds(worker, each)) {
                throw new QueueRefusedException(
                        ErrorCode.RECORD_NOT_ACQUIRED,
                        "the worker does not hold all of " + offsets(each),
                        "acknowledge or renew a record before its lock expires");
            }
            seen.put(each.first(), each.end(), true);
        }
        boolean wakes = room() <= 0;
        for (Acknowledgement each : all) {
            unfinished(each).toList().forEach(range -> apply(worker, each, range));
            wakes |= each.type() == Acknowledgement.Type.RELEASE;
        }
        return wakes;
    }

    private static String offsets(Acknowledgement acknowledgement) {
        return "the offsets " + acknowledgement.first() + " to " + (acknowledgement.end() - 1);
    }

    private static long recordCount(List<Range<Progress>> ranges) {
        long count = 0;
        for (Range<Progress> range : ranges) {
            count += range.size();
        }
        return count;
    }

    /** The unfinished records that an acknowledgement names, in no order. They may be millions, so the stream is lazy. */
    private Stream<Range<Progress>> unfinished(Acknowledgement named) {
        List<Range<Progress>> held = state.held().within(named.first(), named.end());
        return recordCount(held) == named.end() - named.first()
                ? held.stream()
                : Stream.concat(held.stream(), state.waiting().within(named.first(), named.end()));
    }

    private boolean holds(Worker worker, Acknowledgement named) {
        if (!unfinished(named).allMatch(range -> holds(worker, named.deliveries(), range))) {
            return false;
        }
        long count = unfinished(named).mapToLong(Range::size).sum();
        return count == named.end() - named.first()
                || switch (named.type()) {
                    case ACCEPT -> !hasDead(named);
                    case REJECT -> true;
                    case RELEASE, RENEW -> count >= named.end() - Math.max(named.first(), startOffset());
                };
    }

    private boolean hasDead(Acknowledgement named) {
        return state.dead().within(named.first(), named.end()).findAny().isPresent();
    }

    /** @param deliveries see {@link Acknowledgement#deliveries} */
    private boolean holds(Worker worker, int deliveries, Range<Progress> range) {
        // Without a count, only a first delivery is certain to be this worker's.
        boolean isLatest = range.value().deliveries() == Math.max(1, deliveries);
        if (!range.value().isHeld()) {
            // A worker that names its delivery may be late, until another has the record. That spares the job a second
            // run.
            return range.value().isReleased() && deliveries > 0 && isLatest;
        }
        for (Range<Lock> lock : locks.within(range.first(), range.end())) {
            // A session outlasts a term only if its node is elected again. Its worker is then all but certain to be the
            // holder.
            boolean mayBeHolder = lock.value().isInherited()
                    ? isLatest || range.value().sessionBound()
                    : lock.value().holder().equals(worker.id());
            if (!mayBeHolder || !(isLatest || deliveries == 0)) {
                return false;
            }
        }
        return true;
    }

    private void apply(Worker worker, Acknowledgement acknowledgement, Range<Progress> range) {
        Progress progress = range.value();
        switch (acknowledgement.type()) {
            case ACCEPT -> set(range, Progress.FINISHED);
            case REJECT -> set(range, progress.dead(Status.REJECTED));
            case RENEW -> {
                if (!progress.isHeld()) {
                    set(range, progress.reclaimed());
                }
                lock(range.first(), range.end(), worker);
            }
            case RELEASE -> {
                if (acknowledgement.delayMs() > 0) {
                    Progress retried = progress.retriedAt(nowMs + acknowledgement.delayMs());
                    // The limit may have been lowered since the delivery.
                    set(range, retried.charged() >= policy.deliveryLimit() ? progress.dead(Status.EXHAUSTED) : retried);
                } else {
                    release(range, progress);
                }
            }
        }
    }

    /** Whether one of these workers has a lock that has not expired. It needs no {@link #advance}. */
    public boolean isHeldBy(Predicate<String> workers, long timeMs) {
        return hasLock(lock -> workers.test(lock.holder()), timeMs);
    }

    /** Whether a change of the leader would make a worker repeat a job; see {@link Worker#sessionBound}. It needs no {@link #advance}. */
    public boolean hasSessionBoundLocks(long timeMs) {
        return hasLock(Lock::sessionBound, timeMs);
    }

    private boolean hasLock(Predicate<Lock> filter, long timeMs) {
        return locks.within(queues.logStartOffset(), Long.MAX_VALUE).stream()
                .anyMatch(lock -> lock.value().deadlineMs() > timeMs && filter.test(lock.value()));
    }

    /** Releases all records of a worker that is gone. Returns whether it had any. */
    public boolean release(Worker worker) {
        return endDeliveries(lock -> lock.holder().equals(worker.id()));
    }

    /** Makes the first ranges of dead records among these offsets available, as if they were new. */
    public RetryDeadRecordsResponse retryDead(long first, long end) {
        var response = RetryDeadRecordsResponse.newBuilder();
        response.setNextOffset(forDead(first, end, range -> {
            set(range, Progress.NEW);
            response.setRecords(response.getRecords() + range.size());
        }));
        return response.build();
    }

    /** The first ranges of dead records from this offset on, in ascending order. */
    public ListDeadRecordsResponse dead(long first) {
        var response = ListDeadRecordsResponse.newBuilder();
        response.setNextOffset(forDead(
                first,
                Long.MAX_VALUE,
                range -> response.addRanges(DeadRange.newBuilder()
                        .setFirstOffset(range.first())
                        .setEndOffset(range.end())
                        .setDeliveries(range.value().deliveries())
                        .setRejected(range.value().status() == Status.REJECTED))));
        return response.build();
    }

    /** Returns the offset of the first range that is left for another request, or 0. */
    private long forDead(long first, long end, Consumer<Range<Progress>> action) {
        List<Range<Progress>> ranges =
                state.dead().within(first, end).limit(MAX_DEAD_RANGES + 1).toList();
        ranges.stream().limit(MAX_DEAD_RANGES).forEach(action);
        return ranges.size() > MAX_DEAD_RANGES ? ranges.get(MAX_DEAD_RANGES).first() : 0;
    }

    /**
     * Counts the records by their state.
     *
     * @param dueOffset the first offset that the queue's fixed delay holds back, or {@code endOffset}
     */
    public QueueStatus status(long dueOffset, long endOffset, boolean heapIsShort) {
        long young = Math.max(0, endOffset - Math.max(state.next(), dueOffset));
        long fresh = Math.max(0, endOffset - state.next()) - young;
        long delayed = state.waiting().delayedAt(nowMs).records();
        QueueCounts.Builder counts = QueueCounts.newBuilder()
                .setWaiting(fresh + state.waiting().recordCount() - delayed)
                .setInFlight(locks.recordCount())
                .setDelayed(young + delayed)
                .setDead(state.unlisted() + state.dead().recordCount())
                .setUnlisted(state.unlisted())
                .setDeleted(state.deleted());
        if (heapIsShort && fresh > 0) {
            counts.setLimit(QueueCounts.Limit.LIMIT_HEAP);
        } else if (room() <= 0 && counts.getWaiting() > 0) {
            counts.setLimit(QueueCounts.Limit.LIMIT_RECORD_LOCKS);
        }
        return QueueStatus.newBuilder()
                .setStartOffset(startOffset())
                .setOldestOffset(Math.min(startOffset(), state.dead().firstOffset()))
                .setLogStartOffset(queues.logStartOffset())
                .setEndOffset(endOffset)
                .setCopied(state.isCopied())
                .setCounts(counts)
                .build();
    }

    /** Every record below this offset is finished or dead. */
    private long startOffset() {
        long firstHeld = locks.all().stream().findFirst().map(Range::first).orElse(state.next());
        return Math.min(firstHeld, state.waiting().firstOffset());
    }

    /** Inherited locks take no room, or those of session-bound workers would stop the queue until they expire. */
    private long claimedLocks() {
        return locks.recordCount() - inherited.recordCount();
    }

    /** How many more records may be locked. */
    private long room() {
        return policy.maxLocks() - claimedLocks();
    }

    /** One acquisition. */
    private final class Search {
        private final Demand demand;
        private final QueueReader reader;
        private final List<Delivery> deliveries = new ArrayList<>();
        private final int lastCharge = policy.deliveryLimit() - 1;

        /** Kafka's threshold: half of the delivery limit. */
        private final int suspectCharge = Math.max(2, (policy.deliveryLimit() + 1) / 2);

        private long wanted;
        private boolean wholeBatches;
        private long room = room();
        private long roomForNew = Long.MAX_VALUE;
        private long dueMs = Long.MAX_VALUE;
        private boolean available;

        Search(Demand demand, QueueReader reader, boolean heapIsShort) {
            this.demand = demand;
            this.reader = reader;
            this.wanted = Math.max(1, demand.maxRecords());
            this.wholeBatches = demand.wholeBatches();
            if (heapIsShort) {
                // Any new record may fail, and add to the state. Those that have failed before add nothing.
                roomForNew = state.packedHeapBytes() > MAX_BYTES_WHILE_HEAP_IS_SHORT ? 0 : 1 - claimedLocks();
            }
        }

        Acquisition run() {
            boolean lastWaits = room > 0 && firstDue(0, lastCharge, any -> true).isPresent();
            // A record that crashes its worker would take the records beside it to the delivery limit too.
            boolean alone = demand.lastDelivery() == Demand.LastDelivery.ONLY
                    || (demand.lastDelivery() == Demand.LastDelivery.PREFERRED && lastWaits);
            if (alone) {
                takeLast();
            } else {
                takeOrdinary();
            }
            if (alone && lastWaits && deliveries.isEmpty()) {
                dueMs = nowMs;
            }
            if (!available) {
                dueMs = Math.min(dueMs, nextExpiryMs);
                dueMs = room > 0
                        ? Math.min(dueMs, state.waiting().delayedAt(nowMs).dueMs())
                        : dueMs;
            }
            return new Acquisition(deliveries, available, alone && !deliveries.isEmpty(), !alone && lastWaits, dueMs);
        }

        private Optional<Range<Progress>> firstDue(long from, int minCharged, Predicate<Progress> test) {
            // A record that is not downloaded yet is not due, so that it holds up no other.
            for (long at = from; ; ) {
                Optional<Range<Progress>> due = state.waiting()
                        .firstDue(at, nowMs, minCharged, test)
                        .map(range -> range.cutTo(0, reader.endOffset()))
                        .filter(range -> range.size() > 0);
                at = due.isEmpty() ? at : reader.firstAvailable(due.get().first());
                if (due.isEmpty() || at == due.get().first()) {
                    return due;
                }
            }
        }

        private Optional<Range<Progress>> firstOrdinary(long from) {
            return firstDue(from, Integer.MIN_VALUE, progress -> progress.charged() < lastCharge);
        }

        private void takeLast() {
            wanted = 1;
            wholeBatches = false;
            var last = firstDue(0, lastCharge, any -> true);
            while (last.isPresent() && take(last.get())) {
                last = firstDue(last.get().end(), lastCharge, any -> true);
            }
        }

        private void takeOrdinary() {
            if (room <= 0) {
                return;
            }
            boolean skipsRetries = prefersNew && demand.maxRecords() > 0 && state.next() < reader.endOffset();
            prefersNew &= demand.maxRecords() == 0;
            if (skipsRetries) {
                // If the new records turn out to be held back, the next acquisition looks for retries.
                dueMs = nowMs;
            } else if (!takeWaiting()) {
                return;
            }
            room = Math.min(room, roomForNew);
            take(new Range<>(state.next(), Long.MAX_VALUE, Progress.NEW));
        }

        /** Returns whether the search goes on with new records. */
        private boolean takeWaiting() {
            for (var next = firstOrdinary(0);
                    next.isPresent();
                    next = firstOrdinary(next.get().end())) {
                if (isSuspect(next.get())) {
                    if (deliveries.isEmpty()) {
                        takeSuspects(next.get());
                    }
                    return false;
                }
                long before = wanted;
                boolean goesOn = take(next.get());
                // Kafka delivers released records first. Retries may be millions, and must leave new records their
                // turn.
                prefersNew |= wanted < before && !next.get().value().isReleased();
                if (!goesOn) {
                    return false;
                }
            }
            return true;
        }

        private boolean isSuspect(Range<Progress> range) {
            return range.value().charged() >= suspectCharge;
        }

        /**
         * Records that have failed often are delivered apart from others, and half as many with each further failure, as on Kafka.
         * So a record that crashes its workers takes ever fewer neighbors with it.
         */
        private void takeSuspects(Range<Progress> first) {
            long count = 0;
            long limit = Math.min(room, wanted);
            for (var next = Optional.of(first);
                    next.filter(this::isSuspect).isPresent() && count < limit;
                    next = firstOrdinary(next.get().end())) {
                count += next.get().size();
            }
            wanted = Math.max(1, Math.min(count, limit) >> (first.value().charged() - suspectCharge + 1));
            wholeBatches = false;
            // If compaction has removed them all, the next acquisition goes on behind them.
            dueMs = nowMs;
            var next = Optional.of(first);
            while (next.filter(this::isSuspect).isPresent() && take(next.get())) {
                next = firstOrdinary(next.get().end());
            }
        }

        /** Returns whether the search goes on with the next range. */
        private boolean take(Range<Progress> range) {
            long end = Math.min(range.end(), reader.endOffset());
            long at = range.first();
            while (at < end && wanted > 0 && room > 0) {
                Batch batch = reader.read(at).orElse(null);
                if (batch == null) {
                    dueMs = reader.firstAvailable(at) == at ? nowMs : dueMs;
                    return false;
                }
                long to = Math.min(end, batch.end());
                if (at < state.next() || !isTooYoung(batch)) {
                    at = take(batch, at, to, range.value());
                    if (at < to) {
                        return false;
                    }
                } else if (batch.maxTimestamp() > nowMs + policy.delayMs()) {
                    // A producer whose clock is ahead must not hold up the batches behind its own.
                    long notBeforeMs =
                            Math.min(batch.maxTimestamp(), Long.MAX_VALUE - policy.delayMs()) + policy.delayMs();
                    set(at, to, Progress.NEW.availableAt(notBeforeMs));
                    at = to;
                } else {
                    dueMs = Math.min(dueMs, Math.min(batch.maxTimestamp(), nowMs) + policy.delayMs());
                    return false;
                }
            }
            return wanted > 0 && room > 0;
        }

        private boolean isTooYoung(Batch batch) {
            return policy.delayMs() > 0
                    && !batch.records().isEmpty()
                    && batch.maxTimestamp() > nowMs - policy.delayMs();
        }

        /** Returns the offset up to which the batch is used. */
        private long take(Batch batch, long from, long to, Progress progress) {
            long at = from;
            for (Run run : batch.records()) {
                long first = Math.max(run.first(), at);
                long end = Math.min(run.end(), to);
                if (first >= end) {
                    continue;
                }
                set(at, first, Progress.FINISHED);
                long count = Math.min(end - first, wholeBatches ? room : Math.min(room, wanted));
                available = true;
                if (demand.maxRecords() == 0 || count <= 0 || !reader.keep()) {
                    return first;
                }
                at = first + count;
                // A command of level 1 loses the flag when it is applied.
                deliver(first, at, progress.delivered(demand.worker().sessionBound() && !state.isLevel1()));
                wanted -= count;
                room -= count;
                if (at < end) {
                    return at;
                }
            }
            set(at, to, Progress.FINISHED);
            return to;
        }

        private void deliver(long first, long end, Progress progress) {
            set(first, end, progress);
            lock(first, end, demand.worker());
            Delivery before = deliveries.isEmpty() ? null : deliveries.getLast();
            boolean continues = before != null
                    && before.equals(new Delivery(before.first(), first, progress.deliveries(), progress.retries()));
            long from = continues ? deliveries.removeLast().first() : first;
            deliveries.add(new Delivery(from, end, progress.deliveries(), progress.retries()));
        }
    }
}
