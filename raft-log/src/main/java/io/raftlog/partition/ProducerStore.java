package io.raftlog.partition;

import org.jspecify.annotations.Nullable;

/** The producers of a {@link PartitionState}, by producer id. */
interface ProducerStore {
    /** Returns null for an unknown producer. A caller that changes the result must {@link #put} it. */
    @Nullable
    ProducerSequence get(long producerId);

    void put(long producerId, ProducerSequence producer);
}
