package io.raftlog.client.internal.producer;

import io.raftlog.client.internal.routing.Failure;
import io.raftlog.protocol.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * Builds the failures of a partition's undelivered batches. Each failure includes the last error that a node returned.
 *
 * <p>Confined to the sender's loop.
 */
final class DeliveryFailures {
    private final String partitionName;
    private @Nullable Failure last;

    /** @param partitionName the partition name to use in error messages */
    DeliveryFailures(String partitionName) {
        this.partitionName = partitionName;
    }

    void appended() {
        last = null;
    }

    void disconnected(Failure why) {
        last = why;
    }

    void refused(Failure failure) {
        // When the leader refuses with STORAGE_FULL, the producer tries other nodes, which return NOT_LEADER. Keep
        // STORAGE_FULL as the last error, because it is the real cause.
        if (failure.code() != ErrorCode.NOT_LEADER || !isStorageFull(last)) {
            last = failure;
        }
    }

    /** The failure of an expired batch that may have been appended. */
    Failure timedOut(ProducerBatch batch) {
        return Failure.of(
                ErrorCode.TIMED_OUT,
                partitionName + " gave no definite response within the delivery timeout" + attemptsOf(batch),
                "check the topic before sending the record again, or accept a duplicate");
    }

    /** The failure of an expired batch that was certainly not appended. */
    Failure notSent(ProducerBatch batch) {
        String message = partitionName + " did not accept the records within the delivery timeout";
        if (last != null && isStorageFull(last)) {
            return Failure.of(
                    last.code(),
                    message + "; attempts: " + batch.attempts + ": "
                            + last.refusal().message(),
                    last.refusal().hint());
        }
        String hint = last == null ? "" : last.refusal().hint();
        return Failure.of(
                ErrorCode.NOT_SENT,
                message + attemptsOf(batch),
                hint.isEmpty() ? "is a majority of the partition's replicas running?" : hint);
    }

    /** Creates the failure of a batch that is refused only because an earlier batch failed with an unknown outcome. */
    Failure afterAbandoned(Failure earlier) {
        return Failure.of(
                earlier.code(),
                partitionName
                        + " refuses the batch, because the outcome of an earlier one is unknown; an earlier attempt"
                        + " may have succeeded. The earlier batch: "
                        + earlier.refusal().message(),
                earlier.refusal().hint());
    }

    private static boolean isStorageFull(@Nullable Failure refusal) {
        return refusal != null && refusal.code() == ErrorCode.STORAGE_FULL;
    }

    private String attemptsOf(ProducerBatch batch) {
        return "; attempts: " + batch.attempts + (last == null ? "" : ", the last: " + last);
    }
}
