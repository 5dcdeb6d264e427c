package io.raftlog.broker.api;

/** The handlers of requests about groups and transactions, and the entry through which they are called. */
public record GroupHandlers(Api api, GroupHandler groups, TransactionHandler transactions) {}
