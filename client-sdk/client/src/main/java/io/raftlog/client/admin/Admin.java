package io.raftlog.client.admin;

import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.TopicPartition;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Describes and changes the cluster. Futures fail with {@link RefusedException} if nothing was changed. A change fails
 * with {@link OutcomeUnknownException} if there was no response: it may have been made.
 *
 * <p>Thread-safe.
 */
public interface Admin {
    default CompletableFuture<Topic> createTopic(NewTopic topic) {
        return createTopic(topic, ChangeMode.APPLY);
    }

    CompletableFuture<Topic> createTopic(NewTopic topic, ChangeMode mode);

    default CompletableFuture<Topic> alterTopic(TopicChange change) {
        return alterTopic(change, ChangeMode.APPLY);
    }

    CompletableFuture<Topic> alterTopic(TopicChange change, ChangeMode mode);

    default CompletableFuture<Void> deleteTopic(String name) {
        return deleteTopic(name, ChangeMode.APPLY);
    }

    CompletableFuture<Void> deleteTopic(String name, ChangeMode mode);

    /**
     * Deletes the records of a partition below {@code beforeOffset}, exclusive, on all replicas. They cannot be
     * restored. Refused if the offset is beyond the end; has no effect if it is below the log start offset. Completes
     * with the new log start offset.
     */
    CompletableFuture<Long> trim(TopicPartition partition, long beforeOffset);

    /** How far the replicas of a compacted topic are compacted, as reported by their nodes. */
    CompletableFuture<CompactionReport> compaction(String topic);

    /**
     * Makes every replica of a compacted topic compact everything that is committed now, even if that frees little
     * space.
     */
    CompletableFuture<CompactionReport> compactNow(String topic);

    /** All topics, by name. Reads only the metadata, without calls to the partition leaders. */
    CompletableFuture<List<Topic>> listTopics();

    /** One topic, including offsets, sizes and followers as reported by the partition leaders. */
    CompletableFuture<TopicDescription> describeTopic(String name);

    /** The status of every node. A node that does not respond within a few seconds is reported as unreachable. */
    CompletableFuture<ClusterDescription> describeCluster();

    /** The status of one node of the cluster. */
    CompletableFuture<NodeStatus> nodeStatus(int nodeId);

    /** The status of the node at an address, which need not belong to the cluster. */
    CompletableFuture<NodeStatus> nodeStatus(NodeAddress address);

    /** All consumer groups, ordered by id. */
    CompletableFuture<List<GroupListing>> listGroups();

    CompletableFuture<GroupDescription> describeGroup(String groupId);

    /** How far a group is behind the ends of its partitions, in records and in time. */
    CompletableFuture<GroupLag> groupLag(String groupId);

    /** The rebalances of a group and their causes, newest first: {@code limit} at most, 0 for all that are kept. */
    CompletableFuture<List<GroupRebalance>> groupHistory(String groupId, int limit);

    /** Sets a group's committed offsets, forward or backward. Refused while the group has members. */
    CompletableFuture<OffsetReset> resetOffsets(
            String groupId, OffsetReset.Scope scope, OffsetReset.Target target, ChangeMode mode);

    /** Restores the offsets from before the last applied reset. Refused while the group has members. */
    CompletableFuture<OffsetReset> undoReset(String groupId, ChangeMode mode);

    /** Deletes a group with its offsets and its history. Refused while it has members. */
    CompletableFuture<Void> deleteGroup(String groupId);

    /** The transactions that are open or ending, the oldest first. */
    CompletableFuture<List<TransactionListing>> listTransactions();

    /**
     * Aborts the open transaction with this id: readers need not wait for it any longer, and its producer is refused
     * from then on.
     */
    CompletableFuture<Void> abortTransaction(String id);

    /**
     * Raises the cluster level, which decides the formats that nodes write, to the highest level that every node
     * supports. Completes with the new level. Refused if a node supports no higher level, or is unreachable. No node
     * can be downgraded afterwards.
     */
    CompletableFuture<Integer> raiseLevel();

    /** The API to describe the nodes and their replicas, to move replicas, and to drain or remove nodes. */
    Placement placement();

    /** Raw access to partitions, for backup and restore. */
    Copies copies();
}
