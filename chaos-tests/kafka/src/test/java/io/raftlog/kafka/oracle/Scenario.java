package io.raftlog.kafka.oracle;

import java.util.function.Consumer;

/** The scenarios that {@link Oracle} runs. Each sends a short sequence of random requests through a {@link Session}. */
enum Scenario {
    // Scenarios for record batches
    BATCH_CONTENT(10, BatchScenarios::content),
    BATCH_FAULTS(15, BatchScenarios::faults),
    BATCH_SIZES(4, BatchScenarios::sizes),
    BATCH_LARGE(1, BatchScenarios::large),

    // Scenarios for fetches, offsets and the order of requests
    FETCH(10, LogScenarios::fetchRecords),
    FETCH_IN_SESSION(5, LogScenarios::fetchInSession),
    LIST_OFFSETS(10, LogScenarios::findOffsets),
    DELETE_RECORDS(5, LogScenarios::trim),
    ROUTE_BATCHES(5, LogScenarios::routeBatches),
    PIPELINE(10, LogScenarios::pipeline),
    LEADER_EPOCHS(1, LogScenarios::leaderEpochs),

    // Scenarios for topics, settings and the cluster
    CREATE_TOPICS(10, TopicScenarios::createTopics),
    CHANGE_TOPICS(10, TopicScenarios::changeTopics),
    DESCRIBE_TOPICS(10, TopicScenarios::describeTopics),
    TOPIC_SETTINGS(10, ConfigScenarios::topicSettings),
    OTHER_SETTINGS(5, ConfigScenarios::otherSettings),
    TOPIC_DEFAULTS(2, ConfigScenarios::topicDefaults),
    CLUSTER(5, ClusterScenarios::cluster),
    REPLICAS(5, ClusterScenarios::replicas),
    ABSENT_FEATURES(5, AbsentFeatureScenarios::all),

    // Groups
    FIND_COORDINATOR(3, GroupScenarios::findCoordinator),
    GROUP_OFFSETS(10, GroupScenarios::offsets),
    GROUP_OFFSETS_AFTER_RESTART(1, GroupScenarios::offsetsAfterRestart),
    GROUP_SETTINGS(6, GroupScenarios::settings),
    CONSUMER_GROUP_MEMBERS(12, ConsumerGroupScenarios::members),
    STREAMS_GROUP_MEMBERS(6, StreamsGroupScenarios::members),
    GROUP_WITH_EMPTY_ID(2, GroupScenarios::emptyGroupId),
    CLASSIC_GROUP_MEMBER(12, ClassicGroupScenarios::member),
    CLASSIC_GROUP_REBALANCE(4, ClassicGroupScenarios::rebalance),
    CLASSIC_GROUP_SESSION_TIMEOUTS(3, ClassicGroupScenarios::sessionTimeouts),
    CONSUMER_GROUP_INVALID_HEARTBEATS(5, ConsumerGroupScenarios::invalidHeartbeats),
    STREAMS_GROUP_INVALID_HEARTBEATS(5, StreamsGroupScenarios::invalidHeartbeats),

    // Queues
    SHARE_ACKNOWLEDGEMENTS(8, ShareGroupScenarios::acknowledgements),
    SHARE_OFFSETS(6, ShareGroupScenarios::offsets),
    SHARE_UNKNOWN_TOPICS(2, ShareGroupScenarios::unknownTopics),
    SHARE_HEARTBEATS(4, ShareGroupScenarios::heartbeats),

    // Scenarios for producers and transactions
    PRODUCER_IDS(5, ProducerScenarios::producerIds),
    IDEMPOTENCE(10, ProducerScenarios::idempotence),
    FIRST_TRANSACTION_PROTOCOL(10, ProducerScenarios::firstProtocol),
    SECOND_TRANSACTION_PROTOCOL(10, ProducerScenarios::secondProtocol),
    PRODUCER_AFTER_RESTART(1, ProducerScenarios::afterRestart),
    TRANSACTION_MARKERS(5, ProducerScenarios::markers),
    ;

    /** The scenario's relative frequency: 10 for a usual one, 1 for one that takes seconds. */
    final int weight;

    @SuppressWarnings("ImmutableEnumChecker") // The scripts are references to static methods.
    final Consumer<Session> script;

    Scenario(int weight, Consumer<Session> script) {
        this.weight = weight;
        this.script = script;
    }
}
