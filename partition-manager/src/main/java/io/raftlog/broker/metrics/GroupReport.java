package io.raftlog.broker.metrics;

import io.raftlog.broker.group.ConsumerGroupInfo.Rebalance;
import io.raftlog.broker.group.GroupHandlers;
import io.raftlog.broker.group.GroupLagHandler;
import io.raftlog.broker.group.GroupLagHandler.Lag;
import io.raftlog.broker.group.GroupLagHandler.NamedLag;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.common.Futures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A consumer group as its coordinator sees it.
 *
 * <p>Immutable.
 *
 * @param rebalances the last ones, the newest first
 */
record GroupReport(Lag lag, List<Rebalance> rebalances) {
    /** All groups; one that cannot be described now is left out. Empty if this node does not coordinate them. */
    static CompletableFuture<List<GroupReport>> all(GroupHandlers groups) {
        return groups.lag().handle(List.of()).thenCompose(answer -> {
            List<Lag> lags = new ArrayList<>();
            if (answer instanceof Answer.Given<List<NamedLag>> named) {
                for (NamedLag group : named.value()) {
                    if (group.lag() instanceof Answer.Given<Lag> lag) {
                        lags.add(lag.value());
                    }
                }
            }
            return Futures.inBatches(
                    lags,
                    GroupLagHandler.MAX_GROUPS_IN_FLIGHT,
                    lag -> groups.query()
                            .history(lag.groupId(), 0)
                            .thenApply(history -> new GroupReport(lag, given(history))));
        });
    }

    private static List<Rebalance> given(Answer<List<Rebalance>> history) {
        return history instanceof Answer.Given<List<Rebalance>> given ? given.value() : List.of();
    }
}
