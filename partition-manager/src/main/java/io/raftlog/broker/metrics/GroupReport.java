package io.raftlog.broker.metrics;

import io.raftlog.broker.api.GroupHandler;
import io.raftlog.protocol.v1.GetGroupHistoryRequest;
import io.raftlog.protocol.v1.GetGroupHistoryResponse;
import io.raftlog.protocol.v1.GetGroupLagRequest;
import io.raftlog.protocol.v1.GroupLag;
import io.raftlog.protocol.v1.Rebalance;
import io.raftlog.protocol.v1.RebalanceCause;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The data about one consumer group that the metrics need. A report has no per-partition data, because the reports of
 * all groups are kept until the next scrape.
 *
 * <p>Immutable.
 *
 * @param rebalances the most recent rebalances, newest first
 */
record GroupReport(String groupId, List<TopicLag> lags, List<Epoch> rebalances) {
    /** The lag of a group in one topic. A value is -1 if it is unknown for one of the partitions. */
    record TopicLag(String groupId, String topic, long records, long behindMs) {}

    /** A group epoch, with the cause and the time of the rebalance that began it. */
    record Epoch(int number, RebalanceCause cause, long atMs) {}

    /**
     * Returns reports for all groups, skipping those whose lag query fails. Fails unless this node is the coordinator.
     */
    static CompletableFuture<List<GroupReport>> all(GroupHandler groups) {
        return groups.mapLags(GetGroupLagRequest.newBuilder().setByTopic(true).build(), lag -> query(groups, lag))
                .thenApply(reports -> reports.stream().flatMap(Optional::stream).toList());
    }

    private static CompletableFuture<Optional<GroupReport>> query(GroupHandler groups, GroupLag lag) {
        if (lag.hasError()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return groups.history(GetGroupHistoryRequest.newBuilder()
                        .setGroupId(lag.getGroupId())
                        .build())
                .exceptionally(failure -> GetGroupHistoryResponse.getDefaultInstance())
                .thenApply(history -> Optional.of(of(lag, history.getRebalancesList())));
    }

    static GroupReport of(GroupLag lag, List<Rebalance> rebalances) {
        return new GroupReport(
                lag.getGroupId(),
                lag.getTopicsList().stream()
                        .map(topic -> new TopicLag(
                                lag.getGroupId(), topic.getTopic(), topic.getRecords(), topic.getBehindMs()))
                        .toList(),
                rebalances.stream()
                        .map(rebalance ->
                                new Epoch(rebalance.getGroupEpoch(), rebalance.getCause(), rebalance.getAtMs()))
                        .toList());
    }
}
