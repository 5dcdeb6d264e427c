package io.raftlog.broker.metrics;

import io.raftlog.broker.api.GroupHandler;
import io.raftlog.protocol.v1.GetGroupHistoryRequest;
import io.raftlog.protocol.v1.GetGroupHistoryResponse;
import io.raftlog.protocol.v1.GetGroupLagRequest;
import io.raftlog.protocol.v1.GroupLag;
import io.raftlog.protocol.v1.ListedGroup;
import io.raftlog.protocol.v1.QueueCounts;
import io.raftlog.protocol.v1.Rebalance;
import io.raftlog.protocol.v1.RebalanceCause;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * The data about one consumer group that the metrics need. A report has no per-partition data, because the reports of
 * all groups are kept until the next scrape.
 *
 * <p>Immutable.
 *
 * @param active whether the group has members, or has committed lately
 * @param rebalances the most recent rebalances, newest first
 */
record GroupReport(String groupId, boolean active, List<TopicLag> lags, List<Epoch> rebalances) {
    /** Flink, and consumers that assign their own partitions, commit without being members. */
    private static final long ACTIVE_MS = Duration.ofMinutes(5).toMillis();

    private static final int MAX_INACTIVE_GROUPS = 1_000;

    /** The lag of a group in one topic. A value is -1 if it is unknown for one of the partitions. */
    record TopicLag(
            String groupId,
            String topic,
            long records,
            long behindMs,
            OptionalLong oldestOffset,
            Optional<QueueCounts> queue) {}

    /** A group epoch, with the cause and the time of the rebalance that began it. */
    record Epoch(int number, RebalanceCause cause, long atMs) {}

    /**
     * Returns reports for all active groups and for the others that were used last, the most recently used first. Skips
     * groups whose lag query fails. Fails unless this node is the coordinator.
     */
    static CompletableFuture<List<GroupReport>> all(GroupHandler groups) {
        return groups.list()
                .thenCompose(listed -> {
                    Set<String> active = listed.getGroupsList().stream()
                            .filter(group -> group.getIdleMs() < ACTIVE_MS)
                            .map(ListedGroup::getGroupId)
                            .collect(Collectors.toSet());
                    var request = GetGroupLagRequest.newBuilder().setByTopic(true);
                    listed.getGroupsList().stream()
                            .sorted(Comparator.comparingLong(ListedGroup::getIdleMs))
                            .limit((long) active.size() + MAX_INACTIVE_GROUPS)
                            .forEach(group -> request.addGroupIds(group.getGroupId()));
                    return groups.mapLags(
                            request.build(), lag -> query(groups, lag, active.contains(lag.getGroupId())));
                })
                .thenApply(reports -> reports.stream().flatMap(Optional::stream).toList());
    }

    private static CompletableFuture<Optional<GroupReport>> query(GroupHandler groups, GroupLag lag, boolean active) {
        if (lag.hasError()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return groups.history(GetGroupHistoryRequest.newBuilder()
                        .setGroupId(lag.getGroupId())
                        .build())
                .exceptionally(failure -> GetGroupHistoryResponse.getDefaultInstance())
                .thenApply(history -> Optional.of(of(lag, active, history.getRebalancesList())));
    }

    static GroupReport of(GroupLag lag, boolean active, List<Rebalance> rebalances) {
        return new GroupReport(
                lag.getGroupId(),
                active,
                lag.getTopicsList().stream()
                        .map(topic -> new TopicLag(
                                lag.getGroupId(),
                                topic.getTopic(),
                                topic.getRecords(),
                                topic.getBehindMs(),
                                topic.hasOldestOffset()
                                        ? OptionalLong.of(topic.getOldestOffset())
                                        : OptionalLong.empty(),
                                Optional.of(topic.getQueue()).filter(counts -> topic.hasQueue())))
                        .toList(),
                rebalances.stream()
                        .map(rebalance ->
                                new Epoch(rebalance.getGroupEpoch(), rebalance.getCause(), rebalance.getAtMs()))
                        .toList());
    }
}
