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
import java.util.Collections;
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
 * The state of all transactional ids of a cluster. Each command is validated when it is applied, in Raft log order, so
 * there are no pending state transitions and every reply is final.
 *
 * <p>Changed by the apply thread of the metadata group alone; any thread may read.
 */
public final class Transactions {
    /** The heap overhead of one transactional id, excluding its characters: the record and its map entries. */
    private static final long ID_OVERHEAD_BYTES = 250;

    private static final long PARTITION_BYTES = 64;

    private static final TransactionReply DONE = new TransactionReply.Done();

    private final Map<String, Transaction> byId = new ConcurrentHashMap<>();
    /** Transactional ids by producer id. */
    private final Map<Long, String> ids = new ConcurrentHashMap<>();
    /** The ids of the transactions that are decided, but whose markers are not all written yet. */
    private final Set<String> ending = ConcurrentHashMap.newKeySet();

    /** The ids of the open transactions, and those in {@link #ending}. */
    private final Set<String> unfinished = ConcurrentHashMap.newKeySet();

    private final OwnedBytes idBytes = new OwnedBytes();
    private final OwnedBytes unfinishedBytes = new OwnedBytes();
    private final AtomicLong partitions = new AtomicLong();

    public Transactions(Collection<Transaction> all) {
        all.forEach(this::put);
    }

    /** The latest transaction of each id, in no particular order. */
    public List<Transaction> all() {
        return List.copyOf(byId.values());
    }

    /** The transactions whose commit or abort is decided, but whose markers are not all written yet. */
    public List<Transaction> ending() {
        return ending.stream()
                .flatMap(id -> find(id).stream())
                .filter(transaction -> transaction.phase().ending())
                .toList();
    }

    /** The transactions that are open, or that are decided but still lack markers. */
    public List<Transaction> unfinished() {
        return unfinished.stream()
                .flatMap(id -> find(id).stream())
                .filter(transaction -> transaction.phase().unfinished())
                .toList();
    }

    /**
     * A hash of the latest decided transaction of each id. It changes with every commit or abort, and not when a transaction
     * begins or gets its markers.
     */
    public long fingerprint() {
        long sum = 0;
        for (Transaction transaction : byId.values()) {
            long decided = transaction.number() - (transaction.phase() == Phase.ONGOING ? 1 : 0);
            // The multipliers keep a commit of one id from cancelling out the expiration of another.
            sum += decided
                    * (Long.rotateLeft(transaction.producerId() * 0x9E3779B97F4A7C15L, 29) * 0xBF58476D1CE4E5B9L | 1);
        }
        return sum;
    }

    /** The estimated heap bytes of the state of all transactional ids. */
    public long bytes() {
        return idBytes.total();
    }

    /** The parts of {@link #bytes} that each owner has. */
    public OwnedBytes idBytes() {
        return idBytes;
    }

    /** The estimated heap that eviction cannot free: the ids and partitions of unfinished transactions. */
    public OwnedBytes unfinishedBytes() {
        return unfinishedBytes;
    }

    /** An estimate of the heap that the partitions of unfinished transactions take. */
    public long partitionBytes() {
        return PARTITION_BYTES * partitions.get();
    }

    /** The bytes that one id contributes to {@link #bytes}. */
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
     * Like {@link #ofProducer}, but also matches the producer id that a transactional id had before its current one.
     * That fallback scans all transactions.
     */
    public Optional<Transaction> ofCurrentOrPreviousProducer(long producerId) {
        return ofProducer(producerId)
                .or(() -> byId.values().stream()
                        .filter(transaction -> transaction.previousProducerId() == producerId)
                        .findAny());
    }

    /**
     * Verifies that the producer has an open transaction that covers its next write. Does not change any state.
     *
     * @param includes tests whether the open transaction includes the write
     */
    public TransactionReply verify(String id, long producerId, short epoch, Predicate<Transaction> includes) {
        Transaction current = byId.get(id);
        return refusal(current, id, producerId, epoch)
                .orElseGet(() -> current != null && current.phase() == Phase.ONGOING && includes.test(current)
                        ? DONE
                        : refused(
                                ErrorCode.INVALID_TRANSACTION_STATE,
                                "transactional id " + id + " has no open transaction that includes this write"));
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

    /** Removes a deleted topic's partitions from all unfinished transactions, because they can get no markers. */
    public void topicDeleted(UUID topicId) {
        for (Transaction transaction : unfinished()) {
            if (transaction.partitions().stream()
                    .anyMatch(partition -> partition.topicId().equals(topicId))) {
                put(transaction.without(partition -> partition.topicId().equals(topicId), false));
            }
        }
    }

    /** Aborts the open transactions that include one of these partitions, and fences their producers. */
    public void abortIn(Set<PartitionId> partitions, long nowMs) {
        for (Transaction transaction : unfinished()) {
            if (transaction.phase() == Phase.ONGOING && !Collections.disjoint(transaction.partitions(), partitions)) {
                put(transaction.abortedAndFenced(nowMs));
            }
        }
    }

    /**
     * Aborts all open transactions and exhausts the epochs of all ids. This fences every producer, whatever its epoch.
     * The next producer of each transactional id gets a new producer id.
     */
    public void fenceAll(long nowMs) {
        all().forEach(transaction -> put(transaction.exhausted(nowMs)));
    }

    private TransactionReply begin(String id, BeginTransactions begin) {
        short epoch = (short) begin.getEpoch();
        Transaction current = byId.get(id);
        if (current == null) {
            return begun(Transaction.ofNewProducer(
                    id, begin.getNewProducerId(), begin.getTimeoutMs(), begin.getNowMs(), begin.getOwner()));
        }
        if (!mayBegin(begin, epoch, current)) {
            return fenced(current, begin.getProducerId(), epoch);
        }
        if (current.phase().ending()) {
            return concurrentTransaction(current);
        }
        if (current.phase() == Phase.ONGOING) {
            // If the producer is bumping its own epoch, remember the old epoch, so that its retry is accepted
            // (KIP-360).
            boolean bumpsOwnEpoch = begin.getProducerId() == current.producerId() && epoch == current.epoch();
            put(bumpsOwnEpoch ? current.ended(false, begin.getNowMs()) : current.abortedAndFenced(begin.getNowMs()));
            return concurrentTransaction(current);
        }
        if (epoch != NO_EPOCH && epoch != current.epoch() && current.epoch() != Short.MAX_VALUE) {
            // The producer is retrying, because it missed the response with its new epoch. Return that epoch again.
            return begun(current.reinitialized(
                    current.producerId(),
                    current.epoch(),
                    current.previousEpoch(),
                    begin.getTimeoutMs(),
                    begin.getNowMs()));
        }
        Transaction owned = current.usedBy(begin.getOwner());
        return begun(
                Transaction.isLast(current.epoch())
                        ? owned.reinitialized(
                                begin.getNewProducerId(), (short) 0, epoch, begin.getTimeoutMs(), begin.getNowMs())
                        : owned.reinitialized(
                                current.producerId(),
                                (short) (current.epoch() + 1),
                                epoch,
                                begin.getTimeoutMs(),
                                begin.getNowMs()));
    }

    /** Whether the request comes from a new producer, carries the current epoch, or retries an epoch bump. */
    private static boolean mayBegin(BeginTransactions begin, short epoch, Transaction current) {
        return begin.getProducerId() == NO_PRODUCER
                || (begin.getProducerId() == current.producerId() && epoch == current.epoch())
                || current.isPreviousIdentity(begin.getProducerId(), epoch);
    }

    private TransactionReply begun(Transaction next) {
        put(next);
        return new TransactionReply.Begun(next.producerId(), next.epoch());
    }

    private TransactionReply enlist(String id, EnlistPartitions enlist, Predicate<PartitionId> exists) {
        Transaction current = byId.get(id);
        Optional<TransactionReply> refused = refusal(current, id, enlist.getProducerId(), (short) enlist.getEpoch());
        if (current == null || refused.isPresent()) {
            return refused.orElseThrow();
        }
        if (current.phase().ending()) {
            return concurrentTransaction(current);
        }
        Set<PartitionId> added = PartitionIds.fromProto(enlist.getPartitionsList());
        Optional<PartitionId> missing =
                added.stream().filter(partition -> !exists.test(partition)).findFirst();
        if (missing.isPresent()) {
            return refused(ErrorCode.UNKNOWN_PARTITION, "partition " + missing.get() + " was deleted");
        }
        put(current.with(added, enlist.getOffsets(), enlist.getNowMs()));
        return DONE;
    }

    private TransactionReply decide(String id, DecideTransaction decide) {
        Transaction current = byId.get(id);
        Optional<TransactionReply> refused = refusal(current, id, decide.getProducerId(), (short) decide.getEpoch());
        if (current == null || refused.isPresent()) {
            return refused.orElseThrow();
        }
        if (current.phase() == Phase.ONGOING) {
            put(decide.getCommit() ? current.committed(decide.getNowMs()) : current.aborted(decide.getNowMs()));
            return DONE;
        }
        if (current.phase() == (decide.getCommit() ? Phase.PREPARE_COMMIT : Phase.PREPARE_ABORT)) {
            return concurrentTransaction(current);
        }
        return current.phase() == complete(decide.getCommit()) ? DONE : invalidState(current, decide.getCommit());
    }

    private TransactionReply end(String id, EndTransaction end) {
        short epoch = (short) end.getEpoch();
        Transaction current = byId.get(id);
        boolean retry = current != null && current.isPreviousIdentity(end.getProducerId(), epoch);
        Optional<TransactionReply> refused =
                retry ? Optional.empty() : refusal(current, id, end.getProducerId(), epoch);
        if (current == null || refused.isPresent()) {
            return refused.orElseThrow();
        }
        if (current.phase().ending()) {
            return concurrentTransaction(current);
        }
        Transaction ended = current;
        if (!retry) {
            // Only a commit requires an open transaction. A producer that aborts may not know whether its first batch
            // has opened one.
            if (end.getCommit() && current.phase() != Phase.ONGOING) {
                return invalidState(current, true);
            }
            ended = current.ended(end.getCommit(), end.getNowMs());
            put(ended);
        } else if (current.phase() != complete(end.getCommit())) {
            // The request looks like a retry but asks for the opposite outcome: it is a late duplicate, or the
            // transaction has timed out. Kafka returns the same error since KAFKA-20785.
            return current.phase() == Phase.COMPLETE_COMMIT
                    ? invalidState(current, false)
                    : fenced(current, end.getProducerId(), epoch);
        }
        if (ended.epoch() != Short.MAX_VALUE) {
            return new TransactionReply.Begun(ended.producerId(), ended.epoch());
        }
        // The epochs are exhausted, so the producer needs a new id. Markers that are not written yet still need the old
        // id. Until they are written, the producer gets an error and retries.
        return ended.phase().ending() ? concurrentTransaction(ended) : begun(ended.renewed(end.getNewProducerId()));
    }

    private static Phase complete(boolean commit) {
        return commit ? Phase.COMPLETE_COMMIT : Phase.COMPLETE_ABORT;
    }

    private static TransactionReply invalidState(Transaction current, boolean commit) {
        return refused(
                ErrorCode.INVALID_TRANSACTION_STATE,
                "transactional id " + current.id() + " cannot " + (commit ? "commit" : "abort") + " in state "
                        + current.phase());
    }

    private TransactionReply finish(String id, TransactionFinished finished) {
        Transaction current = byId.get(id);
        if (current != null
                && current.number() == finished.getNumber()
                && current.phase().ending()) {
            put(current.without(PartitionIds.fromProto(finished.getPartitionsList())::contains, finished.getOffsets()));
        }
        return DONE;
    }

    private TransactionReply timeOut(String id, TimeOutTransaction timeOut) {
        Transaction current = byId.get(id);
        if (current != null && current.number() == timeOut.getNumber() && current.phase() == Phase.ONGOING) {
            // Abort the transaction without fencing its producer. The producer may then send its own abort and begin
            // the next transaction.
            put(current.ended(false, timeOut.getNowMs()));
        }
        return DONE;
    }

    private TransactionReply forget(ForgetTransactionalIds forget) {
        for (long producerId : forget.getProducerIdsList()) {
            ofProducer(producerId)
                    .filter(current ->
                            !current.phase().unfinished() && current.changedAtMs() <= forget.getUnusedSinceMs())
                    .ifPresent(unused -> {
                        byId.remove(unused.id());
                        ids.remove(producerId);
                        count(unused, -1);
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
        if (before != null) {
            count(before, -1);
        }
        count(next, 1);
        if (before == null || before.producerId() != next.producerId()) {
            if (before != null) {
                ids.remove(before.producerId());
            }
            ids.put(next.producerId(), next.id());
        }
    }

    private void count(Transaction transaction, int by) {
        long bytes = bytesOf(transaction.id());
        int size = transaction.partitions().size();
        partitions.addAndGet((long) by * size);
        idBytes.add(transaction.owner(), by * bytes);
        if (transaction.phase().unfinished()) {
            unfinishedBytes.add(transaction.owner(), by * (bytes + PARTITION_BYTES * size));
        }
    }

    private static Optional<TransactionReply> refusal(
            @Nullable Transaction current, String id, long producerId, short epoch) {
        if (current == null || current.producerId() != producerId) {
            return Optional.of(refused(
                    ErrorCode.UNKNOWN_PRODUCER,
                    "producer " + producerId + " does not have the transactional id " + id));
        }
        return current.epoch() == epoch ? Optional.empty() : Optional.of(fenced(current, producerId, epoch));
    }

    private static TransactionReply fenced(Transaction current, long producerId, short epoch) {
        return refused(
                ErrorCode.STALE_PRODUCER_EPOCH,
                "producer %d has epoch %d of transactional id %s, which producer %d has taken with epoch %d"
                        .formatted(producerId, epoch, current.id(), current.producerId(), current.epoch()));
    }

    private static TransactionReply concurrentTransaction(Transaction current) {
        return refused(
                ErrorCode.TRANSACTION_ENDING,
                "the last transaction of " + current.id() + " has not ended in all its partitions");
    }

    private static TransactionReply refused(ErrorCode code, String message) {
        return new TransactionReply.Refused(Refusal.of(code, message));
    }
}
