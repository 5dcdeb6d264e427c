package io.raftlog.metadata.transaction;

import static io.raftlog.metadata.transaction.Transaction.NO_EPOCH;
import static io.raftlog.metadata.transaction.Transaction.NO_PRODUCER;

import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.transaction.TransactionCommand.Begin;
import io.raftlog.metadata.transaction.TransactionCommand.Decide;
import io.raftlog.metadata.transaction.TransactionCommand.End;
import io.raftlog.metadata.transaction.TransactionCommand.Enlist;
import io.raftlog.metadata.transaction.TransactionCommand.Finished;
import io.raftlog.metadata.transaction.TransactionCommand.Forget;
import io.raftlog.metadata.transaction.TransactionCommand.TimeOut;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * All transactional ids of a cluster. A command is decided when it is applied, in the order of the Raft log: so nothing
 * is ever pending, and a decision, once answered, is final.
 *
 * <p>Changed by the apply thread of the metadata group alone; any thread may read.
 */
public final class Transactions {
    /** Heap that an id takes apart from its text: the record, and its entries in the maps. */
    private static final long ID_OVERHEAD_BYTES = 250;

    private static final TransactionReply DONE = new TransactionReply.Done();

    private final Map<String, Transaction> byId = new ConcurrentHashMap<>();
    /** Transactional ids by producer id. */
    private final Map<Long, String> ids = new ConcurrentHashMap<>();
    /** Ids of the transactions that lack markers. */
    private final Set<String> ending = ConcurrentHashMap.newKeySet();

    /** Ids of the transactions that are open or lack markers. */
    private final Set<String> unfinished = ConcurrentHashMap.newKeySet();

    private final AtomicLong bytes = new AtomicLong();

    public Transactions(Collection<Transaction> all) {
        all.forEach(this::put);
    }

    /** Those of all ids, in no particular order. */
    public List<Transaction> all() {
        return List.copyOf(byId.values());
    }

    /** Those that are decided, but lack markers. */
    public List<Transaction> ending() {
        return ending.stream()
                .flatMap(id -> find(id).stream())
                .filter(transaction -> transaction.phase().ending())
                .toList();
    }

    /** Those that are open, or lack markers. */
    public List<Transaction> unfinished() {
        return unfinished.stream()
                .flatMap(id -> find(id).stream())
                .filter(transaction -> transaction.phase().unfinished())
                .toList();
    }

    /** An estimate of the heap that all ids take. */
    public long bytes() {
        return bytes.get();
    }

    /** The share of one id in {@link #bytes}. */
    public static long bytesOf(String id) {
        return ID_OVERHEAD_BYTES + id.getBytes(StandardCharsets.UTF_8).length;
    }

    public Optional<Transaction> find(String id) {
        return Optional.ofNullable(byId.get(id));
    }

    public Optional<Transaction> ofProducer(long producerId) {
        return Optional.ofNullable(ids.get(producerId)).flatMap(this::find);
    }

    /**
     * Whether a producer has an open transaction that includes what it is about to write; changes nothing.
     *
     * @param includes tells that of the open transaction
     */
    public TransactionReply verify(String id, long producerId, short epoch, Predicate<Transaction> includes) {
        Transaction now = byId.get(id);
        return refusal(now, id, producerId, epoch)
                .orElseGet(() -> now != null && now.phase() == Phase.ONGOING && includes.test(now)
                        ? DONE
                        : refused(
                                ErrorCode.INVALID_TRANSACTION_STATE,
                                "transactional id " + id + " has no open transaction to which this was added"));
    }

    /**
     * Applies a command.
     *
     * @param exists whether there is such a partition
     */
    public TransactionReply apply(TransactionCommand command, Predicate<PartitionId> exists) {
        if (command instanceof Begin begin) {
            return begin(begin);
        } else if (command instanceof Enlist enlist) {
            return enlist(enlist, exists);
        } else if (command instanceof Decide decide) {
            return decide(decide);
        } else if (command instanceof End end) {
            return end(end);
        } else if (command instanceof Finished finished) {
            return finish(finished);
        } else if (command instanceof TimeOut timeOut) {
            return timeOut(timeOut);
        } else if (command instanceof Forget forget) {
            return forget(forget);
        }
        throw new AssertionError(command);
    }

    /** A deleted topic gets no markers. */
    public void topicDeleted(UUID topicId) {
        for (Transaction transaction : unfinished()) {
            if (transaction.partitions().stream()
                    .anyMatch(partition -> partition.topicId().equals(topicId))) {
                put(transaction.without(partition -> partition.topicId().equals(topicId), false));
            }
        }
    }

    private TransactionReply begin(Begin begin) {
        Transaction now = byId.get(begin.id());
        if (now == null) {
            return begun(
                    Transaction.ofNewProducer(begin.id(), begin.newProducerId(), begin.timeoutMs(), begin.nowMs()));
        }
        if (!mayBegin(begin, now)) {
            return fenced(now, begin.producerId(), begin.epoch());
        }
        if (now.phase().ending()) {
            return stillEnding(now);
        }
        if (now.phase() == Phase.ONGOING) {
            // A producer that asks for its own next epoch gets it when it asks again (KIP-360).
            boolean own = begin.producerId() == now.producerId() && begin.epoch() == now.epoch();
            put(own ? now.ended(false, begin.nowMs()) : now.abortedAndFenced(begin.nowMs()));
            return stillEnding(now);
        }
        if (begin.epoch() != NO_EPOCH && begin.epoch() != now.epoch() && now.epoch() != Short.MAX_VALUE) {
            // It asks again, because the answer with its new epoch was lost.
            return begun(
                    now.taken(now.producerId(), now.epoch(), now.previousEpoch(), begin.timeoutMs(), begin.nowMs()));
        }
        return begun(
                Transaction.isLast(now.epoch())
                        ? now.taken(begin.newProducerId(), (short) 0, begin.epoch(), begin.timeoutMs(), begin.nowMs())
                        : now.taken(
                                now.producerId(),
                                (short) (now.epoch() + 1),
                                begin.epoch(),
                                begin.timeoutMs(),
                                begin.nowMs()));
    }

    /** Whether a producer that had an epoch before still has the latest, or had it when it first asked for the next. */
    private static boolean mayBegin(Begin begin, Transaction now) {
        return begin.producerId() == NO_PRODUCER
                || (begin.producerId() == now.producerId() && begin.epoch() == now.epoch())
                || now.wasOf(begin.producerId(), begin.epoch());
    }

    private TransactionReply begun(Transaction next) {
        put(next);
        return new TransactionReply.Begun(next.producerId(), next.epoch());
    }

    private TransactionReply enlist(Enlist enlist, Predicate<PartitionId> exists) {
        Transaction now = byId.get(enlist.id());
        Optional<TransactionReply> refused = refusal(now, enlist.id(), enlist.producerId(), enlist.epoch());
        if (now == null || refused.isPresent()) {
            return refused.orElseThrow();
        }
        if (now.phase().ending()) {
            return stillEnding(now);
        }
        Optional<PartitionId> missing = enlist.partitions().stream()
                .filter(partition -> !exists.test(partition))
                .findFirst();
        if (missing.isPresent()) {
            return refused(ErrorCode.UNKNOWN_PARTITION, "partition " + missing.get() + " was deleted");
        }
        put(now.with(enlist.partitions(), enlist.offsets(), enlist.nowMs()));
        return DONE;
    }

    private TransactionReply decide(Decide decide) {
        Transaction now = byId.get(decide.id());
        Optional<TransactionReply> refused = refusal(now, decide.id(), decide.producerId(), decide.epoch());
        if (now == null || refused.isPresent()) {
            return refused.orElseThrow();
        }
        if (now.phase() == Phase.ONGOING) {
            put(decide.commit() ? now.committed(decide.nowMs()) : now.aborted(decide.nowMs()));
            return DONE;
        }
        if (now.phase() == (decide.commit() ? Phase.PREPARE_COMMIT : Phase.PREPARE_ABORT)) {
            return stillEnding(now);
        }
        return now.phase() == complete(decide.commit()) ? DONE : impossible(now, decide.commit());
    }

    private TransactionReply end(End end) {
        Transaction now = byId.get(end.id());
        boolean again = now != null && now.wasOf(end.producerId(), end.epoch());
        Optional<TransactionReply> refused =
                again ? Optional.empty() : refusal(now, end.id(), end.producerId(), end.epoch());
        if (now == null || refused.isPresent()) {
            return refused.orElseThrow();
        }
        if (now.phase().ending()) {
            return stillEnding(now);
        }
        Transaction ended = now;
        if (!again) {
            // Also without a transaction: the producer does not know whether its first batch has begun one.
            if (end.commit() && now.phase() != Phase.ONGOING) {
                return impossible(now, true);
            }
            ended = now.ended(end.commit(), end.nowMs());
            put(ended);
        } else if (now.phase() != complete(end.commit())) {
            // A late copy; or the transaction has timed out. In Kafka, this is the error since KAFKA-20785.
            return now.phase() == Phase.COMPLETE_COMMIT
                    ? impossible(now, false)
                    : fenced(now, end.producerId(), end.epoch());
        }
        if (ended.epoch() != Short.MAX_VALUE) {
            return new TransactionReply.Begun(ended.producerId(), ended.epoch());
        }
        // The markers need the old producer id. The producer asks again, and gets the new one when they are written.
        return ended.phase().ending() ? stillEnding(ended) : begun(ended.renewed(end.newProducerId()));
    }

    private static Phase complete(boolean commit) {
        return commit ? Phase.COMPLETE_COMMIT : Phase.COMPLETE_ABORT;
    }

    private static TransactionReply impossible(Transaction now, boolean commit) {
        return refused(
                ErrorCode.INVALID_TRANSACTION_STATE,
                "transactional id " + now.id() + " cannot " + (commit ? "commit" : "abort") + " in state "
                        + now.phase());
    }

    private TransactionReply finish(Finished finished) {
        Transaction now = byId.get(finished.id());
        if (now != null && now.number() == finished.number() && now.phase().ending()) {
            put(now.without(finished.partitions()::contains, finished.offsets()));
        }
        return DONE;
    }

    private TransactionReply timeOut(TimeOut timeOut) {
        Transaction now = byId.get(timeOut.id());
        if (now != null && now.number() == timeOut.number() && now.phase() == Phase.ONGOING) {
            // Not as fenced: its producer may find out, and go on with the next transaction.
            put(now.ended(false, timeOut.nowMs()));
        }
        return DONE;
    }

    private TransactionReply forget(Forget forget) {
        for (long producerId : forget.producerIds()) {
            ofProducer(producerId)
                    .filter(now -> !now.phase().unfinished() && now.changedAtMs() <= forget.unusedSinceMs())
                    .ifPresent(unused -> {
                        byId.remove(unused.id());
                        ids.remove(producerId);
                        bytes.addAndGet(-bytesOf(unused.id()));
                    });
        }
        return DONE;
    }

    private void put(Transaction next) {
        if (next.phase().ending()) {
            ending.add(next.id());
        } else {
            ending.remove(next.id());
        }
        if (next.phase().unfinished()) {
            unfinished.add(next.id());
        } else {
            unfinished.remove(next.id());
        }
        Transaction before = byId.put(next.id(), next);
        if (before == null) {
            bytes.addAndGet(bytesOf(next.id()));
        }
        if (before == null || before.producerId() != next.producerId()) {
            if (before != null) {
                ids.remove(before.producerId());
            }
            ids.put(next.producerId(), next.id());
        }
    }

    private static Optional<TransactionReply> refusal(
            @Nullable Transaction now, String id, long producerId, short epoch) {
        if (now == null || now.producerId() != producerId) {
            return Optional.of(refused(
                    ErrorCode.UNKNOWN_PRODUCER,
                    "producer " + producerId + " does not have the transactional id " + id));
        }
        return now.epoch() == epoch ? Optional.empty() : Optional.of(fenced(now, producerId, epoch));
    }

    private static TransactionReply fenced(Transaction now, long producerId, short epoch) {
        return refused(
                ErrorCode.STALE_PRODUCER_EPOCH,
                "producer %d has epoch %d of transactional id %s, which producer %d has taken with epoch %d"
                        .formatted(producerId, epoch, now.id(), now.producerId(), now.epoch()));
    }

    private static TransactionReply stillEnding(Transaction now) {
        return refused(
                ErrorCode.TRANSACTION_ENDING,
                "the last transaction of " + now.id() + " has not ended in all its partitions");
    }

    private static TransactionReply refused(ErrorCode code, String message) {
        return new TransactionReply.Refused(Refusal.of(code, message));
    }
}
