package io.raftlog.client.internal.producer;

import io.raftlog.client.internal.routing.Failure;
import io.raftlog.client.internal.routing.ProducerIdentity;
import io.raftlog.record.RecordBatchBuilder;
import io.raftlog.record.Sequences;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A closed batch of one partition, and its state in the {@link PartitionLane}.
 *
 * <p>Confined to the sender's loop.
 */
final class ProducerBatch {
    enum Status {
        /** The batch is waiting to be sent or resent. */
        WAITING,
        IN_FLIGHT,
        APPENDED,
        FAILED
    }

    /**
     * How long a batch that may already be appended can be retried. A partition deduplicates retries only until it
     * expires the producer's state, so this is that expiry time minus a margin for the last attempt.
     */
    private static final long MAX_RETRY_WINDOW_NANOS =
            Sequences.MIN_PRODUCER_EXPIRATION.minusMinutes(1).toNanos();

    private final RecordBatchBuilder records;
    private final List<DeliveryCallback> deliveries;
    private final long reservedBytes;
    private final long deadlineNanos;
    private final List<Runnable> whenSettled = new ArrayList<>(0);

    // The fields below are maintained by PartitionLane.
    Status status = Status.WAITING;
    /**
     * The number of attempts so far. Attempts are numbered from 1, so this value also identifies the latest attempt.
     */
    int attempts;
    /**
     * The attempt number at which the batch began to use its current producer identity. Responses to earlier attempts
     * are ignored.
     */
    int firstAttempt = 1;

    /** How many attempts with the current producer identity ended without a definite response. */
    int attemptsInDoubt;

    @Nullable
    ProducerIdentity identity;

    int sequence;
    long baseOffset;
    boolean duplicate;

    @Nullable
    Failure failure;

    private long firstSentAtNanos;
    private long sentAtNanos;

    /**
     * Creates a batch that has not been sent yet.
     *
     * @param reservedBytes the bytes that the records have reserved in the memory budget
     * @param deadlineNanos the delivery deadline, by the client's clock
     */
    ProducerBatch(
            RecordBatchBuilder records, List<DeliveryCallback> deliveries, long reservedBytes, long deadlineNanos) {
        this.records = records;
        this.deliveries = deliveries;
        this.reservedBytes = reservedBytes;
        this.deadlineNanos = deadlineNanos;
    }

    int count() {
        return deliveries.size();
    }

    /** Returns an upper bound of the encoded size. */
    int sizeInBytes() {
        return records.sizeInBytes();
    }

    long reservedBytes() {
        return reservedBytes;
    }

    /**
     * Whether it is too late to retry the batch. Either its deadline has passed, or a retry could create a duplicate
     * because the partition may have expired the producer's state.
     */
    boolean isExpired(long nowNanos) {
        return deadlineNanos - nowNanos <= 0 || (isInDoubt() && nowNanos - firstSentAtNanos >= MAX_RETRY_WINDOW_NANOS);
    }

    /** Returns whether an earlier attempt may have appended the batch. */
    boolean isInDoubt() {
        return attemptsInDoubt > 0;
    }

    boolean isOpen() {
        return status == Status.WAITING || status == Status.IN_FLIGHT;
    }

    /** Encodes the batch with the producer identity and sequence number that {@link PartitionLane} assigned. */
    ByteBuffer encode() {
        ProducerIdentity stamped = identity;
        if (stamped == null) {
            throw new IllegalStateException("the batch has no identity yet");
        }
        return records.build(stamped.producerId(), stamped.producerEpoch(), sequence, stamped.transactional());
    }

    void sentAt(long nanos) {
        firstSentAtNanos = attempts == firstAttempt ? nanos : firstSentAtNanos;
        sentAtNanos = nanos;
    }

    long sentAtNanos() {
        return sentAtNanos;
    }

    void whenSettled(Runnable task) {
        whenSettled.add(task);
    }

    /**
     * Returns the batch's array to the pool if the batch was sent only once and was acknowledged. In all other cases
     * the transport may still be reading the array, so it is left to the garbage collector.
     */
    void release() {
        if (status == Status.APPENDED && attempts == 1 && attemptsInDoubt == 0 && !duplicate) {
            records.release();
        }
    }

    /** Completes the callbacks of all records with the batch's outcome. */
    void settle() {
        Failure why = failure;
        for (int i = 0; i < deliveries.size(); i++) {
            if (why == null) {
                deliveries.get(i).appended(baseOffset + i, duplicate);
            } else {
                deliveries.get(i).failed(why);
            }
        }
        whenSettled.forEach(Runnable::run);
    }
}
