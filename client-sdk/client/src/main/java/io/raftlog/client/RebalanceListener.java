package io.raftlog.client;

import io.raftlog.model.TopicPartition;
import java.util.Set;

/**
 * Notified when partitions are assigned to a consumer or revoked from it. Called on the thread that runs {@link
 * Consumer#poll} or {@link Consumer#close}, and may use the consumer. Other partitions continue meanwhile.
 */
public interface RebalanceListener {
    RebalanceListener NONE = new RebalanceListener() {};

    /** These partitions are read from now on. Their positions are set and may be changed with {@code seek}. */
    default void assigned(Set<TopicPartition> partitions) {}

    /** These partitions go to other members once this returns: the last chance to commit. */
    default void revoked(Set<TopicPartition> partitions) {}

    /**
     * The group has removed this consumer. Others may read these partitions already, and commits for them are refused.
     */
    default void lost(Set<TopicPartition> partitions) {}
}
