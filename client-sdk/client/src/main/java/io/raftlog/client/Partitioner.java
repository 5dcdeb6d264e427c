package io.raftlog.client;

/** Chooses the partition of a record that has a key and no explicit partition. Must be thread-safe. */
@FunctionalInterface
public interface Partitioner {
    /**
     * Returns a partition number from 0, inclusive, to {@code partitionCount}, exclusive. The result must be
     * deterministic; otherwise records with the same key may be reordered.
     */
    int partition(String topic, byte[] key, int partitionCount);
}
