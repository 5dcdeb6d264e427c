package io.raftlog.partition;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Producers of which a leader has no state, and whose batches it has refused because they do not begin at sequence 0.
 * Either the partition has forgotten such a producer, or the batch has overtaken an earlier one. The leader can tell
 * these cases apart only when the client retries, because a Kafka client resends its oldest unacknowledged batch before
 * any later one. So a producer may resume with the earliest batch that was refused. See
 * {@code docs/design/kafka-listener.md}.
 *
 * <p>Confined to its {@link PartitionLeader}.
 */
final class UnknownProducers {
    /** The most producers that are tracked. Evicting the oldest is safe: it only costs that producer one more retry. */
    private static final int MAX_PRODUCERS = 16_384;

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

    /** Stops tracking the producer of an appended batch, because the partition now has state of it. */
    void appended(BatchMeta batch) {
        if (!refused.isEmpty()) {
            refused.remove(batch.producerId());
        }
    }
}
