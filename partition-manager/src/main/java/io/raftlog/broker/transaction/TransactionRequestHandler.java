package io.raftlog.broker.transaction;

import io.raftlog.broker.api.InitProducerHandler;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.transaction.TransactionReply.Begun;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Transactions of group members, and what operators do about those of all producers. Each transaction of a member has a
 * producer epoch of its own: a request that arrives late cannot have an effect on the next one.
 *
 * <p>Thread-safe.
 */
public final class TransactionRequestHandler {

    private static final int MOST_PARTITIONS = 1_000;
    private static final short NO_EPOCH = -1;
    private static final long NO_PRODUCER = -1;

    private final TransactionHandlers transactions;
    /** Refuses while this node is not ready. */
    private final InitProducerHandler producerIds;

    private final InstantSource clock;

    public TransactionRequestHandler(
            TransactionHandlers transactions, InitProducerHandler producerIds, InstantSource clock) {
        this.transactions = transactions;
        this.producerIds = producerIds;
        this.clock = clock;
    }

    /**
     * Begins a transaction. One that the member has open is aborted; until that has ended everywhere, this is refused.
     *
     * @param partitions that it writes to; if there are none, it is not open yet, and cannot be committed
     */
    public CompletableFuture<Answer<TransactionalProducer>> begin(
            MemberOfGroup member, Set<PartitionId> partitions, Duration timeout) {
        Optional<Refusal> refusal =
                Names.checkId("transactional id", member.transactionalId()).or(() -> check(partitions, timeout));
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(Answer.refused(refusal.get()));
        }
        return begin(member.transactionalId(), timeout).thenCompose(begun -> {
            if (partitions.isEmpty() || !(begun instanceof Answer.Given<TransactionalProducer> given)) {
                return CompletableFuture.completedFuture(begun);
            }
            TransactionalProducer producer = given.value();
            return send(
                    TransactionChanges.enlist(
                            producer.transactionalId(),
                            producer.id(),
                            producer.epoch(),
                            partitions,
                            true,
                            clock.millis()),
                    producer);
        });
    }

    private Optional<Refusal> check(Set<PartitionId> partitions, Duration timeout) {
        Duration maxTimeout = transactions.limits().maxTimeout();
        if (timeout.isNegative() || timeout.isZero() || timeout.compareTo(maxTimeout) > 0) {
            return Optional.of(new Refusal(
                    ErrorCode.INVALID_REQUEST,
                    "a transaction's timeout of " + timeout.toMillis() + " ms is not in 1.." + maxTimeout.toMillis(),
                    "ask for a shorter one, or raise transaction.max.timeout.ms on the nodes"));
        }
        return partitions.size() <= MOST_PARTITIONS
                ? Optional.empty()
                : Optional.of(Refusal.of(
                        ErrorCode.LIMIT_EXCEEDED,
                        "a transaction with " + partitions.size() + " partitions, more than " + MOST_PARTITIONS));
    }

    private CompletableFuture<Answer<TransactionalProducer>> begin(String id, Duration timeout) {
        Optional<Refusal> noRoom = transactions.checkRoomFor(id);
        if (noRoom.isPresent()) {
            return CompletableFuture.completedFuture(Answer.refused(noRoom.get()));
        }
        return producerIds.handle().thenCompose(answer -> {
            if (!(answer instanceof Answer.Given<Long> fresh)) {
                return CompletableFuture.completedFuture(((Answer.Refused<Long>) answer).as());
            }
            return transactions
                    .commands()
                    .send(TransactionChanges.begin(
                            id,
                            Math.toIntExact(timeout.toMillis()),
                            fresh.value(),
                            NO_PRODUCER,
                            NO_EPOCH,
                            clock.millis()))
                    .thenApply(reply -> reply instanceof Begun begun
                            ? Answer.of(new TransactionalProducer(id, begun.producerId(), begun.epoch()))
                            : refused(reply));
        });
    }

    /** Commits a transaction, unless it is aborted. The answer is final. */
    public CompletableFuture<Answer<TransactionalProducer>> commit(TransactionalProducer producer) {
        return decide(producer, true);
    }

    /** Aborts a transaction, unless it is committed. The answer is final. */
    public CompletableFuture<Answer<TransactionalProducer>> abort(TransactionalProducer producer) {
        return decide(producer, false);
    }

    private CompletableFuture<Answer<TransactionalProducer>> decide(TransactionalProducer producer, boolean commit) {
        return send(
                        TransactionChanges.decide(
                                producer.transactionalId(), producer.id(), producer.epoch(), commit, clock.millis()),
                        producer)
                .thenApply(answer -> isEnding(answer) ? Answer.of(producer) : answer);
    }

    /** Then it was decided before, in the same way. */
    private static boolean isEnding(Answer<?> answer) {
        return answer instanceof Answer.Refused<?> refused && refused.refusal().code() == ErrorCode.TRANSACTION_ENDING;
    }

    /** Aborts the open transaction of any producer, and refuses the producer from then on. */
    public CompletableFuture<Answer<TransactionalProducer>> abort(String transactionalId) {
        Optional<Transaction> open =
                transactions.images().transactions().find(transactionalId).filter(one -> one.phase() == Phase.ONGOING);
        if (open.isEmpty()) {
            return CompletableFuture.completedFuture(Answer.refused(
                    ErrorCode.NOT_FOUND,
                    "there is no open transaction " + Names.printable(transactionalId),
                    "see those that are open: raftlog transaction list"));
        }
        Transaction found = open.get();
        var producer = new TransactionalProducer(transactionalId, found.producerId(), found.epoch());
        // As if another producer with this id had begun.
        return transactions
                .gate()
                .abort(found, () -> begin(transactionalId, Duration.ofMillis(found.timeoutMs())))
                .thenApply(refusal -> refusal.isPresent() ? Answer.refused(refusal.get()) : Answer.of(producer));
    }

    /** Those of this group's members, also of former ones, that are open or ending; by this node's copy. */
    public List<Transaction> unfinished(String groupId) {
        return unfinished().stream()
                .filter(one -> MemberOfGroup.of(one.id())
                        .filter(member -> member.groupId().equals(groupId))
                        .isPresent())
                .toList();
    }

    /** See {@link TransactionGate#ended}. */
    public CompletableFuture<Boolean> ended(List<Transaction> unfinished) {
        return transactions.gate().ended(unfinished);
    }

    /** Those that are open or ending, by this node's copy; the oldest first. */
    public List<Transaction> unfinished() {
        return transactions.images().transactions().unfinished().stream()
                .sorted(Comparator.comparingLong(Transaction::startedAtMs))
                .toList();
    }

    private CompletableFuture<Answer<TransactionalProducer>> send(
            TransactionChange command, TransactionalProducer producer) {
        return transactions
                .commands()
                .send(command)
                .thenApply(reply -> reply instanceof TransactionReply.Done ? Answer.of(producer) : refused(reply));
    }

    private static Answer<TransactionalProducer> refused(TransactionReply reply) {
        if (reply instanceof TransactionReply.Refused refused) {
            return Answer.refused(refused.refusal());
        }
        throw new AssertionError(reply);
    }
}
