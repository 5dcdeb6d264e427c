package io.raftlog.client.admin;

import io.raftlog.client.error.OutcomeUnknownException;
import io.raftlog.client.error.RefusedException;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Describes and changes the cluster. Futures fail with {@link RefusedException} if nothing was changed. They fail with
 * {@link OutcomeUnknownException} if a change got no response and may have been applied.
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

    /** The cluster's defaults for topic settings, as far as they were set. Each holds for every topic that lacks its key. */
    CompletableFuture<Map<String, String>> topicDefaults();

    /**
     * Changes the {@link #topicDefaults} atomically, and returns all of them. Existing topics follow at once, so a
     * shorter retention deletes records. A key is that of a topic, or its synonym on a Kafka broker, such as
     * {@code log.retention.ms}.
     */
    CompletableFuture<Map<String, String>> alterTopicDefaults(
            Map<String, String> set, Set<String> unset, ChangeMode mode);

    default CompletableFuture<Void> deleteTopic(String name) {
        return deleteTopic(name, ChangeMode.APPLY);
    }

    CompletableFuture<Void> deleteTopic(String name, ChangeMode mode);

    /**
     * Permanently deletes the records of a partition below {@code beforeOffset} on all replicas, and completes with the
     * new log start offset. The request is refused if the offset is beyond the end offset, and has no effect if it is
     * below the log start offset.
     */
    CompletableFuture<Long> trim(TopicPartition partition, long beforeOffset);

    /**
     * Gives up the damaged records in a range of which no node has an intact copy, so that consumers continue after them. The cluster's
     * health names such offsets. Intact records are never given up, and the call can be repeated.
     *
     * @param force whether to go on although a node that may have the records does not respond; otherwise the call is refused
     * @return the records that were given up, or would be in a dry run
     */
    CompletableFuture<List<LostRecords>> skipLostRecords(
            TopicPartition partition, LostRecords range, boolean force, LostOutcome transactions, ChangeMode mode);

    /** Skips with {@link LostOutcome#REFUSE}. */
    CompletableFuture<List<LostRecords>> skipLostRecords(
            TopicPartition partition, LostRecords range, boolean force, ChangeMode mode);

    /** Returns the compaction progress of each replica of a compacted topic. */
    CompletableFuture<CompactionReport> compaction(String topic);

    /**
     * Triggers compaction of all committed records on every replica of a compacted topic, regardless of how much space
     * it frees.
     */
    CompletableFuture<CompactionReport> compactNow(String topic);

    /** Lists all topics, ordered by name. Reads only the metadata, and does not contact the partition leaders. */
    CompletableFuture<List<Topic>> listTopics();

    /** One topic, including offsets, sizes and followers as reported by the partition leaders. */
    CompletableFuture<TopicDescription> describeTopic(String name);

    /**
     * The status of every node. A node that does not respond within a few seconds is reported as unreachable. A caller
     * without Describe on the cluster gets the nodes' ids and addresses, and the refusal in place of each status.
     */
    CompletableFuture<ClusterDescription> describeCluster();

    /** The status of one node of the cluster. */
    CompletableFuture<NodeStatus> nodeStatus(int nodeId);

    /** The status of the node at an address, which need not belong to the cluster. */
    CompletableFuture<NodeStatus> nodeStatus(NodeAddress address);

    /** All consumer groups, ordered by id. */
    CompletableFuture<List<GroupListing>> listGroups();

    CompletableFuture<GroupDescription> describeGroup(String groupId);

    /** Returns the lag of a consumer group, in records and in time. */
    CompletableFuture<GroupLag> groupLag(String groupId);

    /**
     * Returns the lag of all consumer groups that the caller may describe, ordered by id. It is one request, in which the
     * coordinator asks for each partition's end offset once, however many groups read it. Records that are written during
     * the request may not count.
     */
    CompletableFuture<List<GroupLagListing>> listGroupLags();

    /**
     * Returns the rebalances of a group with their causes, newest first.
     *
     * @param limit the maximum number of rebalances to return, or 0 for all that are retained
     */
    CompletableFuture<List<GroupRebalance>> groupHistory(String groupId, int limit);

    /** Sets a group's committed offsets, forward or backward. Refused while the group has members. */
    CompletableFuture<OffsetReset> resetOffsets(
            String groupId, OffsetReset.Scope scope, OffsetReset.Target target, ChangeMode mode);

    /**
     * Sets exactly the offsets of a dry run of {@link #resetOffsets} or {@link #undoReset}, even if the end of a partition
     * has moved since. Refused with {@code PLAN_OUTDATED} if a committed offset has changed, or a topic has been recreated;
     * the coordinator checks this atomically with the change. A reset is also refused if a planned offset is no longer in
     * the log, and an undo if the group has been reset again.
     *
     * @throws IllegalArgumentException if a move has a problem, or the plan of a reset has no moves
     */
    CompletableFuture<OffsetReset> applyReset(OffsetReset plan);

    /** Restores the offsets from before the last applied reset. Refused while the group has members. */
    CompletableFuture<OffsetReset> undoReset(String groupId, ChangeMode mode);

    /** Deletes a group with its offsets and its history. Refused while it has members. */
    CompletableFuture<Void> deleteGroup(String groupId);

    /** Lists all dead records of a queue in one partition, in ascending order. */
    CompletableFuture<List<DeadRecords>> deadRecords(String queue, TopicPartition partition);

    /**
     * Lists the dead records of a queue in one partition from an offset on, in ascending order.
     *
     * @param maxRanges the result has at most this many elements
     */
    CompletableFuture<List<DeadRecords>> deadRecords(
            String queue, TopicPartition partition, long firstOffset, int maxRanges);

    /**
     * Gives dead records back to the workers of a queue, with a delivery count of 0. The range may be any, and its other records
     * stay as they are. Completes with the number of those that were dead. After a failure, some of them may have been retried.
     */
    CompletableFuture<Long> retryDeadRecords(String queue, DeadRecords records);

    /** Lists the transactions that are open, committing or aborting, oldest first. */
    CompletableFuture<List<TransactionListing>> listTransactions();

    /**
     * Aborts the open transaction with the given transactional id. This unblocks consumers and fences the transaction's
     * producer.
     */
    CompletableFuture<Void> abortTransaction(String id);

    /**
     * Raises the cluster level to the highest level that every node supports, and completes with the new level. The
     * level determines the formats that nodes write, so no node can be downgraded afterwards. The request is refused if
     * any node is unreachable, or if any node does not support a higher level.
     */
    CompletableFuture<Integer> raiseLevel();

    /** The API to describe the nodes and their replicas, to move replicas, and to drain or remove nodes. */
    Placement placement();

    /** The API for users, ACLs, quotas and the security mode. */
    Security security();

    /** Raw access to partitions, for backups and mirrors. */
    Copies copies();
}
