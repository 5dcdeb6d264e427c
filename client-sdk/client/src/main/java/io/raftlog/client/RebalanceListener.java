package io.raftlog.client;

import io.raftlog.model.TopicPartition;
import java.util.Set;

/**
 * A listener for changes of a consumer's assignment. Its methods are called from {@link Consumer#poll} or
 * {@link Consumer#close}, and may use the consumer. Partitions that a rebalance does not move stay assigned.
 */
public interface RebalanceListener {
    RebalanceListener NONE = new RebalanceListener() {};

    /**
     * Called when partitions have been assigned. Their positions are initialized and may be changed with {@code seek}.
     */
    default void assigned(Set<TopicPartition> partitions) {}

    /** Called before partitions are reassigned to other members. This is the last chance to commit their offsets. */
    default void revoked(Set<TopicPartition> partitions) {}

    /**
     * Called when the group has removed this consumer. Other members may already own the partitions, and commits for
     * them are refused.
     */
    default void lost(Set<TopicPartition> partitions) {}
}
