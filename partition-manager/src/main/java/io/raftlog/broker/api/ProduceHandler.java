package io.raftlog.broker.api;

import io.raftlog.broker.cluster.liveness.ClusterClock;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.record.BatchRules;
import io.raftlog.record.CorruptBatchException;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.RecordBatchValidator.Result;
import io.raftlog.record.RecordBatchValidator.Valid;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Appends record batches. Everything that can be wrong with a batch is checked before it is proposed.
 *
 * <p>Thread-safe. Batches passed by one thread are appended to their partition in that order.
 */
public final class ProduceHandler {
    private static final int MOST_COPIES = 1000;

    /** The transactions that producers have open. */
    @FunctionalInterface
    public interface OpenTransactions {
        /**
         * The number of the producer's transaction, see {@link io.raftlog.partition.TransactionPart}; refused if it has none
         * that includes the partition.
         */
        CompletableFuture<Answer<Long>> number(long producerId, short producerEpoch, PartitionId partition);
    }

    private final Routing routing;
    private final ByteBudget inFlight;
    private final InFlightLimit limit;
    private final ServingGate gate;
    private final Supplier<Optional<Refusal>> full;
    private final BatchValidation validation;
    private final PendingAppends appends;
    private final OpenTransactions transactions;
    private final ClusterClock clock;
    private final NodeMeter meter;

    /**
     * @param inFlight bytes of batches that are not yet answered, over all partitions; its capacity limits those of
     *     raftlog's own clients
     * @param full why this node refuses new records although it leads; empty if it takes them
     */
    public ProduceHandler(
            Routing routing,
            ByteBudget inFlight,
            ServingGate gate,
            Supplier<Optional<Refusal>> full,
            BatchValidation validation,
            PendingAppends appends,
            OpenTransactions transactions,
            ClusterClock clock,
            NodeMeter meter) {
        this.routing = routing;
        this.inFlight = inFlight;
        this.limit = new InFlightLimit(inFlight.capacity());
        this.gate = gate;
        this.full = full;
        this.validation = validation;
        this.appends = appends;
        this.transactions = transactions;
        this.clock = clock;
        this.meter = meter;
    }

    /**
     * Appends batches of raftlog's own producers, which have sequence numbers. All are refused as BUSY if too much is in
     * flight.
     *
     * @param batches each exactly one batch, which must not change until its future completes
     * @return a future for each; one may be refused and another appended
     */
    public List<CompletableFuture<Answer<AppendResult.Appended>>> handle(PartitionId id, List<ByteBuffer> batches) {
        return withinLimit(id, batches, () -> handle(id, batches, new AppendOrder()));
    }

    /**
     * As {@link #handle(PartitionId, List)}, for producers that may have no sequence numbers. No batch is refused for lack
     * of room: the caller limits what is in flight, by not reading more.
     *
     * @param order of the connection from which the batches come
     */
    public List<CompletableFuture<Answer<AppendResult.Appended>>> handle(
            PartitionId id, List<ByteBuffer> batches, AppendOrder order) {
        // Sequence numbers keep the order by themselves, and a fence would only delay the retries.
        AppendOrder fences = batches.stream().allMatch(batch -> matches(batch, header -> header.producerId() >= 0))
                ? new AppendOrder()
                : order;
        return batches.stream().anyMatch(batch -> matches(batch, RecordBatch::isTransactional))
                // One by one: each belongs to a transaction that its producer has open at this moment.
                ? batches.stream().map(batch -> handle(id, batch, fences)).toList()
                : handle(id, batches, LocalPartition::append, Origin.PRODUCER, fences);
    }

    private List<CompletableFuture<Answer<AppendResult.Appended>>> withinLimit(
            PartitionId id,
            List<ByteBuffer> batches,
            Supplier<List<CompletableFuture<Answer<AppendResult.Appended>>>> append) {
        long bytes = batches.stream().mapToLong(ByteBuffer::remaining).sum();
        Optional<Refusal> busy = limit.tryAcquire(id, bytes);
        if (busy.isPresent()) {
            return Collections.nCopies(batches.size(), CompletableFuture.completedFuture(Answer.refused(busy.get())));
        }
        List<CompletableFuture<Answer<AppendResult.Appended>>> answers = List.of();
        try {
            answers = append.get();
            return answers;
        } finally {
            CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                    .whenComplete((done, failure) -> limit.release(id, bytes));
        }
    }

    /**
     * Appends copies of batches from another log as they are: with their timestamps, and with gaps where records were
     * removed. All must be of one producer. If this is repeated, no batch is appended twice.
     *
     * @return the offset after the last batch, or the first refusal; batches before the refused one may be appended
     */
    public CompletableFuture<Answer<Long>> copy(PartitionId id, List<ByteBuffer> batches) {
        if (batches.isEmpty() || batches.size() > MOST_COPIES) {
            return CompletableFuture.completedFuture(Answer.refused(
                    ErrorCode.INVALID_REQUEST,
                    batches.size() + " batches in one request, not 1 to " + MOST_COPIES,
                    ""));
        }
        List<CompletableFuture<Answer<AppendResult.Appended>>> answers = withinLimit(
                id, batches, () -> handle(id, batches, LocalPartition::append, Origin.COPY, new AppendOrder()));
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(done -> {
                    int last = answers.size() - 1;
                    for (int i = 0; i <= last; i++) {
                        // Of a repeated request, the partition remembers only the newest batches.
                        if (answers.get(i).join() instanceof Answer.Refused<AppendResult.Appended> refused
                                && (i == last || refused.refusal().code() != ErrorCode.DUPLICATE_TOO_OLD)) {
                            return refused.as();
                        }
                    }
                    var appended = (Answer.Given<AppendResult.Appended>)
                            answers.get(last).join();
                    return Answer.of(appended.value().baseOffset()
                            + RecordBatch.of(batches.get(last)).offsets());
                });
    }

    private static boolean matches(ByteBuffer batch, Predicate<RecordBatch> header) {
        try {
            return header.test(RecordBatch.of(batch));
        } catch (CorruptBatchException e) {
            return false;
        }
    }

    private CompletableFuture<Answer<AppendResult.Appended>> handle(
            PartitionId id, ByteBuffer bytes, AppendOrder order) {
        if (!matches(bytes, RecordBatch::isTransactional)) {
            return handle(id, List.of(bytes), LocalPartition::append, Origin.PRODUCER, order)
                    .get(0);
        }
        RecordBatch batch = RecordBatch.of(bytes);
        return transactions
                .number(batch.producerId(), batch.producerEpoch(), id)
                .thenCompose(number -> number instanceof Answer.Refused<Long> refused
                        ? CompletableFuture.completedFuture(refused.as())
                        : handle(id, bytes, ((Answer.Given<Long>) number).value(), order));
    }

    private CompletableFuture<Answer<AppendResult.Appended>> handle(
            PartitionId id, ByteBuffer batch, long number, AppendOrder order) {
        return handle(
                        id,
                        List.of(batch),
                        (partition, batches) -> batches.stream()
                                .map(one -> partition.append(one, number))
                                .toList(),
                        Origin.PRODUCER,
                        order)
                .get(0);
    }

    private List<CompletableFuture<Answer<AppendResult.Appended>>> handle(
            PartitionId id, List<ByteBuffer> batches, PendingAppends.Append append, Origin origin, AppendOrder order) {
        Optional<Refusal> closed =
                gate.refusal().or(() -> origin == Origin.COPY ? routing.upgrading() : Optional.empty());
        LocalPartition partition = routing.find(id).orElse(null);
        if (closed.isPresent() || partition == null) {
            CompletableFuture<Answer<AppendResult.Appended>> refused = closed.isPresent()
                    ? CompletableFuture.completedFuture(Answer.refused(closed.get()))
                    : routing.notHere(id);
            return order.append(id, batches.size(), () -> Collections.nCopies(batches.size(), refused));
        }
        Optional<Refusal> noSpace = full.get().filter(refusal -> leads(partition));
        // By the cluster's clock: a wrong clock of this node must not make it refuse all records.
        BatchRules rules = routing.topic(id)
                .map(topic -> topic.batchRules(clock.millis(), clock.laterMillis()))
                .orElseGet(() -> BatchRules.upTo(RecordBatch.MAX_BYTES));
        boolean stamped = origin != Origin.COPY && rules.logAppendTime();
        BatchValidation.Next<Answer<AppendResult.Appended>> next = (sent, results) -> order.append(
                id,
                sent.size(),
                () -> append(
                        partition,
                        IntStream.range(0, sent.size())
                                .mapToObj(i -> admit(sent.get(i), results.get(i), noSpace, stamped))
                                .toList(),
                        append));
        return origin == Origin.COPY
                ? validation.validateCopies(id, batches, next)
                : order.track(id, validation.validate(id, batches, rules, next));
    }

    /** Bytes of batches that are not yet answered. */
    public long inFlightBytes() {
        return inFlight.taken();
    }

    private enum Origin {
        PRODUCER,
        COPY
    }

    /**
     * A batch that is appended, or the reason for its refusal.
     *
     * @param untimely why it cannot be appended now; an earlier attempt may have succeeded all the same
     */
    private record Admission(ByteBuffer batch, Optional<Refusal> refusal, Optional<Refusal> untimely) {
        int bytes() {
            return batch.remaining();
        }

        boolean isLetIn() {
            return refusal.isEmpty() && untimely.isEmpty();
        }
    }

    /** Counts each admitted batch as in flight. */
    private Admission admit(ByteBuffer sent, Result result, Optional<Refusal> noSpace, boolean stamped) {
        Optional<Refusal> untimely = result.refusal().filter(why -> why.code() == ErrorCode.INVALID_TIMESTAMP);
        Optional<Refusal> refusal = result.refusal().or(() -> noSpace);
        ByteBuffer batch = result instanceof Valid valid ? valid.batch() : sent;
        if (refusal.isEmpty()) {
            inFlight.take(batch.remaining());
        }
        return new Admission(
                stamped && refusal.isEmpty() ? RecordBatch.of(batch).withLogAppendTime(clock.millis()) : batch,
                refusal,
                untimely);
    }

    /** A replica that does not lead refuses with NOT_LEADER instead: the leader's disk may have space. */
    private static boolean leads(LocalPartition partition) {
        return partition.status().filter(PartitionReplica.Status::leader).isPresent();
    }

    private List<CompletableFuture<Answer<AppendResult.Appended>>> append(
            LocalPartition partition, List<Admission> admissions, PendingAppends.Append append) {
        long begun = System.nanoTime();
        List<Admission> admitted =
                admissions.stream().filter(Admission::isLetIn).toList();
        Iterator<CompletableFuture<AppendResult>> appended;
        try {
            appended = appends.append(
                            partition, admitted.stream().map(Admission::batch).toList(), append)
                    .iterator();
        } catch (RuntimeException e) {
            admitted.forEach(admission -> inFlight.giveBack(admission.bytes()));
            throw e;
        }
        return admissions.stream()
                .map(admission -> admission.isLetIn()
                        ? settled(partition, admission, begun, appended.next())
                        : refused(partition, admission))
                .toList();
    }

    private CompletableFuture<Answer<AppendResult.Appended>> refused(LocalPartition partition, Admission admission) {
        return admission
                .untimely()
                .map(refusal ->
                        partition.refuse(admission.batch(), refusal).thenApply(result -> answer(partition, result)))
                .orElseGet(() -> CompletableFuture.completedFuture(
                        Answer.refused(admission.refusal().orElseThrow())));
    }

    private CompletableFuture<Answer<AppendResult.Appended>> settled(
            LocalPartition partition, Admission admission, long begun, CompletableFuture<AppendResult> appended) {
        int bytes = admission.bytes();
        int records = RecordBatch.of(admission.batch()).count();
        return appended.whenComplete((result, failure) -> {
                    inFlight.giveBack(bytes);
                    if (result instanceof AppendResult.Appended done && !done.duplicate()) {
                        meter.appended(partition.id(), bytes, records, System.nanoTime() - begun);
                    }
                })
                .thenApply(result -> answer(partition, result));
    }

    private Answer<AppendResult.Appended> answer(LocalPartition partition, AppendResult result) {
        if (result instanceof AppendResult.Appended done) {
            return Answer.of(done);
        }
        if (result instanceof AppendResult.Refused refused) {
            return routing.refused(partition, refused.refusal());
        }
        throw new AssertionError(result);
    }
}
