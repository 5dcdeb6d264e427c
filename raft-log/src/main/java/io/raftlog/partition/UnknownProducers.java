package io.raftlog.partition;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Tracks the producers that the leader refused with UNKNOWN_PRODUCER because their first batch did not have sequence 0.
 * Either the producer's state has expired, or the batch overtook an earlier one. A Kafka client retries its oldest
 * unacknowledged batch first, so in both cases the producer can safely resume with the earliest batch that was refused.
 * See {@code docs/design/kafka-listener.md}.
 *
 * <p>Confined to its {@link PartitionLeader}.
 */
final class UnknownProducers {
    /**
     * The maximum number of tracked producers. Evicting the oldest is safe, and only costs that producer one more
     * retry.
     */
    private static final int MAX_PRODUCERS = 1_024;

    private record Earliest(short epoch, int sequence, boolean allowed) {}

    private final Map<Long, Earliest> refused = new LinkedHashMap<>();

    void refused(BatchMeta batch) {
        Earliest earliest = refused.get(batch.producerId());
        if (earliest == null
                || batch.producerEpoch() > earliest.epoch()
                || (batch.producerEpoch() == earliest.epoch()
                        && ProducerSequence.isBehind(batch.baseSequence(), earliest.sequence()))) {
            refused.put(batch.producerId(), new Earliest(batch.producerEpoch(), batch.baseSequence(), false));
        }
        if (refused.size() > MAX_PRODUCERS) {
            refused.remove(refused.keySet().iterator().next());
        }
    }

    /** Lets the producer resume with its earliest refused batch, if there is one. */
    void allowResumption(long producerId) {
        refused.computeIfPresent(
                producerId, (id, earliest) -> new Earliest(earliest.epoch(), earliest.sequence(), true));
    }

    /** Whether the producer may resume with this batch, which is then admitted as if it had sequence 0. */
    boolean resumes(BatchMeta batch) {
        return !refused.isEmpty()
                && new Earliest(batch.producerEpoch(), batch.baseSequence(), true)
                        .equals(refused.get(batch.producerId()));
    }

    /** Stops tracking the producer of an appended batch, because the partition now has state for that producer. */
    void appended(BatchMeta batch) {
        if (!refused.isEmpty()) {
            refused.remove(batch.producerId());
        }
    }
}
