package io.raftlog.broker.runtime;

import io.raftlog.model.PartitionId;
import io.raftlog.partition.PartitionReplica;

/**
 * Receives the events of a node for its metrics.
 *
 * <p>Thread-safe. It is called on the hot path and must not block.
 */
public interface NodeMeter extends PartitionReplica.Observer {
    NodeMeter NONE = new NodeMeter() {};

    /**
     * Called when a batch is on disk on a majority of the replicas. Duplicates are not reported.
     *
     * @param nanos the time since the batch was admitted
     */
    default void appended(PartitionId partition, int bytes, int records, long nanos) {}

    default void fetched(PartitionId partition, int bytes) {}

    /** Called when a replica on this node has won an election. */
    default void elected(String cause) {}

    /**
     * Called when a quota pauses a connection, or extends its pause.
     *
     * @param direction {@code produce} or {@code consume}
     */
    default void throttled(String direction, long nanos) {}

    /**
     * Called when a response was sent.
     *
     * @param code {@code ok}, or the first error in the response
     */
    default void recordResponse(String method, String code) {}
}
