package io.raftlog.partition.queue;

import io.raftlog.partition.queue.Acquisition.Delivery;
import io.raftlog.partition.queue.QueueReader.Batch;
import io.raftlog.partition.queue.QueueReader.Run;
import io.raftlog.partition.queue.QueueState.Progress;
import io.raftlog.partition.queue.Ranges.Range;
import io.raftlog.partition.v1.QueueRange;
import io.raftlog.partition.v1.QueueRange.Status;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.v1.DeadRange;
import io.raftlog.protocol.v1.QueueCounts;
import io.raftlog.protocol.v1.QueueStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Decides on the leader what becomes of a queue's records. It changes the speculative state at once, and passes each change
 * on to be replicated. Only the locks are its own. They are not replicated, so a new leader finds every unfinished record
 * available.
 *
 * <p>Not thread-safe. Times are in milliseconds since 1970.
 */
public final class LedQueue {
    /** The holder of the records that an earlier leader has handed out. Their workers may still acknowledge them. */
    private static final String INHERITED = "";

    private static final int MIN_DEAD_RANGES = 100;

    private static final Lock UNLOCKED = new Lock("none", 0);

    /** An expired lock stays, because its holder may acknowledge the records until another worker gets them. */
    private record Lock(String holder, long deadlineMs) {}

    /** Unfinished records with the same state and lock. */
    private record Piece(long first, long end, Progress progress, Lock lock) {
        long size() {
            return end - first;
        }

        boolean isInherited() {
            return lock.holder().equals(INHERITED);
        }
    }

    private final PartitionQueues queues;
    private final QueueState state;
    private final Consumer<QueueRange> changes;
    private final Ranges<Lock> locks = new Ranges<>();
    private final long beganMs;

    /** @param changes receives each change, which must be committed before a worker learns of it */
    public LedQueue(PartitionQueues queues, String name, Consumer<QueueRange> changes, long nowMs) {
        this.queues = queues;
        this.state = queues.get(name);
        this.changes = changes;
        this.beganMs = nowMs;
        state.unfinished().all().stream()
                .filter(range -> range.value().deliveries() > 0 && range.value().notBeforeMs() == 0)
                .forEach(range -> locks.put(range.first(), range.end(), new Lock(INHERITED, 0)));
    }

    /** See {@link QueueState#owner}. */
    public String owner() {
        return state.owner();
    }

    private List<Piece> pieces(long first, long end) {
        List<Piece> pieces = new ArrayList<>();
        for (Range<Progress> range : state.unfinished().within(first, end)) {
            long at = range.first();
            for (Range<Lock> lock : locks.within(range.first(), range.end())) {
                if (at < lock.first()) {
                    pieces.add(new Piece(at, lock.first(), range.value(), UNLOCKED));
                }
                pieces.add(new Piece(lock.first(), lock.end(), range.value(), lock.value()));
                at = lock.end();
            }
            if (at < range.end()) {
                pieces.add(new Piece(at, range.end(), range.value(), UNLOCKED));
            }
        }
        return pieces;
    }

    private void set(long first, long end, Progress progress) {
        if (first < end) {
            QueueRange range = progress.of(first, end);
            state.evolve(range, queues.logStartOffset());
            locks.remove(first, end);
            changes.accept(range);
        }
    }

    private static boolean isExhausted(Piece piece, QueuePolicy policy) {
        return piece.progress().charged() >= policy.deliveryLimit();
    }

    /** A last delivery that is inherited cannot be repeated, so its worker gets one more lock duration. */
    private long lockedUntil(Piece piece, QueuePolicy policy) {
        return piece.isInherited() && isExhausted(piece, policy)
                ? beganMs + policy.lockMs()
                : piece.lock().deadlineMs();
    }

    /** Marks the records as dead whose last delivery has ended, and returns the other unfinished ones. */
    private List<Piece> expire(QueuePolicy policy, long nowMs) {
        locks.remove(0, queues.logStartOffset());
        List<Piece> rest = new ArrayList<>();
        for (Piece piece : pieces(0, state.next())) {
            if (isExhausted(piece, policy) && lockedUntil(piece, policy) <= nowMs) {
                set(piece.first(), piece.end(), piece.progress().dead(Status.EXHAUSTED));
            } else {
                rest.add(piece);
            }
        }
        return rest;
    }

    /** Hands out available records, the oldest first. Offsets without a record are finished on the way. */
    public Acquisition acquire(Demand demand, QueuePolicy policy, QueueReader reader, long nowMs) {
        return new Search(demand, policy, reader, nowMs).run();
    }

    /**
     * Applies all acknowledgements or none. To accept or reject a record again succeeds, so that a retry is safe.
     *
     * @return whether a waiting worker may find records now
     * @throws QueueRefusedException if a range is invalid, or the worker does not hold a record
     */
    public boolean acknowledge(String worker, List<Acknowledgement> all, QueuePolicy policy, long nowMs) {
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
        boolean wakes = room(policy) <= 0;
        for (Acknowledgement each : all) {
            pieces(each.first(), each.end()).forEach(piece -> apply(worker, each, piece, policy, nowMs));
            wakes |= each.type() == Acknowledgement.Type.RELEASE;
        }
        return wakes;
    }

    private static String offsets(Acknowledgement acknowledgement) {
        return "the offsets " + acknowledgement.first() + " to " + (acknowledgement.end() - 1);
    }

    private boolean holds(String worker, Acknowledgement acknowledgement) {
        long first = acknowledgement.first();
        long end = acknowledgement.end();
        int deliveries = acknowledgement.deliveries();
        List<Piece> pieces = pieces(first, end);
        for (Piece piece : pieces) {
            // Without a count, only a first delivery is certain to be this worker's.
            boolean isLatest = piece.progress().deliveries() == Math.max(1, deliveries);
            if (!(piece.isInherited()
                    ? isLatest
                    : piece.lock().holder().equals(worker) && (isLatest || deliveries == 0))) {
                return false;
            }
        }
        return switch (acknowledgement.type()) {
            case ACCEPT -> state.dead().within(first, end).isEmpty();
            case REJECT -> true;
            case RELEASE, RENEW -> pieces.stream().mapToLong(Piece::size).sum() >= end - Math.max(first, startOffset());
        };
    }

    private void apply(String worker, Acknowledgement acknowledgement, Piece piece, QueuePolicy policy, long nowMs) {
        long first = piece.first();
        long end = piece.end();
        switch (acknowledgement.type()) {
            case ACCEPT -> set(first, end, Progress.FINISHED);
            case REJECT -> set(first, end, piece.progress().dead(Status.REJECTED));
            case RENEW -> locks.put(first, end, new Lock(worker, nowMs + policy.lockMs()));
            case RELEASE -> {
                if (acknowledgement.delayMs() > 0) {
                    set(first, end, piece.progress().delayedUntil(nowMs + acknowledgement.delayMs()));
                } else if (isExhausted(piece, policy)) {
                    set(first, end, piece.progress().dead(Status.EXHAUSTED));
                } else {
                    locks.remove(first, end);
                }
            }
        }
    }

    /** Whether one of these workers has a lock that has not expired. */
    public boolean isHeldBy(Predicate<String> workers, long nowMs) {
        return locks.within(queues.logStartOffset(), Long.MAX_VALUE).stream()
                .anyMatch(lock -> lock.value().deadlineMs() > nowMs
                        && workers.test(lock.value().holder()));
    }

    /** Releases all records of a worker that is gone. Returns whether it had any. */
    public boolean release(String worker, QueuePolicy policy, long nowMs) {
        List<Range<Lock>> held = locks.all().stream()
                .filter(lock -> lock.value().holder().equals(worker))
                .toList();
        held.forEach(lock -> locks.remove(lock.first(), lock.end()));
        expire(policy, nowMs);
        return !held.isEmpty();
    }

    /** Makes the listed dead records among these offsets available, as if they were new. Returns their number. */
    public long retryDead(long first, long end) {
        List<Range<Progress>> dead = state.dead().within(first, end);
        dead.forEach(range -> set(range.first(), range.end(), Progress.NEW));
        return dead.stream().mapToLong(Range::size).sum();
    }

    /** Frees heap: all but the newest dead ranges are only counted from now on. */
    public void unlistDead() {
        List<Range<Progress>> dead = List.copyOf(state.dead().all());
        dead.subList(0, Math.max(0, dead.size() - MIN_DEAD_RANGES))
                .forEach(range -> set(range.first(), range.end(), range.value().dead(Status.UNLISTED)));
    }

    /** The listed dead records, in ascending order. */
    public List<DeadRange> dead() {
        return state.dead().all().stream()
                .map(range -> DeadRange.newBuilder()
                        .setFirstOffset(range.first())
                        .setEndOffset(range.end())
                        .setDeliveries(range.value().deliveries())
                        .setRejected(range.value().status() == Status.REJECTED)
                        .build())
                .toList();
    }

    /**
     * Counts the records by their state.
     *
     * @param dueOffset the first offset that the queue's fixed delay holds back, or {@code endOffset}
     */
    public QueueStatus status(QueuePolicy policy, long dueOffset, long endOffset, long nowMs) {
        long held = Math.max(0, endOffset - Math.max(state.next(), dueOffset));
        QueueCounts.Builder counts = QueueCounts.newBuilder()
                .setWaiting(Math.max(0, endOffset - state.next()) - held)
                .setDelayed(held);
        for (Piece piece : expire(policy, nowMs)) {
            if (lockedUntil(piece, policy) > nowMs) {
                counts.setInFlight(counts.getInFlight() + piece.size());
            } else if (piece.progress().notBeforeMs() > nowMs) {
                counts.setDelayed(counts.getDelayed() + piece.size());
            } else {
                counts.setWaiting(counts.getWaiting() + piece.size());
            }
        }
        return QueueStatus.newBuilder()
                .setStartOffset(startOffset())
                .setLogStartOffset(queues.logStartOffset())
                .setEndOffset(endOffset)
                .setCopied(state.isCopied())
                .setCounts(counts.setDead(state.unlisted()
                                + state.dead().all().stream()
                                        .mapToLong(Range::size)
                                        .sum())
                        .setUnlisted(state.unlisted())
                        .setDeleted(state.deleted()))
                .build();
    }

    /** Every record below this offset is finished or dead. */
    private long startOffset() {
        return state.unfinished().all().stream().findFirst().map(Range::first).orElse(state.next());
    }

    /** How many more records may have their first delivery. */
    private long room(QueuePolicy policy) {
        return policy.maxUnfinished()
                - state.unfinished().all().stream()
                        .filter(range -> range.value().deliveries() > 0)
                        .mapToLong(Range::size)
                        .sum();
    }

    /** One acquisition. */
    private final class Search {
        private final Demand demand;
        private final QueuePolicy policy;
        private final QueueReader reader;
        private final long nowMs;
        private final List<Delivery> deliveries = new ArrayList<>();
        private long wanted;
        private long room;
        private long dueMs = Long.MAX_VALUE;
        private boolean available;
        private boolean alone;

        Search(Demand demand, QueuePolicy policy, QueueReader reader, long nowMs) {
            this.demand = demand;
            this.policy = policy;
            this.reader = reader;
            this.nowMs = nowMs;
        }

        Acquisition run() {
            List<Piece> ordinary = new ArrayList<>();
            List<Piece> last = new ArrayList<>();
            for (Piece piece : expire(policy, nowMs)) {
                long freeMs =
                        Math.max(lockedUntil(piece, policy), piece.progress().notBeforeMs());
                if (freeMs > nowMs) {
                    dueMs = Math.min(dueMs, freeMs);
                } else if (piece.first() < reader.endOffset()) {
                    (piece.progress().charged() == policy.deliveryLimit() - 1 ? last : ordinary).add(piece);
                }
            }
            ordinary.add(new Piece(state.next(), Long.MAX_VALUE, Progress.NEW, UNLOCKED));
            // A record that crashes its worker would take the records beside it to the delivery limit too.
            alone = demand.lastDelivery() == Demand.LastDelivery.ONLY
                    || (demand.lastDelivery() == Demand.LastDelivery.PREFERRED && !last.isEmpty());
            wanted = alone ? 1 : Math.max(1, demand.maxRecords());
            room = room(policy);
            for (Piece piece : alone ? last : ordinary) {
                if (!take(piece)) {
                    break;
                }
            }
            if (alone && !last.isEmpty() && deliveries.isEmpty()) {
                dueMs = nowMs;
            }
            return new Acquisition(
                    deliveries, available, alone && !deliveries.isEmpty(), !alone && !last.isEmpty(), dueMs);
        }

        /** Returns whether the search goes on with the next piece. */
        private boolean take(Piece piece) {
            boolean isNew = piece.progress().deliveries() == 0;
            long end = Math.min(piece.end(), reader.endOffset());
            long at = piece.first();
            while (at < end && wanted > 0 && (room > 0 || !isNew)) {
                Batch batch = reader.read(at).orElse(null);
                if (batch == null) {
                    dueMs = nowMs;
                    return false;
                }
                if (at >= state.next() && isTooYoung(batch) && isSetAside(batch)) {
                    long notBeforeMs =
                            Math.min(batch.maxTimestamp(), Long.MAX_VALUE - policy.delayMs()) + policy.delayMs();
                    set(at, Math.min(end, batch.end()), new Progress(Status.UNFINISHED, 0, 0, notBeforeMs));
                    dueMs = Math.min(dueMs, notBeforeMs);
                    at = batch.end();
                    continue;
                }
                if (at >= state.next() && isTooYoung(batch)) {
                    dueMs = Math.min(dueMs, Math.min(batch.maxTimestamp(), nowMs) + policy.delayMs());
                    return false;
                }
                long to = Math.min(end, batch.end());
                at = take(batch, at, to, piece.progress());
                if (at < to && (room > 0 || !isNew)) {
                    return false;
                }
            }
            return wanted > 0;
        }

        /** A producer whose clock is ahead must not hold up the batches behind its own. */
        private boolean isSetAside(Batch batch) {
            return batch.maxTimestamp() > nowMs + policy.delayMs()
                    && state.unfinished().all().size() < policy.maxUnfinished();
        }

        private boolean isTooYoung(Batch batch) {
            return policy.delayMs() > 0
                    && !batch.records().isEmpty()
                    && batch.maxTimestamp() > nowMs - policy.delayMs();
        }

        /** Returns the offset up to which the batch is used. */
        private long take(Batch batch, long from, long to, Progress progress) {
            boolean isNew = progress.deliveries() == 0;
            long at = from;
            for (Run run : batch.records()) {
                long first = Math.max(run.first(), at);
                long end = Math.min(run.end(), to);
                if (first >= end) {
                    continue;
                }
                set(at, first, Progress.FINISHED);
                long count = Math.min(end - first, isNew ? room : Long.MAX_VALUE);
                count = demand.wholeBatches() && !alone ? count : Math.min(count, wanted);
                available = true;
                if (demand.maxRecords() == 0 || count <= 0 || !reader.keep()) {
                    return first;
                }
                at = first + count;
                deliver(first, at, progress.delivered());
                wanted -= count;
                room -= isNew ? count : 0;
                if (at < end) {
                    return at;
                }
            }
            set(at, to, Progress.FINISHED);
            return to;
        }

        private void deliver(long first, long end, Progress progress) {
            set(first, end, progress);
            locks.put(first, end, new Lock(demand.worker(), nowMs + policy.lockMs()));
            Delivery before = deliveries.isEmpty() ? null : deliveries.get(deliveries.size() - 1);
            boolean continues = before != null
                    && before.equals(new Delivery(before.first(), first, progress.deliveries(), progress.retries()));
            long from = continues ? deliveries.remove(deliveries.size() - 1).first() : first;
            deliveries.add(new Delivery(from, end, progress.deliveries(), progress.retries()));
        }
    }
}
