package io.raftlog.client.admin;

import io.raftlog.model.TopicPartition;
import java.util.List;
import java.util.OptionalInt;

/**
 * What a recovery from a lost majority keeps, and what it may lose.
 *
 * <p>Immutable.
 *
 * @param lostNodes the nodes that are removed from the cluster
 * @param metadataNode the node whose metadata is kept; empty if the metadata has not lost its majority
 * @param partitions the partitions that have lost their majority. All others keep all their records
 * @param partitionCount the number of all partitions of the cluster
 * @param unknownReplicas the directory names of the replicas whose partitions the kept metadata does not know
 */
public record RecoveryReport(
        String clusterId,
        List<Integer> survivors,
        List<Integer> lostNodes,
        OptionalInt metadataNode,
        List<Partition> partitions,
        int partitionCount,
        List<String> unknownReplicas) {

    public RecoveryReport {
        survivors = List.copyOf(survivors);
        lostNodes = List.copyOf(lostNodes);
        partitions = List.copyOf(partitions);
        unknownReplicas = List.copyOf(unknownReplicas);
    }

    /**
     * A partition that continues without a quorum.
     *
     * @param nodeId the node that continues it
     * @param endOffset the end of the records that are kept, exclusive. Acknowledged records from there on are lost
     * @param empty whether no usable replica is left, so that the partition starts again at offset 0
     * @param quarantined the nodes whose quarantined replicas are deleted
     */
    public record Partition(
            TopicPartition partition, int nodeId, long endOffset, boolean empty, List<Integer> quarantined) {

        public Partition {
            quarantined = List.copyOf(quarantined);
        }
    }
}
