package io.raftlog.broker.api;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.api.BatchValidation.Sender;
import io.raftlog.broker.cluster.ProducerIds;
import io.raftlog.broker.cluster.liveness.ClusterClock;
import io.raftlog.broker.runtime.NodeMeter;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.partition.AppendResult;
import io.raftlog.partition.AppendResult.Appended;
import io.raftlog.partition.LocalPartition;
import io.raftlog.partition.LogMaintainer;
import io.raftlog.partition.PartitionReplica;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.TruncateCopyRequest;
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
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Appends record batches. Every batch is validated before it is proposed.
 *
 * <p>Thread-safe. If all batches of a connection, or of an SDK producer, are submitted by one thread, each partition
 * receives them in the order of submission.
 */
public final class ProduceHandler {
    private static final int MAX_COPIES = 1000;
    /** The cluster level from which partitions can be truncated, and have a compaction limit. */
    private static final int TRUNCATION_LEVEL = 2;
    /** A segment holds at most this many offsets, however few bytes they take. */
    private static final long SEGMENT_OFFSETS = Integer.MAX_VALUE;

    /** The open transactions of producers. */
    @FunctionalInterface
    public interface OpenTransactions {
        /**
         * Returns the number that identifies the producer's open transaction; see
         * {@link io.raftlog.partition.TransactionPart}. Fails if the producer has another transactional id, or no open
         * transaction that includes the partition.
         */
        CompletableFuture<Long> number(
                String transactionalId, long producerId, short producerEpoch, PartitionId partition, int batchBytes);
    }

    private enum Origin {
        PRODUCER,
        COPY
    }

    /**
     * A validated batch, or the reason for its refusal.
     *
     * @param badTimestamp the refusal, if its cause is a timestamp. The timestamp check depends on the current time, so
     *     it can reject the retry of a batch that was already appended
     */
    private record Admission(ByteBuffer batch, Optional<Refusal> refusal, Optional<Refusal> badTimestamp) {
        int bytes() {
            return batch.remaining();
        }

        boolean isAdmitted() {
            return refusal.isEmpty();
        }
    }

    private final Routing routing;
    private final InFlightLimit inFlight;
    private final Function<PartitionId, Optional<Refusal>> diskFull;
    private final BatchValidation validation;
    private final PendingAppends appends;
    private final OpenTransactions transactions;
    private final ProducerIds producerIds;
    private final ClusterClock clock;
    private final NodeMeter meter;
    private final BooleanSupplier diskIsFilling;
    /**
     * Limits the segments that in-flight calls of {@link #copy} may create. A replica's own segment limit cannot do
     * that, because it counts only existing segments.
     */
    private final Semaphore pendingSegments = new Semaphore(MAX_COPIES);

    /**
     * @param inFlight counts the bytes of all unacknowledged batches; its capacity limits only the batches of raftlog's
     *     own clients
     * @param diskFull the refusal for a full disk; empty while this node and a majority of the partition's replicas
     *     have space for new records
     */
    public ProduceHandler(
            Routing routing,
            InFlightLimit inFlight,
            Function<PartitionId, Optional<Refusal>> diskFull,
            BatchValidation validation,
            PendingAppends appends,
            OpenTransactions transactions,
            ProducerIds producerIds,
            ClusterClock clock,
            NodeMeter meter,
            BooleanSupplier diskIsFilling) {
        this.diskIsFilling = diskIsFilling;
        this.routing = routing;
        this.inFlight = inFlight;
        this.diskFull = diskFull;
        this.validation = validation;
        this.appends = appends;
        this.transactions = transactions;
        this.producerIds = producerIds;
        this.clock = clock;
        this.meter = meter;
    }

    /** Allocates the id for a new idempotent producer. */
    public CompletableFuture<Long> initProducer(Caller caller) {
        return producerIds.nextFor(caller.principal());
    }

    /**
     * Appends batches of raftlog's own producers, which have sequence numbers. All fail with BUSY if too many bytes are
     * in flight.
     *
     * @param owner the principal whose share of the heap a new producer counts for; empty for none
     * @param transactionalId the transactional id that the request names; empty if it names none
     * @param batches each buffer holds exactly one batch, and must not change until its future completes
     * @return a future for each batch; they succeed or fail independently
     */
    public List<CompletableFuture<Appended>> append(
            PartitionId id, String owner, String transactionalId, List<ByteBuffer> batches) {
        return withinLimit(
                id, batches, () -> append(producerOf(id, batches), owner, transactionalId, batches, new AppendOrder()));
    }

    /**
     * Like {@link #append(PartitionId, String, String, List)}, but for producers that might not use sequence numbers. No batch
     * fails with BUSY; instead, the caller applies back-pressure by not reading from the connection.
     *
     * @param order the ordering state of the producer's connection
     */
    public List<CompletableFuture<Appended>> append(
            PartitionId id, String owner, String transactionalId, List<ByteBuffer> batches, AppendOrder order) {
        return append(new Sender(id, order), owner, transactionalId, batches, order);
    }

    private PendingAppends.Append appendAs(String owner) {
        return unlessMirrored((partition, batches) -> partition.append(batches, owner));
    }

    /**
     * Refuses a producer's batches if the topic is a mirror. The check comes after all queues, so that no batch is appended
     * long after the topic has become one. The retry of an earlier batch still gets its offset.
     */
    private PendingAppends.Append unlessMirrored(PendingAppends.Append append) {
        return (partition, batches) -> routing.image()
                .topic(partition.id().topicId())
                .flatMap(RegisteredTopic::refusalOfProducers)
                .map(refusal -> batches.stream()
                        .map(batch -> partition.refuse(batch, refusal))
                        .toList())
                .orElseGet(() -> append.to(partition, batches));
    }

    private static Sender producerOf(PartitionId id, List<ByteBuffer> batches) {
        boolean readable = !batches.isEmpty() && matches(batches.get(0), header -> true);
        return new Sender(id, readable ? RecordBatch.of(batches.get(0)).producerId() : RecordBatch.NO_PRODUCER_ID);
    }

    private List<CompletableFuture<Appended>> append(
            Sender sender, String owner, String transactionalId, List<ByteBuffer> batches, AppendOrder order) {
        AppendOrder fences = fencesFor(batches, order);
        return batches.stream().anyMatch(batch -> matches(batch, RecordBatch::isTransactional))
                ? batches.stream()
                        .map(batch -> appendInTransaction(sender, owner, transactionalId, batch, fences))
                        .toList()
                : validateAndAppend(sender, batches, appendAs(owner), Origin.PRODUCER, fences);
    }

    /**
     * Fails batches that the {@link Api} has refused, and keeps later batches of the same connection from overtaking
     * the refused ones.
     */
    List<CompletableFuture<Appended>> refuse(
            PartitionId id, List<ByteBuffer> batches, AppendOrder order, Refusal refusal) {
        return failAll(id, batches, fencesFor(batches, order), new RequestException(refusal).toFuture());
    }

    /**
     * Allows a producer that got UNKNOWN_PRODUCER to resume with its earliest refused batch, regardless of that batch's
     * sequence number.
     */
    void allowResumption(PartitionId id, long producerId) {
        routing.find(id).ifPresent(partition -> partition.allowResumption(producerId));
    }

    /**
     * Appends batches of another log to a mirrored topic, at their own offsets and with their timestamps. Fails with the first
     * refusal, which is COPY_REFUSED if a batch does not begin at the end of the log. Earlier batches may be appended.
     *
     * @param source the {@code mirror.source} that the topic must have
     * @param logStartOffset the log start offset is raised to this one after the append
     */
    public CompletableFuture<Void> copy(PartitionId id, String source, List<ByteBuffer> batches, long logStartOffset) {
        if (batches.size() > MAX_COPIES) {
            return RequestException.invalid(batches.size() + " batches in one request, more than " + MAX_COPIES)
                    .toFuture();
        }
        return routing.withReplica(
                id,
                partition -> copyWithinSegmentLimit(id, source, batches).thenCompose(appended -> {
                    if (logStartOffset
                            <= partition
                                    .status()
                                    .map(PartitionReplica.Status::logStartOffset)
                                    .orElse(0L)) {
                        return CompletableFuture.completedFuture(null);
                    }
                    RequestException.throwIfPresent(refusalOfCopies(id, source));
                    return partition
                            .advanceLogStart(logStartOffset)
                            .thenAccept(result -> routing.appended(partition, result));
                }));
    }

    /** See {@link PartitionReplica#limitCompaction}. Does nothing below the cluster level that has the limit. */
    public CompletableFuture<Void> limitCompaction(PartitionId id, String source, long offset) {
        if (Commands.checkLevel(TRUNCATION_LEVEL, routing.image().level()).isPresent()) {
            return CompletableFuture.completedFuture(null);
        }
        return routing.withReplica(id, partition -> {
            RequestException.throwIfPresent(refusalOfCopies(id, source));
            return partition
                    .limitCompaction(Math.max(0, offset))
                    .thenAccept(result -> routing.appended(partition, result));
        });
    }

    /**
     * Truncates a mirrored partition; see {@link PartitionReplica#truncate}.
     *
     * @return the {@linkplain PartitionReplica#truncationPoint truncation point} of the request's offset
     */
    public CompletableFuture<Long> truncate(TruncateCopyRequest request) {
        PartitionId id = Protos.partitionId(request.getPartition());
        RequestException.throwIfPresent(
                Commands.checkLevel(TRUNCATION_LEVEL, routing.image().level()));
        if (request.getOffset() < 0) {
            throw RequestException.invalid("offset " + request.getOffset() + " is negative");
        }
        return routing.withReplica(id, partition -> {
            if (partition.leadingEpoch() == 0) {
                throw routing.notLeader(id);
            }
            RequestException.throwIfPresent(refusalOfCopies(id, request.getSource()));
            return routing.read(
                    id,
                    () -> request.getDryRun()
                            ? CompletableFuture.completedFuture(partition.truncationPoint(request.getOffset()))
                            : truncate(partition, request.getOffset(), request.getEndOffset()),
                    Runnable::run);
        });
    }

    private CompletableFuture<Long> truncate(LocalPartition partition, long offset, long endOffset) {
        if (partition.truncationPoint(Long.MAX_VALUE) != offset) {
            return partition
                    .truncate(offset, endOffset)
                    .thenApply(result -> routing.appended(partition, result).baseOffset());
        }
        // This is a retry, unless a newer leader has more records.
        return partition.endOffset().handle((end, failure) -> {
            if (failure != null || end != offset) {
                throw routing.notLeader(partition.id());
            }
            return end;
        });
    }

    private Optional<Refusal> refusalOfCopies(PartitionId id, String source) {
        String actual = routing.image()
                .topic(id.topicId())
                .map(RegisteredTopic::mirrorSource)
                .orElse("");
        return !source.isEmpty() && source.equals(actual)
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.COPY_REFUSED,
                        routing.name(id) + " is no mirror of \"" + Names.printable(source) + "\"",
                        "see the mirrored topics:  raftlog mirror status"));
    }

    private CompletableFuture<Void> copyWithinSegmentLimit(PartitionId id, String source, List<ByteBuffer> batches) {
        if (batches.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        // A copy can outrun the uploads, and a full disk would stop all topics.
        if (diskIsFilling.getAsBoolean()
                && routing.find(id).filter(LocalPartition::hasTieringBacklog).isPresent()) {
            return new RequestException(
                            ErrorCode.BUSY,
                            "copies to " + routing.name(id) + " wait for its uploads to free the disk",
                            "try again shortly")
                    .toFuture();
        }
        long bytes = batches.stream().mapToLong(ByteBuffer::remaining).sum();
        long offsets = batches.stream()
                .filter(batch -> matches(batch, header -> header.offsets() > 0))
                .mapToLong(batch -> RecordBatch.of(batch).offsets())
                .sum();
        boolean sparse = offsets / (SEGMENT_OFFSETS / LogMaintainer.MIN_SEGMENT_BYTES) > bytes;
        if (sparse && !routing.find(id).map(LocalPartition::isBelowSegmentLimit).orElse(true)) {
            return new RequestException(
                            ErrorCode.LIMIT_EXCEEDED,
                            "skipping " + offsets + " offsets takes segments, and " + routing.name(id)
                                    + " has as many as the heap allows",
                            "delete old records with raftlog topic trim, or raise the heap on every node")
                    .toFuture();
        }
        int segments = (int) Math.max(sparse ? 1 : 0, offsets / SEGMENT_OFFSETS);
        if (!pendingSegments.tryAcquire(segments)) {
            return new RequestException(ErrorCode.BUSY, "other copies are creating segments", "try again shortly")
                    .toFuture();
        }
        return CompletableFuture.completedFuture(batches)
                .thenCompose(all -> appendCopies(id, source, all))
                .whenComplete((end, failure) -> pendingSegments.release(segments));
    }

    private CompletableFuture<Void> appendCopies(PartitionId id, String source, List<ByteBuffer> batches) {
        PendingAppends.Append append = (partition, valid) -> refusalOfCopies(id, source)
                .map(refusal -> Collections.nCopies(
                        valid.size(),
                        CompletableFuture.<AppendResult>completedFuture(new AppendResult.Refused(refusal))))
                .orElseGet(() -> partition.appendCopies(valid));
        List<CompletableFuture<Appended>> results = withinLimit(
                id,
                batches,
                () -> validateAndAppend(new Sender(id, source), batches, append, Origin.COPY, new AppendOrder()));
        return CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                .handle((done, anyFailure) -> {
                    results.forEach(CompletableFuture::join);
                    return null;
                });
    }

    /** The bytes of all unacknowledged batches. */
    public long inFlightBytes() {
        return inFlight.usedBytes();
    }

    /**
     * Returns the connection's {@link AppendOrder}, or an empty one if all batches have sequence numbers. Sequence
     * numbers already preserve the order, so fencing the partition after a failed batch would only delay retries.
     */
    private static AppendOrder fencesFor(List<ByteBuffer> batches, AppendOrder order) {
        return batches.stream().allMatch(batch -> matches(batch, header -> header.producerId() >= 0))
                ? new AppendOrder()
                : order;
    }

    private static boolean matches(ByteBuffer batch, Predicate<RecordBatch> header) {
        try {
            return header.test(RecordBatch.of(batch));
        } catch (CorruptBatchException e) {
            return false;
        }
    }

    private static List<CompletableFuture<Appended>> failAll(
            PartitionId id, List<ByteBuffer> batches, AppendOrder order, CompletableFuture<Appended> failure) {
        return order.append(id, batches.size(), () -> Collections.nCopies(batches.size(), failure));
    }

    private List<CompletableFuture<Appended>> withinLimit(
            PartitionId id, List<ByteBuffer> batches, Supplier<List<CompletableFuture<Appended>>> append) {
        long bytes = batches.stream().mapToLong(ByteBuffer::remaining).sum();
        Optional<Refusal> busy = inFlight.tryAcquire(id, bytes);
        if (busy.isPresent()) {
            return Collections.nCopies(batches.size(), new RequestException(busy.get()).toFuture());
        }
        List<CompletableFuture<Appended>> results = List.of();
        try {
            results = append.get();
            return results;
        } finally {
            CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
                    .whenComplete((done, failure) -> inFlight.release(id, bytes));
        }
    }

    /** Appends one batch. A transactional batch belongs to the transaction that its producer has open now. */
    private CompletableFuture<Appended> appendInTransaction(
            Sender sender, String owner, String transactionalId, ByteBuffer bytes, AppendOrder order) {
        if (!matches(bytes, RecordBatch::isTransactional)) {
            return validateAndAppend(sender, List.of(bytes), appendAs(owner), Origin.PRODUCER, order)
                    .get(0);
        }
        // Only a leader asks the gate. A node that has lost its leadership may also have stale metadata, and the
        // gate's refusal would make the producer abort, instead of retrying at the new leader.
        PartitionId id = sender.partition();
        if (!leads(id)) {
            return notLeader(id);
        }
        RecordBatch header = RecordBatch.of(bytes);
        return transactions
                .number(
                        transactionalId,
                        header.producerId(),
                        header.producerEpoch(),
                        sender.partition(),
                        bytes.remaining())
                .exceptionallyCompose(refused -> leads(id) ? CompletableFuture.failedFuture(refused) : notLeader(id))
                .thenCompose(number -> {
                    PendingAppends.Append append = (partition, batches) -> batches.stream()
                            .map(batch -> partition.append(batch, number, owner))
                            .toList();
                    return validateAndAppend(sender, List.of(bytes), unlessMirrored(append), Origin.PRODUCER, order)
                            .get(0);
                });
    }

    private boolean leads(PartitionId id) {
        return routing.find(id)
                .filter(partition -> partition.leadingEpoch() != 0)
                .isPresent();
    }

    private <T> CompletableFuture<T> notLeader(PartitionId id) {
        return routing.withReplica(id, follower -> routing.notLeader(id).toFuture());
    }

    private List<CompletableFuture<Appended>> validateAndAppend(
            Sender sender, List<ByteBuffer> batches, PendingAppends.Append append, Origin origin, AppendOrder order) {
        PartitionId id = sender.partition();
        LocalPartition partition = routing.find(id).orElse(null);
        if (partition == null) {
            return failAll(id, batches, order, routing.noReplica(id).thenCompose(RequestException::toFuture));
        }
        // Only the leader reports a full disk. A follower with a full disk returns NOT_LEADER instead, because the
        // leader's disk may have space.
        Optional<Refusal> noSpace = diskFull.apply(id)
                .filter(refusal -> partition
                        .status()
                        .filter(PartitionReplica.Status::leader)
                        .isPresent());
        // Check the records' timestamps against the cluster's time, so that a wrong clock on this node cannot make it
        // refuse all records.
        BatchRules rules = routing.image()
                .topic(id.topicId())
                .map(topic -> topic.batchRules(clock.millis(), clock.laterMillis()))
                .orElseGet(() -> BatchRules.upTo(RecordBatch.MAX_BYTES));
        boolean logAppendTime = origin != Origin.COPY && rules.logAppendTime();
        BatchValidation.Next<Appended> next = (sent, results) -> order.append(
                id,
                sent.size(),
                () -> propose(
                        partition,
                        IntStream.range(0, sent.size())
                                .mapToObj(i -> admit(sent.get(i), results.get(i), noSpace, logAppendTime))
                                .toList(),
                        append));
        return origin == Origin.COPY
                ? validation.validateCopies(sender, batches, next)
                : order.track(id, validation.validate(sender, batches, rules, next));
    }

    /** Decides whether a validated batch is admitted, and if so counts it as in flight. */
    private Admission admit(ByteBuffer sent, Result result, Optional<Refusal> noSpace, boolean logAppendTime) {
        Optional<Refusal> badTimestamp = result.refusal().filter(why -> why.code() == ErrorCode.INVALID_TIMESTAMP);
        Optional<Refusal> refusal = result.refusal().or(() -> noSpace);
        ByteBuffer batch = result instanceof Valid valid ? valid.batch() : sent;
        if (refusal.isEmpty()) {
            inFlight.add(batch.remaining());
        }
        return new Admission(
                logAppendTime && refusal.isEmpty() ? RecordBatch.of(batch).withLogAppendTime(clock.millis()) : batch,
                refusal,
                badTimestamp);
    }

    private List<CompletableFuture<Appended>> propose(
            LocalPartition partition, List<Admission> admissions, PendingAppends.Append append) {
        long startNanos = System.nanoTime();
        List<Admission> admitted =
                admissions.stream().filter(Admission::isAdmitted).toList();
        Iterator<CompletableFuture<AppendResult>> results;
        try {
            results = appends.append(
                            partition, admitted.stream().map(Admission::batch).toList(), append)
                    .iterator();
        } catch (RuntimeException e) {
            admitted.forEach(admission -> inFlight.add(-admission.bytes()));
            throw e;
        }
        return admissions.stream()
                .map(admission -> admission.isAdmitted()
                        ? onCompletion(partition, admission, startNanos, results.next())
                        : refused(partition, admission))
                .toList();
    }

    private CompletableFuture<Appended> refused(LocalPartition partition, Admission admission) {
        return admission
                .badTimestamp()
                .map(refusal -> partition
                        .refuse(admission.batch(), refusal)
                        .thenApply(result -> routing.appended(partition, result)))
                .orElseGet(() -> new RequestException(admission.refusal().orElseThrow()).toFuture());
    }

    private CompletableFuture<Appended> onCompletion(
            LocalPartition partition, Admission admission, long startNanos, CompletableFuture<AppendResult> appended) {
        int bytes = admission.bytes();
        int records = RecordBatch.of(admission.batch()).count();
        return appended.whenComplete((result, failure) -> {
                    inFlight.add(-bytes);
                    if (result instanceof Appended done && !done.duplicate()) {
                        meter.appended(partition.id(), bytes, records, System.nanoTime() - startNanos);
                    }
                })
                .thenApply(result -> routing.appended(partition, result));
    }
}
