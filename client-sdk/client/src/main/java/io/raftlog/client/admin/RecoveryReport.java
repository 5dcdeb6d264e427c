package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.util.List;
import java.util.OptionalInt;

/**
 * What a recovery from a lost majority keeps, and what it may lose.
 *
 * <p>Immutable.
 *
 * @param planId a hash of the nodes and data that the plan gives up; a recovery is applied only with the id of the
 *     current plan
 * @param lostNodes the nodes that are removed from the cluster
 * @param metadataNode the node whose metadata is kept; empty if the metadata has not lost its majority
 * @param partitions the partitions that have lost their majority. All others keep all their records
 * @param partitionCount the number of all partitions of the cluster
 */
public record RecoveryReport(
        String clusterId,
        String planId,
        List<Integer> survivors,
        List<Integer> lostNodes,
        OptionalInt metadataNode,
        List<Partition> partitions,
        int partitionCount,
        List<AbandonedReplica> abandoned) {

    public RecoveryReport {
        survivors = List.copyOf(survivors);
        lostNodes = List.copyOf(lostNodes);
        partitions = List.copyOf(partitions);
        abandoned = List.copyOf(abandoned);
    }

    /**
     * A partition that has lost its majority, and that the recovery restarts on one node.
     *
     * @param nodeId the node on which the partition restarts
     * @param highWatermark the offset below which no acknowledged record is lost. Records that are kept at or above it
     *     may be uncommitted: a lost leader may have acknowledged different records at the same offsets
     * @param endOffset the end of the records that are kept, exclusive. Acknowledged records from there on are lost
     * @param empty whether no usable replica is left, so that the partition starts again at offset 0
     */
    public record Partition(TopicPartition partition, int nodeId, long highWatermark, long endOffset, boolean empty) {}

    /**
     * A replica that the recovery cannot use. Its files may hold records that exist nowhere else in the cluster.
     *
     * @param partition the name of a damaged replica's partition, such as {@code orders/0}; empty if the partition is
     *     missing from the metadata that the recovery keeps
     * @param directory where the node keeps the files, relative to its data directory
     */
    public record AbandonedReplica(int nodeId, String partition, String directory) {}
}
