package io.raftlog.partition;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The producers of a leader's speculative state. It stores only those with a batch in flight, and reads all others
 * from the applied state. So a leader needs no more heap for idle producers than a follower.
 *
 * <p>Confined to its {@link PartitionLeader}.
 */
final class InFlightProducers implements ProducerStore {
    private final AppliedCommands applied;
    private final Map<Long, ProducerSequence> changed = new LinkedHashMap<>();

    InFlightProducers(AppliedCommands applied) {
        this.applied = applied;
    }

    @Override
    public @Nullable ProducerSequence get(long producerId) {
        ProducerSequence producer = changed.get(producerId);
        return producer != null ? producer : applied.producer(producerId);
    }

    @Override
    public void put(long producerId, ProducerSequence producer) {
        changed.put(producerId, producer);
    }

    /** Drops the producers whose batches are all applied. */
    void removeApplied() {
        long appliedEnd = applied.nextOffset();
        changed.values().removeIf(producer -> producer.lastOffset() < appliedEnd);
    }
}
