package io.raftlog.broker.transaction;

import io.raftlog.broker.runtime.RequestException;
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
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Admits a producer's batches to a partition only while the producer's transaction is open and includes the partition.
 * A delayed batch could otherwise begin a transaction that is never ended. Decisions are based on this node's replica
 * of the transactions, which may be stale.
 *
 * <p>Thread-safe.
 */
public final class TransactionGate {
    /**
     * How long a request waits for this node's metadata replica to catch up, which usually takes milliseconds. A batch
     * that is still not admitted after this time is refused. A Kafka producer may retry it, and the SDK repeats the
     * transaction.
     */
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration TYPICAL_LAG = Duration.ofMillis(100);

    /**
     * If the waiting batches exceed this total size, they are refused before their timeout (load shedding). Otherwise a
     * little traffic with unknown producer ids could fill the memory pool for requests.
     */
    static final long MAX_WAITING_BYTES = 4 << 20;

    /** The estimated heap bytes that one waiting batch needs for its futures and its timer. */
    private static final int WAITER_BYTES = 1024;

    /**
     * The number of waiting batches above which new ones are refused at once. {@link #MAX_WAITING_BYTES} alone is not
     * enough, because it takes effect only after {@link #SHED_DELAY}. A batch whose producer id is not in this node's
     * metadata is refused at half this number.
     */
    static final int MAX_WAITING_BATCHES = 8_192;

    /** Half the transaction timeout of Kafka Streams, so that a hold aborts nothing. */
    private static final Duration MAX_HOLD = Duration.ofSeconds(5);

    private static final Duration SHED_DELAY = Duration.ofMillis(250);

    private static final Refusal OVERLOADED =
            new Refusal(ErrorCode.BUSY, "too many batches are waiting for their transactions", "try again shortly");

    private static final TransactionReply UNVERIFIABLE = new TransactionReply.Refused(
            Refusal.of(ErrorCode.BUSY, "the transaction cannot be verified: the metadata group is not responding"));

    /** A producer that writes to a partition, with the transactional id that its request names. */
    private record Writer(String transactionalId, long producerId, short epoch, PartitionId partition)
            implements Comparable<Writer> {
        /**
         * A client chooses all fields of a Writer, so it can force hash collisions. Unless the keys are comparable, a
         * hash map then takes quadratic time.
         */
        private static final Comparator<Writer> ORDER = Comparator.comparingLong(Writer::producerId)
                .thenComparing(Writer::partition)
                .thenComparingInt(Writer::epoch)
                .thenComparing(Writer::transactionalId);

        @Override
        public int compareTo(Writer other) {
            return ORDER.compare(this, other);
        }
    }

    /** A pending query of the local metadata replica. The future completes when the query has a result. */
    private record Waiter<T>(Supplier<Optional<T>> query, CompletableFuture<Optional<T>> result) {
        void poll() {
            Optional<T> found = query.get();
            if (found.isPresent()) {
                result.complete(found);
            }
        }
    }

    private final LatestMetadata images;
    private final TransactionCommands commands;
    private final RequestTimer timer;
    private final Executor executor;
    private final InstantSource clock;
    private final Set<Waiter<?>> waiters = ConcurrentHashMap.newKeySet();
    /**
     * For each writer, a future that completes when its latest batch has been admitted. Later batches wait for it,
     * which preserves their order.
     */
    private final Map<Writer, CompletableFuture<Long>> lastBatches = new ConcurrentHashMap<>();
    /** The in-flight requests that add a writer's partition to its transaction, or verify that it was added. */
    private final Map<Writer, CompletableFuture<TransactionReply>> enlisting = new ConcurrentHashMap<>();

    private final AtomicInteger waitingBatches = new AtomicInteger();
    private final AtomicLong waitingBytes = new AtomicLong();
    /** Gives each batch that has to wait an increasing number, its ticket, which {@link #lastShedTicket} refers to. */
    private final AtomicLong tickets = new AtomicLong();

    /** Numbers the holds, so that the timer of one does not end the next. */
    private final AtomicLong holds = new AtomicLong();

    private final AtomicBoolean shedding = new AtomicBoolean();
    /** Batches with a ticket up to this one are shed: they fail with BUSY instead of waiting. */
    private volatile long lastShedTicket;

    /**
     * @param executor resumes waiting requests, because the thread that updates this node's copy of the metadata must
     *     not block
     */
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
        images.listenToTransactions(this::pollWaiters);
    }

    private void pollWaiters() {
        waiters.forEach(Waiter::poll);
    }

    /**
     * Returns the number of the producer's open transaction, which distinguishes it from the producer's other
     * transactions. Fails if no open transaction includes the partition. The futures for one producer and partition
     * complete in the order of the calls.
     *
     * @param transactionalId the id that the request names, and for which its caller is authorized. The id must belong
     *     to {@code producerId}, because anybody can guess a producer id and an epoch
     * @param bytes the size of the batch. A batch that has to wait may fail with BUSY if too many batches or bytes are
     *     waiting
     */
    public CompletableFuture<Long> number(
            String transactionalId, long producerId, short epoch, PartitionId partition, int bytes) {
        Writer writer = new Writer(transactionalId, producerId, epoch, partition);
        CompletableFuture<Long> before = lastBatches.get(writer);
        if (before == null) {
            Optional<CompletableFuture<Long>> known = find(writer);
            if (known.isPresent()) {
                return known.get();
            }
        }
        boolean isKnown = images.transactions().ofProducer(producerId).isPresent();
        if (waitingBatches.get() >= (isKnown ? MAX_WAITING_BATCHES : MAX_WAITING_BATCHES / 2)) {
            return new RequestException(OVERLOADED).toFuture();
        }
        long ticket = tickets.incrementAndGet();
        waitingBatches.incrementAndGet();
        waitingBytes.addAndGet(WAITER_BYTES + bytes);
        CompletableFuture<Long> number = new CompletableFuture<>();
        CompletableFuture<Long> passed = (before == null
                        ? waitFor(writer, ticket)
                        : before.thenCompose(earlier -> waitFor(writer, ticket)))
                .whenComplete((found, failure) -> {
                    waitingBatches.decrementAndGet();
                    waitingBytes.addAndGet(-WAITER_BYTES - bytes);
                    if (failure == null) {
                        // Completing the future runs the caller's callback, which appends the batch. The writer's next
                        // batch is admitted only afterwards.
                        number.complete(found);
                    } else {
                        number.completeExceptionally(failure);
                    }
                });
        lastBatches.put(writer, passed);
        passed.whenComplete((done, failure) -> lastBatches.remove(writer, passed));
        shedIfFull();
        return number;
    }

    /**
     * If the waiting batches exceed {@link #MAX_WAITING_BYTES}, schedules load shedding: those that still wait after
     * {@link #SHED_DELAY} are refused.
     */
    private void shedIfFull() {
        if (waitingBytes.get() > MAX_WAITING_BYTES && shedding.compareAndSet(false, true)) {
            long lastTicket = tickets.get();
            timer.after(
                    SHED_DELAY,
                    () -> executor.execute(() -> {
                        lastShedTicket = lastTicket;
                        pollWaiters();
                        shedding.set(false);
                        shedIfFull();
                    }));
        }
    }

    /**
     * Adds each given partition to the transaction if a batch is waiting for that partition. In version 2 of Kafka's
     * transaction protocol, the partition leader does this on behalf of the producer (KIP-890).
     */
    public void enlist(String transactionalId, long producerId, short epoch, Set<PartitionId> partitions) {
        resolveWaitingBatches(
                transactionalId,
                producerId,
                epoch,
                partitions,
                missing -> enlist(
                        TransactionChanges.enlist(transactionalId, producerId, epoch, missing, false, clock.millis()),
                        TransactionCommands.ANY_EPOCH));
    }

    /**
     * Verifies that the producer has added these partitions to its transaction, and otherwise refuses its waiting
     * batches (KIP-890).
     *
     * @param catchUp returns a future that completes when this node's copy of the metadata has every change committed
     *     before the call
     */
    public void verify(
            String transactionalId,
            long producerId,
            short epoch,
            Set<PartitionId> partitions,
            Supplier<CompletableFuture<?>> catchUp) {
        resolveWaitingBatches(transactionalId, producerId, epoch, partitions, missing -> {
            Supplier<TransactionReply> verdict = () -> images.transactions()
                    .verify(
                            transactionalId,
                            producerId,
                            epoch,
                            open -> open.partitions().containsAll(missing));
            // Wait briefly first: catchUp costs the metadata group a log entry, and this node's copy of the metadata
            // usually catches up by itself.
            return waitUntil(
                            () -> Optional.of(verdict.get()).filter(TransactionReply.Done.class::isInstance),
                            TYPICAL_LAG)
                    .thenCompose(verified -> verified.isPresent()
                            ? CompletableFuture.completedFuture(verified.get())
                            : catchUp.get().handle((done, failure) -> failure == null ? verdict.get() : UNVERIFIABLE));
        });
    }

    /**
     * Runs {@code query} for the partitions in which the producer has waiting batches. The query adds them to the
     * transaction, or verifies that they are in it. If the query is refused, the waiting batches fail.
     */
    private void resolveWaitingBatches(
            String transactionalId,
            long producerId,
            short epoch,
            Set<PartitionId> partitions,
            Function<Set<PartitionId>, CompletableFuture<TransactionReply>> query) {
        Set<Writer> missing = partitions.stream()
                .map(partition -> new Writer(transactionalId, producerId, epoch, partition))
                .filter(writer -> lastBatches.containsKey(writer) && !enlisting.containsKey(writer))
                .collect(Collectors.toSet());
        if (missing.isEmpty()) {
            return;
        }
        CompletableFuture<TransactionReply> enlisted =
                query.apply(missing.stream().map(Writer::partition).collect(Collectors.toSet()));
        missing.forEach(writer -> enlisting.put(writer, enlisted));
        enlisted.whenComplete((reply, failure) -> {
            pollWaiters();
            missing.forEach(writer -> enlisting.remove(writer, enlisted));
        });
    }

    /**
     * Adds partitions or offsets to a transaction. First waits for the previous transaction to end, because some
     * clients do not retry after CONCURRENT_TRANSACTIONS.
     *
     * @param coordinatorEpoch as in {@link TransactionCommands#send(TransactionChange, long)}
     */
    public CompletableFuture<TransactionReply> enlist(TransactionChange enlist, long coordinatorEpoch) {
        // If this node's metadata has an older producer epoch than the request, the metadata probably lags. Wait for it
        // to catch up, but only briefly, because the producer may have sent an epoch that was never assigned.
        return waitWhile(
                        enlist.getId(),
                        before -> before.producerId() == enlist.getEnlist().getProducerId()
                                && before.epoch() < enlist.getEnlist().getEpoch(),
                        TYPICAL_LAG)
                .thenCompose(current ->
                        waitWhile(enlist.getId(), before -> before.phase().ending(), CATCH_UP_TIMEOUT))
                .thenCompose(ended -> commands.send(enlist, coordinatorEpoch));
    }

    /**
     * Delays this node's commits and aborts for the given time, or for {@link #MAX_HOLD} if that is shorter. Zero ends the
     * hold. A hold in progress is not extended.
     */
    public void hold(Duration timeout) {
        if (timeout.isZero()) {
            holds.incrementAndGet();
            commands.release();
        } else if (commands.hold()) {
            long hold = holds.incrementAndGet();
            timer.after(timeout.compareTo(MAX_HOLD) < 0 ? timeout : MAX_HOLD, () -> {
                if (holds.get() == hold) {
                    executor.execute(commands::release);
                }
            });
        }
    }

    /**
     * Completes with true once these transactions have ended in all their partitions, or with false after {@link
     * #CATCH_UP_TIMEOUT}.
     */
    public CompletableFuture<Boolean> ended(List<Transaction> unfinished) {
        return waitUntil(() -> unfinished.stream().anyMatch(this::isUnfinished) ? Optional.empty() : Optional.of(true))
                .thenApply(Optional::isPresent);
    }

    /**
     * Aborts an open transaction on behalf of its producer. The producer may be committing concurrently, and the
     * command's reply does not say which side won, so the outcome is read from this node's copy of the metadata.
     *
     * @param command sends the abort command; not called if the transaction is already decided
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

    /**
     * Returns a future that fails with the refusal. UNKNOWN_PRODUCER is replaced by another code, because in a produce
     * response it would mean that the partition has lost the producer's state.
     */
    private static CompletableFuture<Long> refused(TransactionReply.Refused refused) {
        Refusal refusal = refused.refusal();
        return new RequestException(
                        refusal.code() == ErrorCode.UNKNOWN_PRODUCER
                                ? Refusal.of(ErrorCode.WRONG_TRANSACTIONAL_ID, refusal.message())
                                : refusal)
                .toFuture();
    }

    private CompletableFuture<Long> waitFor(Writer writer, long ticket) {
        // A request in enlisting refuses the batch itself if it must. A timeout then only shows that this node lags.
        var enlisted = new AtomicBoolean();
        return waitUntil(() -> {
                    enlisted.compareAndSet(false, enlisting.containsKey(writer));
                    return find(writer)
                            .or(() -> ticket <= lastShedTicket
                                    ? Optional.of(new RequestException(OVERLOADED).toFuture())
                                    : Optional.empty());
                })
                .thenCompose(number -> number.orElseGet(
                        () -> new RequestException(timedOut(writer, enlisting.containsKey(writer) || enlisted.get()))
                                .toFuture()));
    }

    private static Refusal timedOut(Writer writer, boolean enlisted) {
        String producer = "producer " + writer.producerId() + " with epoch " + writer.epoch();
        return enlisted
                // Use a retriable error, so that the client need not abort the transaction.
                ? Refusal.of(
                        ErrorCode.TRANSACTION_ENDING,
                        producer + " waits for the markers of its last transaction, or for the metadata group")
                : Refusal.of(
                        ErrorCode.INVALID_TRANSACTION_STATE, producer + " has no open transaction with this partition");
    }

    /** Completes with the query's result as soon as it has one, or empty after the timeout. */
    private <T> CompletableFuture<Optional<T>> waitUntil(Supplier<Optional<T>> query) {
        return waitUntil(query, CATCH_UP_TIMEOUT);
    }

    private <T> CompletableFuture<Optional<T>> waitUntil(Supplier<Optional<T>> query, Duration timeout) {
        Waiter<T> one = new Waiter<>(query, new CompletableFuture<>());
        waiters.add(one);
        one.poll();
        if (one.result().isDone()) {
            waiters.remove(one);
            return one.result();
        }
        RequestTimer.Alarm alarm = timer.after(timeout, () -> one.result().complete(Optional.empty()));
        return one.result()
                .whenCompleteAsync(
                        (done, failure) -> {
                            alarm.cancel();
                            waiters.remove(one);
                        },
                        executor);
    }

    /**
     * Returns the number of the writer's transaction, or a failed future if the batch is refused. Returns empty if this
     * node's copy of the metadata may be too stale to decide.
     */
    private Optional<CompletableFuture<Long>> find(Writer writer) {
        CompletableFuture<TransactionReply> enlisted = enlisting.get(writer);
        return images.transactions()
                .ofProducer(writer.producerId())
                .flatMap(transaction -> decide(writer, transaction))
                .or(() -> enlisted != null && enlisted.getNow(null) instanceof TransactionReply.Refused refused
                        ? Optional.of(refused(refused))
                        : Optional.empty());
    }

    private static Optional<CompletableFuture<Long>> decide(Writer writer, Transaction transaction) {
        // A producer id never moves to another transactional id, so this refusal is correct even if this node's
        // metadata is stale.
        if (!transaction.id().equals(writer.transactionalId())) {
            return Optional.of(new RequestException(Refusal.of(
                            ErrorCode.WRONG_TRANSACTIONAL_ID,
                            "the request does not name the transactional id of producer " + writer.producerId()))
                    .toFuture());
        } else if (transaction.epoch() > writer.epoch()) {
            return Optional.of(new RequestException(stale(writer, transaction)).toFuture());
        }
        boolean open = transaction.phase() == Phase.ONGOING
                && transaction.epoch() == writer.epoch()
                && transaction.partitions().contains(writer.partition());
        return open ? Optional.of(CompletableFuture.completedFuture(transaction.number())) : Optional.empty();
    }

    private static Refusal stale(Writer writer, Transaction transaction) {
        return Refusal.of(
                ErrorCode.STALE_PRODUCER_EPOCH,
                "producer %d writes with epoch %d, transactional id %s is at epoch %d"
                        .formatted(writer.producerId(), writer.epoch(), transaction.id(), transaction.epoch()));
    }
}
