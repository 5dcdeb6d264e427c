package io.raftlog.broker.metrics;

import io.raftlog.broker.api.GroupHandler;
import io.raftlog.common.Futures;
import io.raftlog.protocol.v1.GetGroupHistoryRequest;
import io.raftlog.protocol.v1.GetGroupHistoryResponse;
import io.raftlog.protocol.v1.GetGroupLagRequest;
import io.raftlog.protocol.v1.GroupLag;
import io.raftlog.protocol.v1.Rebalance;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The lag and rebalance history of a consumer group, as reported by its coordinator.
 *
 * <p>Immutable.
 *
 * @param rebalances the most recent rebalances, newest first
 */
record GroupReport(GroupLag lag, List<Rebalance> rebalances) {
    /**
     * Returns reports for all groups, skipping those whose lag query fails. Fails unless this node is the coordinator.
     */
    static CompletableFuture<List<GroupReport>> all(GroupHandler groups) {
        return groups.lag(GetGroupLagRequest.getDefaultInstance())
                .thenCompose(response -> Futures.inBatches(
                        response.getGroupsList().stream()
                                .filter(lag -> !lag.hasError())
                                .toList(),
                        GroupHandler.MAX_GROUPS_IN_FLIGHT,
                        lag -> groups.history(GetGroupHistoryRequest.newBuilder()
                                        .setGroupId(lag.getGroupId())
                                        .build())
                                .exceptionally(failure -> GetGroupHistoryResponse.getDefaultInstance())
                                .thenApply(history -> new GroupReport(lag, history.getRebalancesList()))));
    }
}
