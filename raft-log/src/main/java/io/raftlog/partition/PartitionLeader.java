package io.raftlog.partition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftlog.common.Futures;
import io.raftlog.partition.PartitionLogCommand.AppendBatches;
import io.raftlog.partition.PartitionLogCommand.Truncate;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.raft.ProposalRejectedException;
import io.raftlog.raft.RaftGroupHandle;
import io.raftlog.record.RecordBatch;
import io.raftlog.record.TransactionMarker;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Handles appends on the leader during one term. It accepts or refuses batches in the order of their arrival, and
 * assigns offsets. Batches that arrive in one iteration of the event loop, or while an entry is in flight, are proposed together as the next Raft entry (group
 * commit). The queue is unbounded, because the listeners limit the bytes in flight.
 *
 * <p>After a failed proposal the instance accepts no more appends, because its speculative state may no longer match
 * the Raft log. {@link LeaderTerms} then proposes a barrier entry and, once that is applied, creates a new instance
 * from the applied state.
 *
 * <p>Thread-safe. Proposals are submitted outside the lock.
 */
final class PartitionLeader {
    /** @param maxEntryBytes largest total size of several batches in one entry; a larger batch gets an entry of its own */
    record Limits(int maxEntryBytes, ProducerThrottle producers, ProposalRounds rounds) {}

    /** This many waiting bytes do not wait for a round, because larger entries are no more efficient. */
    static final int FULL_ENTRY_BYTES = 256 << 10;

    /**
     * @param bytes the batch's original buffer. It is not wrapped in a read-only view, because the bytes of such a view
     *     would be copied for every follower
     */
    private record PendingBatch(
            long baseOffset,
            BatchMeta meta,
            RecordBatch batch,
            ByteBuffer bytes,
            CompletableFuture<AppendResult> future) {}

    private final long term;
    private final AppliedCommands applied;
    private final InFlightProducers producers;
    private final PartitionState speculative;
    private final RaftGroupHandle group;
    private final Limits limits;

    private final Runnable onFailure;
    private final UnknownProducers unknown = new UnknownProducers();

    @GuardedBy("this")
    private final ArrayDeque<PendingBatch> waiting = new ArrayDeque<>();
    /** The queued and in-flight batches by base offset, so that a retry can wait for the commit of its original. */
    @GuardedBy("this")
    private final Map<Long, PendingBatch> pending = new HashMap<>();

    @GuardedBy("this")
    private int waitingBytes;

    @GuardedBy("this")
    private boolean entryInFlight;
    /** Whether the event loop has been asked to propose the waiting batches. */
    @GuardedBy("this")
    private boolean proposalQueued;

    /** Whether the partition has joined a round that has not begun yet. */
    @GuardedBy("this")
    private boolean awaitsRound;

    @GuardedBy("this")
    private boolean ended;

    /**
     * @param applied the applied state, which must include every entry proposed so far
     *
     * @param onFailure called once, when a proposal fails
     */
    PartitionLeader(long term, AppliedCommands applied, RaftGroupHandle group, Limits limits, Runnable onFailure) {

        this.term = term;
        this.applied = applied;
        this.producers = new InFlightProducers(applied);
        this.speculative = applied.speculativeCopy(producers);
        this.group = group;
        this.limits = limits;

        this.onFailure = onFailure;
    }

    long term() {
        return term;
    }

    /** @param batches buffers that each hold exactly one batch; they must not be changed afterwards */
    List<CompletableFuture<AppendResult>> append(List<ByteBuffer> batches, String owner) {
        List<CompletableFuture<AppendResult>> futures = new ArrayList<>(batches.size());
        try {
            for (ByteBuffer bytes : batches) {
                futures.add(admit(RecordBatch.of(bytes), bytes, null, owner));
            }
        } finally {
            // If a later buffer is invalid, the batches admitted before it must still be proposed.
            proposeWaiting();
        }
        return futures;
    }

    /**
     * Appends a batch of a producer's transaction.
     *
     * @param batch a buffer with exactly one batch; it must not be changed afterwards
     * @param number identifies the transaction among those of the producer; see {@link TransactionPart}
     */
    CompletableFuture<AppendResult> append(ByteBuffer batch, long number, String owner) {
        try {
            return admit(RecordBatch.of(batch), batch, new TransactionPart(number, null), owner);
        } finally {
            proposeWaiting();
        }
    }

    /** Appends batches at their own offsets, up to the first one that does not begin at the end of the log. */
    List<CompletableFuture<AppendResult>> appendCopies(List<ByteBuffer> batches) {
        List<RecordBatch> copies = batches.stream().map(RecordBatch::of).toList();
        List<CompletableFuture<AppendResult>> futures = new ArrayList<>(copies.size());
        synchronized (this) {
            for (int i = 0; i < copies.size() && !ended && isNext(copies.get(i)); i++) {
                futures.add(enqueue(BatchMeta.of(copies.get(i)), copies.get(i), batches.get(i)));
            }
            if (futures.size() < copies.size()) {
                CompletableFuture<AppendResult> refusal = ended
                        ? refused(ErrorCode.NOT_LEADER, "leadership of term " + term + " has ended")
                        : refused(
                                ErrorCode.COPY_REFUSED,
                                copies.get(futures.size()) + " does not begin at the end offset "
                                        + speculative.nextOffset());
                futures.addAll(Collections.nCopies(copies.size() - futures.size(), refusal));
            }
        }
        proposeWaiting();
        return futures;
    }

    private boolean isNext(RecordBatch copy) {
        return copy.baseOffset() == speculative.nextOffset();
    }

    /**
     * Proposes a truncation, and accepts no append after it. It is refused unless the log ends at {@code endOffset} with nothing in flight, so
     * that it removes only what the caller has read.
     */
    CompletableFuture<AppendResult> truncate(long offset, long endOffset) {
        synchronized (this) {
            if (ended) {
                return refused(ErrorCode.NOT_LEADER, "leadership of term " + term + " has ended");
            }
            if (speculative.nextOffset() != endOffset || !pending.isEmpty()) {
                return refused(
                        ErrorCode.COPY_REFUSED,
                        "the log ends at offset " + speculative.nextOffset() + ", and not at " + endOffset);
            }
            if (speculative.lastStableOffset() < endOffset) {
                return refused(
                        ErrorCode.COPY_REFUSED, "a transaction is open since offset " + speculative.lastStableOffset());
            }
            ended = true;
        }
        return group.propose(
                        PartitionLogCommandCodec.encode(new Truncate(term, offset), group.clusterLevel()), List.of())
                .handle((reply, failure) -> {
                    if (failure == null) {
                        return new AppendResult.Appended(offset, false, applied.logStartOffset());
                    }
                    onFailure.run();
                    return new AppendResult.Refused(Refusal.of(
                            ErrorCode.LEADERSHIP_LOST,
                            "leadership of term " + term + " was lost before the truncation was confirmed"));
                });
    }

    /** Ends a transaction with a marker, unless the transaction has already ended. */
    CompletableFuture<AppendResult> end(TransactionEnd end) {
        CompletableFuture<AppendResult> future;
        synchronized (this) {
            if (ended) {
                return refused(ErrorCode.NOT_LEADER, "leadership of term " + term + " has ended");
            }
            if (speculative.decideEnd(end.producerId(), end.number()) instanceof Admission.Duplicate duplicate) {
                return duplicateResult(duplicate.baseOffset());
            }
            TransactionMarker marker = speculative.markerFor(end.producerId(), end.committed());
            ByteBuffer bytes = marker.toBatch(end.producerId(), end.producerEpoch(), end.timestampMs());
            RecordBatch batch = RecordBatch.of(bytes);
            BatchMeta meta = BatchMeta.of(batch).in(new TransactionPart(end.number(), marker));
            future = enqueue(claimed(meta, producers.get(end.producerId()), end.owner()), batch, bytes);
        }
        proposeWaiting();
        return future;
    }

    /** Returns the original offset if the batch is a duplicate. Otherwise refuses the batch with {@code refusal}. */
    CompletableFuture<AppendResult> refuse(ByteBuffer bytes, Refusal refusal) {
        synchronized (this) {
            if (!ended
                    && speculative.decide(BatchMeta.of(RecordBatch.of(bytes)))
                            instanceof Admission.Duplicate duplicate) {
                return duplicateResult(duplicate.baseOffset());
            }
        }
        return refuseIfStillLeader(refusal);
    }

    private CompletableFuture<AppendResult> admit(
            RecordBatch batch, ByteBuffer bytes, @Nullable TransactionPart transaction, String owner) {
        if (batch.isTransactional() != (transaction != null)) {
            return refused(
                    ErrorCode.INVALID_TRANSACTION_STATE, "the batch's transactional flag does not match the request");
        }
        Admission.Refused refused;
        synchronized (this) {
            if (ended) {
                return refused(ErrorCode.NOT_LEADER, "leadership of term " + term + " has ended");
            }
            BatchMeta meta = BatchMeta.of(batch).in(transaction);
            if (meta.sizeBytes() > RecordBatch.MAX_BYTES) {
                return tooLarge(meta.sizeBytes());
            }
            ProducerSequence producer = meta.idempotent() ? producers.get(meta.producerId()) : null;
            Admission admission = decide(meta, producer, owner);
            if (!(admission instanceof Admission.Refused refusal)) {
                return accept(admission, claimed(meta, producer, owner), batch, bytes);
            }
            refused = refusal;
        }
        return refuseIfStillLeader(refused.refusal());
    }

    /** Decides whether to admit a batch. */
    @GuardedBy("this")
    private Admission decide(BatchMeta batch, @Nullable ProducerSequence producer, String owner) {
        if (isForeign(batch, producer, owner)) {
            return new Admission.Refused(new Refusal(
                    ErrorCode.NOT_AUTHORIZED,
                    "producer id " + batch.producerId() + " belongs to another user",
                    "create a new producer, which gets an id of its own"));
        }
        Admission admission = speculative.decide(unknown.resumes(batch) ? batch.atSequenceZero() : batch);
        if (admission instanceof Admission.Refused refusal && refusal.refusal().code() == ErrorCode.UNKNOWN_PRODUCER) {
            unknown.refused(batch);
        } else if (admission instanceof Admission.Accepted
                && batch.idempotent()
                && (producer == null || producer.growsBy(batch))) {
            Optional<Refusal> throttled = limits.producers().tryAcquire(owner, producer == null);
            if (throttled.isPresent()) {
                // The producer must not resume with a later batch, which would overtake this one. A producer
                // with a known sequence must not resume at all, or its batch would pass for a retry of its first.
                if (batch.baseSequence() == 0) {
                    unknown.refused(batch);
                }
                return new Admission.Refused(throttled.get());
            }
        }
        return admission;
    }

    /**
     * Whether the batch has another user's producer id, whose next batch would then pass for a duplicate. The stored owner covers the ids
     * without a tag. A transaction's producer id belongs to its transactional id, which may pass from one user to another.
     */
    private static boolean isForeign(BatchMeta batch, @Nullable ProducerSequence producer, String owner) {
        if (owner.isEmpty() || !batch.idempotent() || batch.transaction() != null) {
            return false;
        }
        String first = producer == null ? "" : producer.owner();
        return ProducerIdTag.excludes(batch.producerId(), owner)
                || !(first.isEmpty() || first.equals(owner) || first.equals(BatchMeta.ownerName(owner)));
    }

    /** Adds the owner to a batch whose producer has none yet, so that only a producer's first batch replicates it. */
    private static BatchMeta claimed(BatchMeta batch, @Nullable ProducerSequence producer, String owner) {
        return !owner.isEmpty()
                        && batch.idempotent()
                        && (producer == null || producer.owner().isEmpty())
                ? batch.ownedBy(BatchMeta.ownerName(owner))
                : batch;
    }

    /**
     * Lets a producer that was refused as unknown resume with its earliest refused batch; see
     * {@link UnknownProducers#allowResumption}.
     */
    synchronized void allowResumption(long producerId) {
        unknown.allowResumption(producerId);
    }

    /**
     * Returns the refusal only after a quorum has confirmed leadership. A stale leader may lack the producer's latest
     * batches, and would wrongly report a batch as out of sequence.
     */
    private CompletableFuture<AppendResult> refuseIfStillLeader(Refusal refusal) {
        return group.readBarrier()
                .handle((leads, failure) -> new AppendResult.Refused(
                        failure == null
                                ? refusal
                                : Refusal.of(
                                        ErrorCode.NOT_LEADER,
                                        "the leader of term " + term + " cannot confirm that it still leads")));
    }

    /** Enqueues an admitted batch, or returns the result of its original if it is a duplicate. */
    @GuardedBy("this")
    private CompletableFuture<AppendResult> accept(
            Admission admission, BatchMeta meta, RecordBatch batch, ByteBuffer bytes) {
        return admission instanceof Admission.Duplicate duplicate
                ? duplicateResult(duplicate.baseOffset())
                : enqueue(meta, batch, bytes);
    }

    /** Assigns offsets to a batch and queues it for the next entry. */
    @GuardedBy("this")
    private CompletableFuture<AppendResult> enqueue(BatchMeta meta, RecordBatch batch, ByteBuffer bytes) {
        var accepted =
                new PendingBatch(speculative.nextOffset(), meta, batch, bytes.slice(), new CompletableFuture<>());
        speculative.evolve(new AppendBatches(term, accepted.baseOffset(), List.of(meta)));
        unknown.appended(meta);
        waiting.add(accepted);
        pending.put(accepted.baseOffset(), accepted);
        waitingBytes += meta.sizeBytes();
        return accepted.future();
    }

    /** The result for a retried batch. It has the original's offset and completes when the original is committed. */
    @GuardedBy("this")
    private CompletableFuture<AppendResult> duplicateResult(long baseOffset) {
        PendingBatch original = pending.get(baseOffset);
        if (original == null) {
            return CompletableFuture.completedFuture(
                    new AppendResult.Appended(baseOffset, true, applied.logStartOffset()));
        }
        return original.future()
                .thenApply(result -> result instanceof AppendResult.Appended appended
                        ? new AppendResult.Appended(
                                appended.baseOffset(), true, appended.logStartOffset(), appended.logAppendTime())
                        : result);
    }

    private void proposeWaiting() {
        synchronized (this) {
            if (proposalQueued || !mayPropose()) {
                return;
            }
            proposalQueued = true;
        }
        group.execute(this::proposeEntry);
    }

    /** Proposes one entry at a time, so that entries enter the Raft log in the order of their offsets. */
    private void proposeEntry() {
        List<PendingBatch> entry = takeEntry();
        if (entry != null) {
            long proposedNanos = limits.rounds().nanoTime();
            propose(entry).whenComplete((reply, failure) -> settled(entry, proposedNanos, failure));
        }
    }

    private synchronized boolean mayPropose() {
        return !ended && !waiting.isEmpty() && !entryInFlight && (!awaitsRound || waitingBytes >= FULL_ENTRY_BYTES);
    }

    private synchronized @Nullable List<PendingBatch> takeEntry() {
        proposalQueued = false;
        if (!mayPropose()) {
            return null;
        }
        var entry = new ArrayList<PendingBatch>();
        int bytes = 0;
        int commandBytes = 0;
        for (PendingBatch next = waiting.peek(); next != null; next = waiting.peek()) {
            bytes += next.meta().sizeBytes();
            commandBytes += PartitionLogCommandCodec.sizeOf(next.meta());
            if (!entry.isEmpty()
                    && (bytes > limits.maxEntryBytes()
                            || commandBytes > PartitionLogCommandCodec.MAX_BATCHES_BYTES
                            // An entry's range of offsets must fit into 32 bits, because the entry goes to one segment,
                            // whose indexes store relative offsets as ints.
                            || next.baseOffset()
                                            + next.meta().count()
                                            - entry.get(0).baseOffset()
                                    > Integer.MAX_VALUE)) {
                break;
            }
            entry.add(waiting.remove());
        }
        int taken = entry.stream().mapToInt(batch -> batch.meta().sizeBytes()).sum();
        waitingBytes -= taken;
        entryInFlight = true;
        return entry;
    }

    private void beginRound() {
        synchronized (this) {
            awaitsRound = false;
        }
        proposeWaiting();
    }

    /**
     * Whether waiting would enlarge the next entry. Producers that wait for each record send batches of one, and a delay would
     * only slow them down.
     */
    @GuardedBy("this")
    private boolean hasBacklog(List<PendingBatch> entry) {
        return (entry.size() > 1 || !waiting.isEmpty()) && entry.get(0).meta().count() > 1;
    }

    private CompletableFuture<ByteBuffer> propose(List<PendingBatch> entry) {
        var command = new AppendBatches(
                term,
                entry.get(0).baseOffset(),
                entry.stream().map(PendingBatch::meta).toList());
        // The CRC does not cover the base offset and leader epoch, so setting them needs no new CRC. Only the batch's
        // first bytes are replaced, and the rest is not copied.
        var data = new ArrayList<ByteBuffer>(2 * entry.size());
        for (PendingBatch batch : entry) {
            ByteBuffer prefix = batch.batch().stampedPrefix(batch.baseOffset(), (int) term);
            data.add(prefix);
            data.add(batch.bytes().position(prefix.remaining()));
        }
        return group.propose(PartitionLogCommandCodec.encode(command, group.clusterLevel()), data);
    }

    private void settled(List<PendingBatch> entry, long proposedNanos, @Nullable Throwable failure) {
        if (failure != null) {
            fail(entry, failure);
            return;
        }
        synchronized (this) {
            entryInFlight = false;
            awaitsRound = awaitsRound || (hasBacklog(entry) && limits.rounds().join(proposedNanos, this::beginRound));
            producers.removeApplied();
            for (PendingBatch batch : entry) {
                pending.remove(batch.baseOffset());
            }
        }
        proposeWaiting();
        long logStart = applied.logStartOffset();
        for (PendingBatch batch : entry) {
            batch.future()
                    .complete(new AppendResult.Appended(
                            batch.baseOffset(), false, logStart, batch.batch().logAppendTime()));
        }
    }

    private void fail(List<PendingBatch> entry, Throwable failure) {
        Throwable cause = Futures.cause(failure);
        boolean first = end();
        // Only a ProposalRejectedException guarantees that the entry was not appended. After any other failure the
        // outcome is unknown.
        Refusal refusal = cause instanceof ProposalRejectedException
                ? Refusal.of(ErrorCode.NOT_LEADER, "the leader of term " + term + " was replaced")
                : Refusal.of(
                        ErrorCode.LEADERSHIP_LOST,
                        "leadership of term " + term + " was lost before the write was confirmed");
        entry.forEach(batch -> batch.future().complete(new AppendResult.Refused(refusal)));
        if (first) {
            onFailure.run();
        }
    }

    /**
     * Stops accepting appends. Batches not proposed yet are refused, since they were certainly not appended.
     *
     * @return false if appends were already stopped
     */
    boolean end() {
        List<PendingBatch> neverProposed;
        synchronized (this) {
            if (ended) {
                return false;
            }
            ended = true;
            neverProposed = List.copyOf(waiting);
            waiting.clear();
        }
        Refusal refusal = Refusal.of(ErrorCode.NOT_LEADER, "leadership of term " + term + " has ended");
        neverProposed.forEach(batch -> batch.future().complete(new AppendResult.Refused(refusal)));
        return true;
    }

    /** Refuses a batch above the size limit, because its Raft entry could never be sent to followers. */
    private CompletableFuture<AppendResult> tooLarge(int bytes) {
        return CompletableFuture.completedFuture(new AppendResult.Refused(new Refusal(
                ErrorCode.RECORD_TOO_LARGE,
                "a batch of " + bytes + " bytes: a Raft entry holds at most " + RecordBatch.MAX_BYTES,
                "send smaller records or smaller batches")));
    }

    private static CompletableFuture<AppendResult> refused(ErrorCode code, String message) {
        return CompletableFuture.completedFuture(new AppendResult.Refused(Refusal.of(code, message)));
    }
}
