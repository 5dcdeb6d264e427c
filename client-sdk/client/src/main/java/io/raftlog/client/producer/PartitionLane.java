package io.raftlog.client.producer;

import io.raftlog.client.producer.ProducerBatch.Status;
import io.raftlog.client.routing.Failure;
import io.raftlog.client.routing.ProducerIdentity;
import io.raftlog.record.Sequences;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the closed batches of one partition until they are settled, that is, have succeeded or failed. Decides which
 * may be sent now, assigns sequences, and interprets the responses. Batches are settled in order, each once.
 *
 * <p>A batch is <em>in doubt</em> once an attempt ended without a definite response: it may have been appended. It
 * keeps its identity (producer id and epoch) and sequence, so that a retry cannot append it twice. A batch that was
 * certainly not appended leaves a gap in the sequences of its identity. The batches after the gap cannot be appended
 * either, so they may get a new identity and sequence.
 *
 * <p>Has no clock and does no I/O. Confined to the sender's loop.
 */
final class PartitionLane {
    /** What the sender has to do after a response. */
    enum Next {
        CONTINUE,
        /** Back off: the node is overloaded. */
        PAUSE,
        /** Find the leader: another node leads, or none. No batch of this lane is in flight any more. */
        FIND_LEADER,
        /**
         * Look up the topic: it was deleted, or the node's metadata is stale.
         */
        CHECK_TOPIC
    }

    private final DeliveryFailures failures;
    private final int maxInFlight;
    /** How many batches are sent in one request. */
    private final int maxBatchesPerRequest;

    private final Consumer<ProducerBatch> settled;
    private final List<ProducerBatch> pending = new ArrayList<>();
    private @Nullable ProducerIdentity identity;
    private int nextSequence;
    private int inFlight;

    /** The number of batches that may be in flight; 1 until the node is known to lead. */
    private int window = 1;

    /** Set after an out-of-order or overload refusal: nothing is sent until all batches in flight have ended. */
    private boolean draining;

    /**
     * The first batch of an identity that failed with an unknown outcome. If it was not appended, the leader refuses
     * later batches of that identity as out of order.
     */
    private @Nullable Abandoned abandoned;

    private record Abandoned(ProducerIdentity identity, Failure failure) {}

    /**
     * @param partitionName the partition's name in messages
     * @param maxInFlight how many batches may be in flight; at most as many as a partition remembers for deduplication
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

    /** Whether one more batch could be sent at once. */
    boolean hasRoom() {
        return pending.size() < maxInFlight && !isPipelineFull();
    }

    boolean needsIdentity() {
        return identity == null && pending.stream().anyMatch(batch -> batch.identity == null && batch.isOpen());
    }

    /** Assigns this identity, which must be new for the partition, to batches that have none yet. */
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
        return pending.isEmpty() ? Optional.empty() : Optional.of(pending.get(pending.size() - 1));
    }

    /**
     * The next batches to send in one request; they count as in flight from now on. Empty if there are none.
     *
     * <p>The batches of a request become one Raft entry, which costs as much as an entry with a single batch. So a
     * request carries up to half of the batches that may be in flight: while the leader replicates one half, the other
     * half is already waiting at the leader.
     *
     * @param maxBytes the limit for the request, unless it has only one batch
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
     * Sequences order batches only within an identity. Before the first batch of a new identity, all earlier ones must
     * have ended.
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
        // A late response to an abandoned attempt is valid, too.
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
                // A retry with the same sequence settles an unknown outcome.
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
        // No earlier batch is pending. So the partition has expired this identity, or an earlier failure left a gap in
        // its sequences.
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

    /** The connection broke: batches in flight may have been appended. */
    void onDisconnect() {
        requeueInFlight(1);
    }

    /** Handles a broken connection. A definite failure means that no connection existed, so nothing was sent. */
    void onDisconnect(Failure why) {
        failures.disconnected(why);
        requeueInFlight(why.definite() ? 0 : 1);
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
     * The batch was refused with a non-retriable error. If an earlier attempt may have succeeded, the outcome is
     * unknown.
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
        // Batches in doubt still have to be settled under the old identity. The others get a new one.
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
     * Takes identity and sequence from the batch at {@code index}, which was certainly not appended, and from later
     * batches, which cannot be appended after the gap.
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
