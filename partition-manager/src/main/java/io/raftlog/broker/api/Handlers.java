package io.raftlog.broker.api;

/** The handlers that all listeners share. A listener calls them only for requests that the {@link Api} admits. */
public record Handlers(
        ProduceHandler produce,
        FetchHandler fetch,
        ListOffsetsHandler listOffsets,
        ReplicaHandler replicas,
        MetadataHandler metadata,
        TopicHandler topics,
        ConfigHandler configs,
        CompactionHandler compaction,
        SkipHandler skip,
        MembershipHandler membership,
        RecoveryHandler recovery,
        NodeStatusHandler nodeStatus,
        QuorumHandler quorum,
        GroupHandler groups,
        QueueHandler queues,
        TransactionHandler transactions,
        MomentHandler moments,
        SecurityHandler security,
        SecurityStatusHandler securityStatus) {}
