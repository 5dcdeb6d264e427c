package io.raftlog.broker.group;

import io.raftlog.broker.transaction.TransactionRequestHandler;

/** The handlers of requests about consumer groups, for every protocol front. */
public record GroupHandlers(
        HeartbeatHandler heartbeat,
        CommitOffsetsHandler commit,
        FetchOffsetsHandler fetchOffsets,
        GroupQueryHandler query,
        GroupLagHandler lag,
        ResetOffsetsHandler reset,
        GroupConfigsHandler configs,
        TransactionRequestHandler transactions) {
    /** @param pace keeps samples of the groups' progress */
    public static GroupHandlers create(
            CoordinatorAccess access,
            GroupConfigsHandler.Rules configRules,
            LeaderQueries reads,
            GroupConsumptionRate pace,
            TransactionRequestHandler transactions) {
        return new GroupHandlers(
                new HeartbeatHandler(access),
                new CommitOffsetsHandler(access, new EndOffsets(reads), transactions),
                new FetchOffsetsHandler(access, transactions),
                new GroupQueryHandler(access),
                new GroupLagHandler(access, reads, pace),
                new ResetOffsetsHandler(access, reads),
                new GroupConfigsHandler(access, configRules),
                transactions);
    }
}
