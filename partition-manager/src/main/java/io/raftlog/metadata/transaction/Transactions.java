package io.raftlog.metadata.transaction;

import static io.raftlog.metadata.transaction.Transaction.NO_EPOCH;
import static io.raftlog.metadata.transaction.Transaction.NO_PRODUCER;

import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.v1.BeginTransactions;
import io.raftlog.metadata.v1.DecideTransaction;
import io.raftlog.metadata.v1.EndTransaction;
import io.raftlog.metadata.v1.EnlistPartitions;
import io.raftlog.metadata.v1.ForgetTransactionalIds;
import io.raftlog.metadata.v1.TimeOutTransaction;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.metadata.v1.TransactionFinished;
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
    public TransactionReply apply(TransactionChange change, Predicate<PartitionId> exists) {
        String id = change.getId();
        return switch (change.getChangeCase()) {
            case BEGIN -> begin(id, change.getBegin());
            case ENLIST -> enlist(id, change.getEnlist(), exists);
            case DECIDE -> decide(id, change.getDecide());
            case END -> end(id, change.getEnd());
            case FINISHED -> finish(id, change.getFinished());
            case TIME_OUT -> timeOut(id, change.getTimeOut());
            case FORGET -> forget(change.getForget());
            case CHANGE_NOT_SET -> throw new IllegalArgumentException("empty transaction change");
        };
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

    private TransactionReply begin(String id, BeginTransactions begin) {
        short epoch = (short) begin.getEpoch();
        Transaction now = byId.get(id);
        if (now == null) {
            return begun(
                    Transaction.ofNewProducer(id, begin.getNewProducerId(), begin.getTimeoutMs(), begin.getNowMs()));
        }
        if (!mayBegin(begin, epoch, now)) {
            return fenced(now, begin.getProducerId(), epoch);
        }
        if (now.phase().ending()) {
            return stillEnding(now);
        }
        if (now.phase() == Phase.ONGOING) {
            // A producer that asks for its own next epoch gets it when it asks again (KIP-360).
            boolean own = begin.getProducerId() == now.producerId() && epoch == now.epoch();
            put(own ? now.ended(false, begin.getNowMs()) : now.abortedAndFenced(begin.getNowMs()));
            return stillEnding(now);
        }
        if (epoch != NO_EPOCH && epoch != now.epoch() && now.epoch() != Short.MAX_VALUE) {
            // It asks again, because the answer with its new epoch was lost.
            return begun(now.taken(
                    now.producerId(), now.epoch(), now.previousEpoch(), begin.getTimeoutMs(), begin.getNowMs()));
        }
        return begun(
                Transaction.isLast(now.epoch())
                        ? now.taken(begin.getNewProducerId(), (short) 0, epoch, begin.getTimeoutMs(), begin.getNowMs())
                        : now.taken(
                                now.producerId(),
                                (short) (now.epoch() + 1),
                                epoch,
                                begin.getTimeoutMs(),
                                begin.getNowMs()));
    }

    /** Whether a producer that had an epoch before still has the latest, or had it when it first asked for the next. */
    private static boolean mayBegin(BeginTransactions begin, short epoch, Transaction now) {
        return begin.getProducerId() == NO_PRODUCER
                || (begin.getProducerId() == now.producerId() && epoch == now.epoch())
                || now.wasOf(begin.getProducerId(), epoch);
    }

    private TransactionReply begun(Transaction next) {
        put(next);
        return new TransactionReply.Begun(next.producerId(), next.epoch());
    }

    private TransactionReply enlist(String id, EnlistPartitions enlist, Predicate<PartitionId> exists) {
        Transaction now = byId.get(id);
        Optional<TransactionReply> refused = refusal(now, id, enlist.getProducerId(), (short) enlist.getEpoch());
        if (now == null || refused.isPresent()) {
            return refused.orElseThrow();
        }
        if (now.phase().ending()) {
            return stillEnding(now);
        }
        Set<PartitionId> partitions = PartitionIds.fromProto(enlist.getPartitionsList());
        Optional<PartitionId> missing =
                partitions.stream().filter(partition -> !exists.test(partition)).findFirst();
        if (missing.isPresent()) {
            return refused(ErrorCode.UNKNOWN_PARTITION, "partition " + missing.get() + " was deleted");
        }
        put(now.with(partitions, enlist.getOffsets(), enlist.getNowMs()));
        return DONE;
    }

    private TransactionReply decide(String id, DecideTransaction decide) {
        Transaction now = byId.get(id);
        Optional<TransactionReply> refused = refusal(now, id, decide.getProducerId(), (short) decide.getEpoch());
        if (now == null || refused.isPresent()) {
            return refused.orElseThrow();
        }
        if (now.phase() == Phase.ONGOING) {
            put(decide.getCommit() ? now.committed(decide.getNowMs()) : now.aborted(decide.getNowMs()));
            return DONE;
        }
        if (now.phase() == (decide.getCommit() ? Phase.PREPARE_COMMIT : Phase.PREPARE_ABORT)) {
            return stillEnding(now);
        }
        return now.phase() == complete(decide.getCommit()) ? DONE : impossible(now, decide.getCommit());
    }

    private TransactionReply end(String id, EndTransaction end) {
        short epoch = (short) end.getEpoch();
        Transaction now = byId.get(id);
        boolean again = now != null && now.wasOf(end.getProducerId(), epoch);
        Optional<TransactionReply> refused = again ? Optional.empty() : refusal(now, id, end.getProducerId(), epoch);
        if (now == null || refused.isPresent()) {
            return refused.orElseThrow();
        }
        if (now.phase().ending()) {
            return stillEnding(now);
        }
        Transaction ended = now;
        if (!again) {
            // Also without a transaction: the producer does not know whether its first batch has begun one.
            if (end.getCommit() && now.phase() != Phase.ONGOING) {
                return impossible(now, true);
            }
            ended = now.ended(end.getCommit(), end.getNowMs());
            put(ended);
        } else if (now.phase() != complete(end.getCommit())) {
            // A late copy; or the transaction has timed out. In Kafka, this is the error since KAFKA-20785.
            return now.phase() == Phase.COMPLETE_COMMIT
                    ? impossible(now, false)
                    : fenced(now, end.getProducerId(), epoch);
        }
        if (ended.epoch() != Short.MAX_VALUE) {
            return new TransactionReply.Begun(ended.producerId(), ended.epoch());
        }
        // The markers need the old producer id. The producer asks again, and gets the new one when they are written.
        return ended.phase().ending() ? stillEnding(ended) : begun(ended.renewed(end.getNewProducerId()));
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

    private TransactionReply finish(String id, TransactionFinished finished) {
        Transaction now = byId.get(id);
        if (now != null && now.number() == finished.getNumber() && now.phase().ending()) {
            put(now.without(PartitionIds.fromProto(finished.getPartitionsList())::contains, finished.getOffsets()));
        }
        return DONE;
    }

    private TransactionReply timeOut(String id, TimeOutTransaction timeOut) {
        Transaction now = byId.get(id);
        if (now != null && now.number() == timeOut.getNumber() && now.phase() == Phase.ONGOING) {
            // Not as fenced: its producer may find out, and go on with the next transaction.
            put(now.ended(false, timeOut.getNowMs()));
        }
        return DONE;
    }

    private TransactionReply forget(ForgetTransactionalIds forget) {
        for (long producerId : forget.getProducerIdsList()) {
            ofProducer(producerId)
                    .filter(now -> !now.phase().unfinished() && now.changedAtMs() <= forget.getUnusedSinceMs())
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
