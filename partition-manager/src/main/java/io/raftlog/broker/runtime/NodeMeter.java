package io.raftlog.broker.runtime;

import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;

/**
 * Told what a node does, for its metrics.
 *
 * <p>Thread-safe. It is on the way of every record: it must return at once.
 */
public interface NodeMeter extends PartitionReplica.Observer {
    NodeMeter NONE = new NodeMeter() {};

    /**
     * A batch is on disk on a majority of the replicas. Duplicates are not told.
     *
     * @param nanos since the batch was admitted
     */
    default void appended(PartitionId partition, int bytes, int records, long nanos) {}

    default void fetched(PartitionId partition, int bytes) {}

    /**
     * A request was answered.
     *
     * @param code {@code ok}, or the first error in the answer
     */
    default void answered(String method, String code) {}
}
