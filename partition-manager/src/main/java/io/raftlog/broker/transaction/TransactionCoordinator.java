package io.raftlog.broker.transaction;

import io.raftlog.broker.config.TransactionLimits;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.budget.UserShare;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.transaction.Transactions;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Implements the transaction operations for SDK and Kafka producers. Each change is proposed as a command to the
 * metadata group, and reads use this node's replica. Methods throw {@link RequestException}, or fail their futures with
 * it.
 *
 * <p>The SDK and version 2 of Kafka's transaction protocol (KIP-890) give each transaction a producer epoch of its own,
 * so a delayed command is harmless, and any node may propose it. In version 1 a producer keeps its epoch, and a delayed
 * command could end the wrong transaction. A version 1 command therefore carries a {@code coordinatorEpoch}, and is
 * ignored once another coordinator has started. Other callers pass {@link #ANY_EPOCH}.
 *
 * <p>Thread-safe.
 */
public final class TransactionCoordinator {
    public static final long ANY_EPOCH = TransactionCommands.ANY_EPOCH;

    private final TransactionCommands commands;
    private final TransactionGate gate;
    private final LatestMetadata images;
    private final TransactionLimits limits;
    private final Supplier<CompletableFuture<Long>> producerIds;
    private final InstantSource clock;

    /** @param producerIds allocates a producer id */
    public TransactionCoordinator(
            TransactionCommands commands,
            TransactionGate gate,
            LatestMetadata images,
            TransactionLimits limits,
            Supplier<CompletableFuture<Long>> producerIds,
            InstantSource clock) {
        this.commands = commands;
        this.gate = gate;
        this.images = images;
        this.limits = limits;
        this.producerIds = producerIds;
        this.clock = clock;
    }

    /** Returns this node's copy of the transaction state, which may be stale. */
    public Transactions replica() {
        return images.transactions();
    }

    /**
     * Assigns a new producer epoch, which fences the previous producer with this transactional id. If a transaction is
     * open, it is aborted, and the call fails with {@code TRANSACTION_ENDING} until the abort is complete. Throws
     * {@code INVALID_REQUEST} only if the timeout is out of range.
     *
     * @param current the producer's current id and epoch, or {@link TransactionalProducer#uninitialized}
     * @param owner the principal whose {@link UserShare} the id counts for, unless it has an owner already
     * @param coordinatorEpoch supplies the coordinator epoch just before the command is sent
     */
    public CompletableFuture<TransactionalProducer> init(
            TransactionalProducer current, int timeoutMs, String owner, LongSupplier coordinatorEpoch) {
        long maxTimeoutMs = limits.maxTimeout().toMillis();
        if (timeoutMs <= 0 || timeoutMs > maxTimeoutMs) {
            throw new RequestException(
                    ErrorCode.INVALID_REQUEST,
                    "a transaction's timeout of " + timeoutMs + " ms is not in 1.." + maxTimeoutMs,
                    "use a shorter one, or raise transaction.max.timeout.ms on the nodes");
        }
        return begin(current, timeoutMs, owner, coordinatorEpoch);
    }

    private CompletableFuture<TransactionalProducer> begin(
            TransactionalProducer current, int timeoutMs, String owner, LongSupplier coordinatorEpoch) {
        String id = current.transactionalId();
        Optional<Refusal> full = TransactionCapacity.checkId(replica(), limits, id, owner);
        if (full.isPresent()) {
            return new RequestException(full.get()).toFuture();
        }
        return producerIds
                .get()
                .thenCompose(newId -> commands.send(
                        TransactionChanges.ownedBy(
                                owner,
                                TransactionChanges.begin(
                                        id, timeoutMs, newId, current.id(), current.epoch(), clock.millis())),
                        coordinatorEpoch.getAsLong()))
                .thenApply(reply -> successor(id, reply));
    }

    /** Opens the first transaction of a producer epoch, and adds the given partitions and consumer offsets to it. */
    public CompletableFuture<Void> open(TransactionalProducer producer, Set<PartitionId> partitions) {
        return commands.send(enlistment(producer, partitions, true))
                .thenAccept(TransactionCoordinator::requireAccepted);
    }

    /**
     * Adds partitions, and offsets if requested, to a producer's transaction. First waits for the previous transaction
     * to end.
     */
    public CompletableFuture<Void> add(
            TransactionalProducer producer, Set<PartitionId> partitions, boolean offsets, long coordinatorEpoch) {
        return gate.enlist(enlistment(producer, partitions, offsets), coordinatorEpoch)
                .thenAccept(TransactionCoordinator::requireAccepted);
    }

    private TransactionChange enlistment(TransactionalProducer producer, Set<PartitionId> partitions, boolean offsets) {
        return TransactionChanges.enlist(
                producer.transactionalId(), producer.id(), producer.epoch(), partitions, offsets, clock.millis());
    }

    /**
     * Throws unless the producer has added offsets to its open transaction. Call it only on the coordinator, because
     * the metadata replica of another node may be stale.
     */
    public void verifyOffsets(TransactionalProducer producer) {
        requireAccepted(
                replica().verify(producer.transactionalId(), producer.id(), producer.epoch(), Transaction::offsets));
    }

    /** Commits or aborts a transaction. The producer keeps its epoch. */
    public CompletableFuture<Void> decide(TransactionalProducer producer, boolean commit, long coordinatorEpoch) {
        return commands.send(
                        TransactionChanges.decide(
                                producer.transactionalId(), producer.id(), producer.epoch(), commit, clock.millis()),
                        coordinatorEpoch)
                .thenAccept(TransactionCoordinator::requireAccepted);
    }

    /**
     * Commits or aborts the transaction of an SDK client. A retry succeeds while the markers are still being written.
     */
    public CompletableFuture<Void> end(TransactionalProducer producer, boolean commit) {
        return decide(producer, commit, ANY_EPOCH).exceptionally(failure -> {
            RequestException error = RequestException.unwrap(failure);
            if (error.code() != ErrorCode.TRANSACTION_ENDING) {
                throw error;
            }
            return null;
        });
    }

    /** Commits or aborts a transaction, and returns the producer's identity for the next one (KIP-890). */
    public CompletableFuture<TransactionalProducer> endAndBumpEpoch(TransactionalProducer producer, boolean commit) {
        String id = producer.transactionalId();
        return (Transaction.isLast(producer.epoch()) ? producerIds.get() : CompletableFuture.completedFuture(-1L))
                .thenCompose(newId -> commands.send(
                        TransactionChanges.end(id, producer.id(), producer.epoch(), commit, newId, clock.millis())))
                .thenApply(reply -> successor(id, reply));
    }

    /** Aborts the open transaction of a transactional id, and fences its producer by bumping the epoch. */
    public CompletableFuture<Void> fence(String id) {
        return replica()
                .find(id)
                .filter(open -> open.phase() == Phase.ONGOING)
                .map(open -> abort(
                        open,
                        () -> begin(
                                TransactionalProducer.uninitialized(id),
                                open.timeoutMs(),
                                open.owner(),
                                () -> ANY_EPOCH)))
                .orElseGet(() -> new RequestException(
                                ErrorCode.NOT_FOUND,
                                "there is no open transaction " + Names.printable(id),
                                "see the open transactions: raftlog transaction list")
                        .toFuture());
    }

    /**
     * Aborts a producer's open transaction in all its partitions, provided that the transaction includes the given
     * partition.
     */
    public CompletableFuture<Void> abort(long producerId, short epoch, PartitionId partition) {
        Optional<Transaction> found =
                replica().ofProducer(producerId).filter(one -> one.partitions().contains(partition));
        if (found.isEmpty()) {
            return new RequestException(
                            ErrorCode.INVALID_TRANSACTION_STATE,
                            "producer " + producerId + " has no transaction with this partition",
                            "")
                    .toFuture();
        }
        Transaction open = found.get();
        if (open.phase() == Phase.ONGOING && open.epoch() != epoch) {
            return new RequestException(
                            ErrorCode.STALE_PRODUCER_EPOCH,
                            "producer " + producerId + " is at epoch " + open.epoch(),
                            "")
                    .toFuture();
        }
        return abort(
                open, () -> endAndBumpEpoch(new TransactionalProducer(open.id(), producerId, open.epoch()), false));
    }

    private CompletableFuture<Void> abort(Transaction open, Runnable command) {
        return gate.abort(open, command).thenAccept(RequestException::throwIfPresent);
    }

    /** The open and ending transactions of a group's members, including former members. */
    public List<Transaction> unfinished(String groupId) {
        return replica().unfinished().stream()
                .filter(one -> MemberOfGroup.of(one.id())
                        .filter(member -> member.groupId().equals(groupId))
                        .isPresent())
                .toList();
    }

    /** See {@link TransactionGate#hold}. */
    public void hold(Duration timeout) {
        gate.hold(timeout);
    }

    /** See {@link TransactionGate#ended}. */
    public CompletableFuture<Boolean> awaitEnd(List<Transaction> transactions) {
        return gate.ended(transactions);
    }

    private static TransactionalProducer successor(String id, TransactionReply reply) {
        requireAccepted(reply);
        var begun = (TransactionReply.Begun) reply;
        return new TransactionalProducer(id, begun.producerId(), begun.epoch());
    }

    private static void requireAccepted(TransactionReply reply) {
        if (reply instanceof TransactionReply.Refused refused) {
            throw new RequestException(refused.refusal());
        }
    }
}
