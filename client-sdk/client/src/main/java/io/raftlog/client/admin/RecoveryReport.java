package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.util.List;
import java.util.OptionalInt;

/**
 * What a recovery from a lost majority keeps, and what it may lose.
 *
 * <p>Immutable.
 *
 * @param planId identifies what is given up; a recovery is applied only with the id of the current plan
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
     * A partition that continues without a quorum.
     *
     * @param nodeId the node that continues it
     * @param highWatermark no acknowledged record below this offset is lost. The kept records from there on are not
     *     known to be committed, so other records may have been acknowledged at their offsets
     * @param endOffset the end of the records that are kept, exclusive. Acknowledged records from there on are lost
     * @param empty whether no usable replica is left, so that the partition starts again at offset 0
     */
    public record Partition(TopicPartition partition, int nodeId, long highWatermark, long endOffset, boolean empty) {}

    /**
     * A replica that the cluster cannot use, although it may hold records that the cluster lacks.
     *
     * @param partition as in {@code orders/0} if the replica is damaged; empty if the kept metadata does not know it
     * @param directory where the node keeps the files, relative to its data directory
     */
    public record AbandonedReplica(int nodeId, String partition, String directory) {}
}
