package io.raftlog.client.internal.producer;

import io.raftlog.client.internal.producer.ProducerBatch.Status;
import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.record.Sequences;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The idempotence state machine of one partition. It holds closed batches until they are <em>settled</em>, that is,
 * until they have succeeded or failed. It decides which batches may be sent, assigns sequence numbers, and interprets
 * the responses. Each batch is settled once, in order.
 *
 * <p>A batch is <em>in doubt</em> if an attempt ended without a definite response, so that it may have been appended.
 * Such a batch keeps its <em>identity</em> (producer id and epoch) and its sequence number, so that a retry is
 * deduplicated. A batch that was definitely not appended leaves a gap in the sequence numbers. The leader refuses all
 * batches after the gap. Resending them with a new identity therefore creates no duplicates.
 *
 * <p>Has no clock and does no I/O. Confined to the sender's event loop.
 */
final class PartitionLane {
    /** What the sender has to do after a response. */
    enum Next {
        CONTINUE,
        /** Back off, because the node is overloaded. */
        PAUSE,
        /**
         * Search for the leader, because the node is not the leader or has failed. All in-flight batches have been
         * requeued.
         */
        FIND_LEADER,
        /**
         * Look up the topic: it was deleted, or the node's metadata is stale.
         */
        CHECK_TOPIC
    }

    private final DeliveryFailures failures;
    private final int maxInFlight;
    /** The maximum number of batches in one request. */
    private final int maxBatchesPerRequest;

    private final Consumer<ProducerBatch> settled;
    private final List<ProducerBatch> pending = new ArrayList<>();
    private @Nullable ProducerIdentity identity;
    private int nextSequence;
    private int inFlight;

    /** The number of batches that may be in flight. It is 1 until the node is confirmed to be the leader. */
    private int window = 1;

    /**
     * Whether sending is suspended until all in-flight batches have a response. Set after an out-of-order or overload
     * error.
     */
    private boolean draining;

    /**
     * The last producer identity (id and epoch) that was abandoned because a batch failed with an unknown outcome,
     * together with that failure. If the leader refuses later batches of that identity as out of order, their errors
     * name that failure as the cause.
     */
    private @Nullable Abandoned abandoned;

    private record Abandoned(ProducerIdentity identity, Failure failure) {}

    /**
     * Creates an empty lane.
     *
     * @param partitionName the partition's name in messages
     * @param maxInFlight the maximum number of in-flight batches, which must not exceed the partition's deduplication
     *     window
     * @param settled called for every batch once, in order
     */
    PartitionLane(String partitionName, int maxInFlight, Consumer<ProducerBatch> settled) {
        this.failures = new DeliveryFailures(partitionName);
        this.maxInFlight = maxInFlight;
        this.maxBatchesPerRequest = Math.max(1, maxInFlight / 2);
        this.settled = settled;
    }

    void add(ProducerBatch batch) {
        pending.add(batch);
    }

    boolean isEmpty() {
        return pending.isEmpty();
    }

    /** Whether one more batch could be sent immediately. */
    boolean hasRoom() {
        return pending.size() < maxInFlight && !isPipelineFull();
    }

    boolean needsIdentity() {
        return identity == null && pending.stream().anyMatch(batch -> batch.identity == null && batch.isOpen());
    }

    /**
     * Sets the identity for batches that have none yet. The identity must not have been used for this partition before.
     */
    void begin(ProducerIdentity fresh) {
        identity = fresh;
        nextSequence = 0;
    }

    Optional<ProducerBatch> oldestInFlight() {
        return pending.stream()
                .filter(batch -> batch.status == Status.IN_FLIGHT)
                .findFirst();
    }

    Optional<ProducerBatch> newest() {
        return pending.isEmpty() ? Optional.empty() : Optional.of(pending.getLast());
    }

    /**
     * Returns the batches for the next request and marks them as in flight. The list is empty if nothing can be sent.
     *
     * <p>The batches of a request become one Raft entry, and the cost of an entry hardly depends on its number of
     * batches. A request therefore carries up to half of the in-flight limit, so that the next request is already
     * queued at the leader while the previous one is replicated.
     *
     * @param maxBytes the maximum request size, which a single batch may exceed
     */
    List<ProducerBatch> nextToSend(int maxBytes) {
        if (inFlight == 0) {
            draining = false;
        }
        List<ProducerBatch> next = new ArrayList<>();
        if (isPipelineFull()) {
            return next;
        }
        long bytes = 0;
        for (ProducerBatch batch = first(); batch != null && next.size() < maxBatchesPerRequest; batch = first()) {
            bytes += batch.sizeInBytes();
            if (!next.isEmpty() && bytes > maxBytes) {
                break;
            }
            next.add(markInFlight(batch));
        }
        return next;
    }

    private boolean isPipelineFull() {
        return inFlight > maxInFlight - maxBatchesPerRequest;
    }

    /** The first batch that may be sent now. */
    private @Nullable ProducerBatch first() {
        if (draining) {
            return null;
        }
        ProducerBatch before = null;
        for (int i = 0; i < Math.min(window, pending.size()); i++) {
            ProducerBatch batch = pending.get(i);
            if (batch.status == Status.WAITING) {
                return maySend(batch, before) ? batch : null;
            }
            before = batch.isOpen() ? batch : before;
        }
        return null;
    }

    /**
     * Returns whether {@code batch} may be sent while its predecessor, {@code before}, is unsettled. Sequence numbers
     * order batches only within an identity, so a batch with a new identity must wait until all earlier batches are
     * settled.
     */
    private boolean maySend(ProducerBatch batch, @Nullable ProducerBatch before) {
        ProducerIdentity effective = batch.identity != null ? batch.identity : identity;
        return effective != null && (before == null || effective.equals(before.identity));
    }

    private ProducerBatch markInFlight(ProducerBatch batch) {
        if (batch.identity == null) {
            batch.identity = identity;
            batch.sequence = nextSequence;
            nextSequence = Sequences.plus(nextSequence, batch.count());
        }
        batch.status = Status.IN_FLIGHT;
        batch.attempts++;
        inFlight++;
        return batch;
    }

    void appended(ProducerBatch batch, int attempt, long baseOffset, boolean duplicate) {
        if (!batch.isOpen() || attempt < batch.firstAttempt) {
            return;
        }
        // Accept a success even if it is the late response to an earlier attempt: the batch is in the log either way.
        markWaiting(batch);
        batch.status = Status.APPENDED;
        failures.appended();
        batch.baseOffset = baseOffset;
        batch.duplicate = duplicate;
        window = maxInFlight;
        settleHead();
    }

    Next refused(ProducerBatch batch, int attempt, Failure failure) {
        if (!batch.isOpen() || attempt < batch.firstAttempt) {
            return Next.CONTINUE;
        }
        if (batch.status != Status.IN_FLIGHT || attempt != batch.attempts) {
            batch.attemptsInDoubt -= failure.definite() ? 1 : 0;
            return Next.CONTINUE;
        }
        failures.refused(failure);
        markWaiting(batch);
        batch.attemptsInDoubt += failure.definite() ? 0 : 1;
        return switch (failure.code()) {
            case OUT_OF_ORDER_SEQUENCE, UNKNOWN_PRODUCER -> outOfOrder(batch, failure);
            case DUPLICATE_TOO_OLD -> {
                failUnknown(batch, failure);
                yield Next.CONTINUE;
            }
            case BUSY, READ_UNAVAILABLE -> {
                draining = true;
                yield Next.PAUSE;
            }
            case UNKNOWN_TOPIC, UNKNOWN_PARTITION -> {
                onDisconnect();
                yield Next.CHECK_TOPIC;
            }
            default -> {
                // Retry even if the outcome is unknown. The retry has the same sequence number, so the leader
                // deduplicates it.
                if (failure.allowsIdempotentRetry()) {
                    onDisconnect();
                    yield Next.FIND_LEADER;
                }
                window = maxInFlight;
                fail(batch, failure);
                yield Next.CONTINUE;
            }
        };
    }

    private Next outOfOrder(ProducerBatch batch, Failure failure) {
        window = maxInFlight;
        if (batch != pending.get(0)) {
            draining = true;
            return Next.CONTINUE;
        }
        // This batch is out of order although no earlier batch is pending. Either the partition has expired this
        // producer's state, or an earlier failure left a gap in the sequence numbers.
        if (batch.isInDoubt()) {
            failUnknown(
                    batch,
                    abandoned != null && abandoned.identity().equals(batch.identity)
                            ? failures.afterAbandoned(abandoned.failure())
                            : failure);
        } else {
            identity = batch.identity != null && batch.identity.equals(identity) ? null : identity;
            notAppendedFrom(0);
        }
        return Next.CONTINUE;
    }

    /**
     * Requeues the in-flight batches after a connection failure. They may have been appended, so they are now in doubt.
     */
    void onDisconnect() {
        requeueInFlight(1);
    }

    /**
     * Requeues the in-flight batches after a connection failure. A definite failure means that the connection was never
     * established, so this attempt cannot have appended the batches. If no retry can help, all batches fail.
     */
    void onDisconnect(Failure why) {
        failures.disconnected(why);
        requeueInFlight(why.definite() ? 0 : 1);
        if (why.deniesEntry()) {
            failAll(why);
        }
    }

    private void requeueInFlight(int attemptsInDoubt) {
        for (ProducerBatch batch : pending) {
            if (batch.status == Status.IN_FLIGHT) {
                markWaiting(batch);
                batch.attemptsInDoubt += attemptsInDoubt;
            }
        }
        window = 1;
        draining = false;
    }

    /** Fails the batches whose deadline has passed. */
    void expire(long nowNanos) {
        while (!pending.isEmpty() && pending.get(0).isExpired(nowNanos)) {
            ProducerBatch head = pending.get(0);
            if (head.status == Status.IN_FLIGHT || head.isInDoubt()) {
                failUnknown(head, failures.timedOut(head));
            } else {
                fail(head, failures.notSent(head));
            }
        }
    }

    /** Fails all batches. Each failure says whether its batch may have been appended. */
    void failAll(Failure failure) {
        onDisconnect();
        for (ProducerBatch batch : List.copyOf(pending)) {
            if (batch.isOpen()) {
                fail(batch, failure);
            }
        }
    }

    /**
     * Fails a batch with a non-retriable error. The outcome is reported as unknown if an earlier attempt may have
     * succeeded.
     */
    private void fail(ProducerBatch batch, Failure failure) {
        if (batch.isInDoubt()) {
            failUnknown(batch, failure);
            return;
        }
        notAppendedFrom(pending.indexOf(batch));
        end(batch, failure);
    }

    private void failUnknown(ProducerBatch batch, Failure failure) {
        markWaiting(batch);
        if (batch.identity != null
                && (abandoned == null || !abandoned.identity().equals(batch.identity))) {
            abandoned = new Abandoned(batch.identity, failure);
        }
        // Later batches that may have been appended keep the old producer id and epoch, so that their retries are
        // deduplicated. Batches that were definitely not appended get a new producer identity.
        for (int i = pending.indexOf(batch) + 1; i < pending.size(); i++) {
            if (pending.get(i).status == Status.WAITING && !pending.get(i).isInDoubt()) {
                notAppendedFrom(i);
                break;
            }
        }
        identity = null;
        end(batch, failure.unknown());
    }

    /**
     * Clears the identity and sequence number of the batches from {@code index} on. The batch at {@code index} was
     * definitely not appended. That leaves a gap in the sequence numbers, so the leader cannot append the later batches
     * either.
     */
    private void notAppendedFrom(int index) {
        boolean anySent = false;
        ProducerBatch first = pending.get(index);
        int freed = first.sequence;
        boolean current = first.identity != null && first.identity.equals(identity);
        for (ProducerBatch batch : pending.subList(index, pending.size())) {
            if (batch.isOpen() && batch.identity != null) {
                markWaiting(batch);
                anySent |= batch != first;
                batch.identity = null;
                batch.firstAttempt = batch.attempts + 1;
                batch.attemptsInDoubt = 0;
            }
        }
        if (current && !anySent) {
            nextSequence = freed;
        } else if (current) {
            identity = null;
        }
    }

    private void end(ProducerBatch batch, Failure failure) {
        batch.status = Status.FAILED;
        batch.failure = failure;
        settleHead();
    }

    private void settleHead() {
        while (!pending.isEmpty() && !pending.get(0).isOpen()) {
            settled.accept(pending.remove(0));
        }
    }

    private void markWaiting(ProducerBatch batch) {
        if (batch.status == Status.IN_FLIGHT) {
            batch.status = Status.WAITING;
            inFlight--;
        }
    }
}
