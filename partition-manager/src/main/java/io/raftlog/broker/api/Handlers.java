package io.raftlog.broker.api;

import io.raftlog.broker.runtime.NodeMeter;

/**
 * The handlers of all requests except those about consumer groups, for every protocol front.
 *
 * @param meter told by the fronts how they answer
 */
public record Handlers(
        ProduceHandler produce,
        FetchHandler fetch,
        ListOffsetsHandler listOffsets,
        InitProducerHandler initProducer,
        MetadataHandler metadata,
        NodeStatusHandler nodeStatus,
        CreateTopicHandler createTopic,
        AlterTopicHandler alterTopic,
        DeleteTopicHandler deleteTopic,
        TrimHandler trim,
        CompactionHandler compaction,
        MembershipHandler membership,
        ClusterLevelHandler clusterLevel,
        QuorumHandler quorum,
        NodeMeter meter) {}
