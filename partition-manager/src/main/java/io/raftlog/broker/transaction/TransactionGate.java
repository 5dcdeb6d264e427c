package io.raftlog.broker.transaction;

import io.raftlog.broker.api.ProduceHandler;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.runtime.RequestTimer;
import io.raftlog.metadata.LatestMetadata;
import io.raftlog.metadata.transaction.Transaction;
import io.raftlog.metadata.transaction.Transaction.Phase;
import io.raftlog.metadata.transaction.TransactionChanges;
import io.raftlog.metadata.transaction.TransactionReply;
import io.raftlog.metadata.v1.TransactionChange;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Lets a producer's batches into a partition only while its transaction is open and includes the partition. A batch that
 * was on its way for long could otherwise begin a transaction that nobody ends.
 *
 * <p>Thread-safe.
 */
public final class TransactionGate implements ProduceHandler.OpenTransactions {
    /**
     * How long this node's copy of the transactions may be behind. It usually follows within milliseconds. A batch that is
     * refused after this time was late, or its producer has to abort the transaction.
     */
    private static final Duration BEHIND = Duration.ofSeconds(5);

    private static final Duration USUALLY_BEHIND = Duration.ofMillis(100);

    /** A producer that writes to a partition. */
    private record Asked(long producerId, short epoch, PartitionId partition) {}

    /** A question to this node's copy, which may not have the answer yet. */
    private record Waiting<T>(Supplier<Optional<T>> question, CompletableFuture<Optional<T>> answer) {
        void look() {
            Optional<T> found = question.get();
            if (found.isPresent()) {
                answer.complete(found);
            }
        }
    }

    private final LatestMetadata images;
    private final TransactionCommands commands;
    private final RequestTimer timer;
    private final Executor executor;
    private final InstantSource clock;
    private final List<Waiting<?>> waiting = new CopyOnWriteArrayList<>();
    /** Completes once the latest batch has gone on: those after it must not overtake it. */
    private final Map<Asked, CompletableFuture<Answer<Long>>> last = new ConcurrentHashMap<>();
    /** Partitions that are being added to transactions, or verified. */
    private final Map<Asked, CompletableFuture<TransactionReply>> enlisting = new ConcurrentHashMap<>();

    /** @param executor continues with what has waited: the thread that changes the copy must not block */
    public TransactionGate(
            LatestMetadata images,
            TransactionCommands commands,
            RequestTimer timer,
            Executor executor,
            InstantSource clock) {
        this.images = images;
        this.commands = commands;
        this.timer = timer;
        this.executor = executor;
        this.clock = clock;
        images.listenToTransactions(this::look);
    }

    private void look() {
        waiting.forEach(Waiting::look);
    }

    @Override
    public CompletableFuture<Answer<Long>> number(long producerId, short epoch, PartitionId partition) {
        Asked asked = new Asked(producerId, epoch, partition);
        CompletableFuture<Answer<Long>> before = last.get(asked);
        if (before == null) {
            Optional<Answer<Long>> known = find(asked);
            if (known.isPresent()) {
                return CompletableFuture.completedFuture(known.get());
            }
        }
        CompletableFuture<Answer<Long>> number = new CompletableFuture<>();
        CompletableFuture<Answer<Long>> goneOn = (before == null
                        ? waitFor(asked)
                        : before.thenCompose(answer -> answer instanceof Answer.Refused ? before : waitFor(asked)))
                .thenApply(answer -> {
                    number.complete(answer); // Appends the batch before it returns.
                    return answer;
                });
        last.put(asked, goneOn);
        goneOn.whenComplete((done, failure) -> last.remove(asked, goneOn));
        return number;
    }

    /**
     * Adds partitions to the transaction of a producer that leaves this to their leaders (KIP-890), if batches of it wait
     * for that.
     */
    public void enlist(String transactionalId, long producerId, short epoch, Set<PartitionId> partitions) {
        settle(
                producerId,
                epoch,
                partitions,
                missing -> enlist(
                        TransactionChanges.enlist(transactionalId, producerId, epoch, missing, false, clock.millis())));
    }

    /**
     * Refuses the waiting batches of a producer that adds partitions itself, unless it has added theirs (KIP-890).
     *
     * @param catchUp completes when this node's copy has all that was committed before the call
     */
    public void verify(
            String transactionalId,
            long producerId,
            short epoch,
            Set<PartitionId> partitions,
            Supplier<CompletableFuture<?>> catchUp) {
        settle(producerId, epoch, partitions, missing -> {
            Supplier<TransactionReply> verdict = () -> images.transactions()
                    .verify(
                            transactionalId,
                            producerId,
                            epoch,
                            open -> open.partitions().containsAll(missing));
            // Catching up costs the metadata group an entry, and the copy usually follows by itself.
            return waitUntil(
                            () -> Optional.of(verdict.get()).filter(TransactionReply.Done.class::isInstance),
                            USUALLY_BEHIND)
                    .thenCompose(
                            verified -> verified.map(CompletableFuture::completedFuture)
                                    .orElseGet(
                                            () -> catchUp.get()
                                                    .handle(
                                                            (done, failure) -> failure == null
                                                                    ? verdict.get()
                                                                    : new TransactionReply.Refused(
                                                                            Refusal.of(
                                                                                    ErrorCode.BUSY,
                                                                                    "the transaction cannot be verified: the metadata group does not answer")))));
        });
    }

    /** Asks about those partitions for which batches wait. A refusal is the answer to these batches. */
    private void settle(
            long producerId,
            short epoch,
            Set<PartitionId> partitions,
            Function<Set<PartitionId>, CompletableFuture<TransactionReply>> question) {
        Set<Asked> missing = partitions.stream()
                .map(partition -> new Asked(producerId, epoch, partition))
                .filter(asked -> last.containsKey(asked) && !enlisting.containsKey(asked))
                .collect(Collectors.toSet());
        if (missing.isEmpty()) {
            return;
        }
        CompletableFuture<TransactionReply> enlisted =
                question.apply(missing.stream().map(Asked::partition).collect(Collectors.toSet()));
        missing.forEach(asked -> enlisting.put(asked, enlisted));
        enlisted.whenComplete((reply, failure) -> {
            look();
            missing.forEach(asked -> enlisting.remove(asked, enlisted));
        });
    }

    /** As {@link #enlist(String, long, short, Set)}, for offsets that the producer is about to commit. */
    public CompletableFuture<TransactionReply> enlistOffsets(String transactionalId, long producerId, short epoch) {
        return enlist(TransactionChanges.enlist(transactionalId, producerId, epoch, Set.of(), true, clock.millis()));
    }

    private CompletableFuture<TransactionReply> enlist(TransactionChange enlist) {
        return enlist(enlist, TransactionCommands.ANY);
    }

    /**
     * Adds partitions or offsets to a transaction. Waits while the one before is ending, five seconds at most: its producer would
     * be told to ask again, and some clients give up then.
     *
     * @param coordinator as in {@link TransactionCommands#send(TransactionChange, long)}
     */
    public CompletableFuture<TransactionReply> enlist(TransactionChange enlist, long coordinator) {
        // A copy that lacks the producer's epoch is behind, unless no such epoch was given out.
        return waitWhile(
                        enlist.getId(),
                        before -> before.producerId() == enlist.getEnlist().getProducerId()
                                && before.epoch() < enlist.getEnlist().getEpoch(),
                        USUALLY_BEHIND)
                .thenCompose(current ->
                        waitWhile(enlist.getId(), before -> before.phase().ending(), BEHIND))
                .thenCompose(ended -> commands.send(enlist, coordinator));
    }

    /**
     * Completes with true once all these transactions have ended in all their partitions, by this node's copy; with false if that
     * takes more than five seconds.
     */
    public CompletableFuture<Boolean> ended(List<Transaction> unfinished) {
        return waitUntil(() -> unfinished.stream().anyMatch(this::isUnfinished) ? Optional.empty() : Optional.of(true))
                .thenApply(Optional::isPresent);
    }

    /**
     * Aborts an open transaction in place of its producer, which may commit it at the same moment. The reply to a command
     * does not tell which came first, so the decision is read from this node's copy.
     *
     * @param command sends what aborts the transaction, unless it is decided
     * @return empty only if the transaction is aborted
     */
    public CompletableFuture<Optional<Refusal>> abort(Transaction open, Runnable command) {
        CompletableFuture<Optional<Transaction>> decided = waitUntil(() -> images.transactions()
                .find(open.id())
                .filter(now -> now.number() != open.number() || now.phase() != Phase.ONGOING));
        if (!decided.isDone()) {
            command.run();
        }
        String transaction = "transaction " + Names.printable(open.id());
        return decided.thenApply(now ->
                        now.filter(same -> same.number() == open.number()).orElse(open))
                .thenApply(now -> switch (now.phase()) {
                    case PREPARE_ABORT, COMPLETE_ABORT -> Optional.empty();
                    case PREPARE_COMMIT, COMPLETE_COMMIT ->
                        Optional.of(Refusal.of(
                                ErrorCode.INVALID_TRANSACTION_STATE,
                                transaction + " was not aborted: its producer has committed it"));
                    case ONGOING, EMPTY ->
                        Optional.of(new Refusal(
                                ErrorCode.TIMED_OUT,
                                "it is not known whether " + transaction + " was aborted",
                                "see whether it is still open: raftlog transaction list"));
                });
    }

    private CompletableFuture<Optional<Boolean>> waitWhile(
            String id, Predicate<Transaction> condition, Duration timeout) {
        return waitUntil(
                () -> images.transactions().find(id).filter(condition).isPresent()
                        ? Optional.empty()
                        : Optional.of(true),
                timeout);
    }

    private boolean isUnfinished(Transaction one) {
        return images.transactions()
                .find(one.id())
                .filter(now -> now.number() == one.number() && now.phase().unfinished())
                .isPresent();
    }

    /** In the answer to a batch, an unknown producer would be one that the partition has forgotten. */
    private static Answer<Long> refused(TransactionReply.Refused refused) {
        Refusal refusal = refused.refusal();
        return Answer.refused(
                refusal.code() == ErrorCode.UNKNOWN_PRODUCER
                        ? Refusal.of(ErrorCode.WRONG_TRANSACTIONAL_ID, refusal.message())
                        : refusal);
    }

    private CompletableFuture<Answer<Long>> waitFor(Asked asked) {
        return waitUntil(() -> find(asked)).thenApply(number -> number.orElseGet(() -> Answer.refused(notOpen(asked))));
    }

    private Refusal notOpen(Asked asked) {
        String producer = "producer " + asked.producerId() + " with epoch " + asked.epoch();
        return enlisting.containsKey(asked)
                // Its client tries again for as long as it is told to, and need not abort the transaction.
                ? Refusal.of(
                        ErrorCode.TRANSACTION_ENDING,
                        producer + " waits for the markers of its last transaction, or for the metadata group")
                : Refusal.of(
                        ErrorCode.INVALID_TRANSACTION_STATE, producer + " has no open transaction with this partition");
    }

    /** @return the answer as soon as this node's copy has it; empty if it does not come */
    private <T> CompletableFuture<Optional<T>> waitUntil(Supplier<Optional<T>> question) {
        return waitUntil(question, BEHIND);
    }

    private <T> CompletableFuture<Optional<T>> waitUntil(Supplier<Optional<T>> question, Duration timeout) {
        Waiting<T> one = new Waiting<>(question, new CompletableFuture<>());
        waiting.add(one);
        one.look();
        if (one.answer().isDone()) {
            waiting.remove(one);
            return one.answer();
        }
        RequestTimer.Alarm alarm = timer.after(timeout, () -> one.answer().complete(Optional.empty()));
        return one.answer()
                .whenCompleteAsync(
                        (done, failure) -> {
                            alarm.cancel();
                            waiting.remove(one);
                        },
                        executor);
    }

    /** Empty if this node's copy does not tell, because it may be behind. It is never ahead. */
    private Optional<Answer<Long>> find(Asked asked) {
        CompletableFuture<TransactionReply> enlisted = enlisting.get(asked);
        return images.transactions()
                .ofProducer(asked.producerId())
                .<Answer<Long>>flatMap(transaction -> transaction.epoch() > asked.epoch()
                        ? Optional.of(Answer.refused(stale(asked, transaction)))
                        : Optional.of(transaction)
                                .filter(one -> one.phase() == Phase.ONGOING
                                        && one.epoch() == asked.epoch()
                                        && one.partitions().contains(asked.partition()))
                                .map(one -> Answer.of(one.number())))
                .or(() -> enlisted != null && enlisted.getNow(null) instanceof TransactionReply.Refused refused
                        ? Optional.of(refused(refused))
                        : Optional.empty());
    }

    private static Refusal stale(Asked asked, Transaction transaction) {
        return Refusal.of(
                ErrorCode.STALE_PRODUCER_EPOCH,
                "producer %d writes with epoch %d, transactional id %s is at epoch %d"
                        .formatted(asked.producerId(), asked.epoch(), transaction.id(), transaction.epoch()));
    }
}
