package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.ALTER;
import static io.raftlog.broker.access.Permission.Operation.ALTER_CONFIGS;
import static io.raftlog.broker.access.Permission.Operation.CREATE;
import static io.raftlog.broker.access.Permission.Operation.DELETE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE_CONFIGS;
import static io.raftlog.broker.access.Permission.Operation.IDEMPOTENT_WRITE;
import static io.raftlog.broker.access.Permission.Operation.READ;
import static io.raftlog.broker.access.Permission.Operation.WRITE;

import io.raftlog.broker.access.Permission;
import io.raftlog.broker.access.Permission.Operation;
import io.raftlog.broker.access.Permission.Resource;
import io.raftlog.broker.access.Permission.Resource.Topic;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.jspecify.annotations.Nullable;

/** The permissions that each request of Kafka's protocol needs, and whether it needs a ready node. */
final class KafkaPermissions {
    /**
     * @param notReady the error to return while the node is starting or stopping; {@code NONE} if the request is always
     *     served
     */
    record Rule(Function<ApiMessage, List<Permission>> permissions, Errors notReady) {}

    private static final Map<ApiKeys, Rule> RULES = new EnumMap<>(ApiKeys.class);

    static {
        // Records
        add(
                ApiKeys.PRODUCE,
                Errors.NOT_LEADER_OR_FOLLOWER,
                (ProduceRequestData request) -> concat(
                        WRITE.topics(request.topicData(), topic -> topic(topic.name(), topic.topicId())),
                        request.transactionalId() == null
                                ? List.of()
                                : List.of(WRITE.transactionalId(request.transactionalId()))));
        add(
                ApiKeys.FETCH,
                Errors.NOT_LEADER_OR_FOLLOWER,
                (FetchRequestData request) ->
                        READ.topics(request.topics(), topic -> topic(topic.topic(), topic.topicId())));
        add(
                ApiKeys.LIST_OFFSETS,
                Errors.NOT_LEADER_OR_FOLLOWER,
                (ListOffsetsRequestData request) ->
                        DESCRIBE.topics(request.topics(), topic -> new Topic(topic.name())));
        add(
                ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                Errors.NOT_LEADER_OR_FOLLOWER,
                (OffsetForLeaderEpochRequestData request) ->
                        DESCRIBE.topics(request.topics(), topic -> new Topic(topic.topic())));
        add(
                ApiKeys.DELETE_RECORDS,
                Errors.NOT_LEADER_OR_FOLLOWER,
                (DeleteRecordsRequestData request) ->
                        DELETE.topics(request.topics(), topic -> new Topic(topic.name())));
        add(
                ApiKeys.DESCRIBE_PRODUCERS,
                (DescribeProducersRequestData request) ->
                        READ.topics(request.topics(), topic -> new Topic(topic.name())));

        // Topics and configs
        add(
                ApiKeys.METADATA,
                (MetadataRequestData request) ->
                        DESCRIBE.topics(orEmpty(request.topics()), topic -> topic(topic.name(), topic.topicId())));
        add(
                ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
                (DescribeTopicPartitionsRequestData request) ->
                        DESCRIBE.topics(request.topics(), topic -> new Topic(topic.name())));
        add(
                ApiKeys.CREATE_TOPICS,
                Errors.NOT_CONTROLLER,
                (CreateTopicsRequestData request) -> CREATE.topics(request.topics(), topic -> new Topic(topic.name())));
        add(
                ApiKeys.CREATE_PARTITIONS,
                Errors.NOT_CONTROLLER,
                (CreatePartitionsRequestData request) ->
                        ALTER.topics(request.topics(), topic -> new Topic(topic.name())));
        add(
                ApiKeys.DELETE_TOPICS,
                Errors.NOT_CONTROLLER,
                (DeleteTopicsRequestData request) -> request.topics().isEmpty()
                        ? DELETE.topics(request.topicNames(), Topic::new)
                        : DELETE.topics(request.topics(), topic -> topic(topic.name(), topic.topicId())));
        add(
                ApiKeys.DESCRIBE_CONFIGS,
                (DescribeConfigsRequestData request) -> each(
                        request.resources(),
                        DESCRIBE_CONFIGS.cluster(),
                        entry -> config(DESCRIBE_CONFIGS, entry.resourceType(), entry.resourceName())));
        add(
                ApiKeys.ALTER_CONFIGS,
                (AlterConfigsRequestData request) -> each(
                        request.resources(),
                        ALTER_CONFIGS.cluster(),
                        entry -> config(ALTER_CONFIGS, entry.resourceType(), entry.resourceName())));
        add(
                ApiKeys.INCREMENTAL_ALTER_CONFIGS,
                (IncrementalAlterConfigsRequestData request) -> each(
                        request.resources(),
                        ALTER_CONFIGS.cluster(),
                        entry -> config(ALTER_CONFIGS, entry.resourceType(), entry.resourceName())));

        // Groups
        add(ApiKeys.FIND_COORDINATOR, (FindCoordinatorRequestData request) -> coordinators(request));
        add(ApiKeys.JOIN_GROUP, (JoinGroupRequestData request) -> List.of(READ.group(request.groupId())));
        add(ApiKeys.SYNC_GROUP, (SyncGroupRequestData request) -> List.of(READ.group(request.groupId())));
        add(ApiKeys.HEARTBEAT, (HeartbeatRequestData request) -> List.of(READ.group(request.groupId())));
        add(ApiKeys.LEAVE_GROUP, (LeaveGroupRequestData request) -> List.of(READ.group(request.groupId())));
        add(
                ApiKeys.STREAMS_GROUP_HEARTBEAT,
                (StreamsGroupHeartbeatRequestData request) -> List.of(READ.group(request.groupId())));
        add(
                ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                (ConsumerGroupHeartbeatRequestData request) -> concat(
                        List.of(READ.group(request.groupId())),
                        DESCRIBE.topics(orEmpty(request.subscribedTopicNames()), Topic::new)));
        add(
                ApiKeys.OFFSET_COMMIT,
                (OffsetCommitRequestData request) -> concat(
                        List.of(READ.group(request.groupId())),
                        READ.topics(request.topics(), topic -> topic(topic.name(), topic.topicId()))));
        add(
                ApiKeys.OFFSET_DELETE,
                (OffsetDeleteRequestData request) -> concat(
                        List.of(DELETE.group(request.groupId())),
                        READ.topics(request.topics(), topic -> new Topic(topic.name()))));
        add(
                ApiKeys.OFFSET_FETCH,
                (OffsetFetchRequestData request) -> each(
                        request.groups(), DESCRIBE.group(request.groupId()), group -> DESCRIBE.group(group.groupId())));
        add(
                ApiKeys.DESCRIBE_GROUPS,
                (DescribeGroupsRequestData request) ->
                        request.groups().stream().map(DESCRIBE::group).toList());
        add(
                ApiKeys.CONSUMER_GROUP_DESCRIBE,
                (ConsumerGroupDescribeRequestData request) ->
                        request.groupIds().stream().map(DESCRIBE::group).toList());
        add(
                ApiKeys.STREAMS_GROUP_DESCRIBE,
                (StreamsGroupDescribeRequestData request) ->
                        request.groupIds().stream().map(DESCRIBE::group).toList());
        add(
                ApiKeys.DELETE_GROUPS,
                (DeleteGroupsRequestData request) ->
                        request.groupsNames().stream().map(DELETE::group).toList());
        add(ApiKeys.LIST_GROUPS, (ListGroupsRequestData request) -> List.of());

        // Transactions
        add(
                ApiKeys.INIT_PRODUCER_ID,
                Errors.COORDINATOR_LOAD_IN_PROGRESS,
                (InitProducerIdRequestData request) -> List.of(
                        request.transactionalId() == null
                                ? IDEMPOTENT_WRITE.cluster()
                                : WRITE.transactionalId(request.transactionalId())));
        add(
                ApiKeys.ADD_PARTITIONS_TO_TXN,
                (AddPartitionsToTxnRequestData request) -> concat(
                        List.of(WRITE.transactionalId(request.v3AndBelowTransactionalId())),
                        WRITE.topics(request.v3AndBelowTopics(), topic -> new Topic(topic.name()))));
        add(
                ApiKeys.ADD_OFFSETS_TO_TXN,
                (AddOffsetsToTxnRequestData request) ->
                        List.of(WRITE.transactionalId(request.transactionalId()), READ.group(request.groupId())));
        add(
                ApiKeys.TXN_OFFSET_COMMIT,
                (TxnOffsetCommitRequestData request) -> concat(
                        List.of(WRITE.transactionalId(request.transactionalId()), READ.group(request.groupId())),
                        READ.topics(request.topics(), topic -> new Topic(topic.name()))));
        add(ApiKeys.END_TXN, (EndTxnRequestData request) -> List.of(WRITE.transactionalId(request.transactionalId())));
        add(
                ApiKeys.DESCRIBE_TRANSACTIONS,
                (DescribeTransactionsRequestData request) -> request.transactionalIds().stream()
                        .map(DESCRIBE::transactionalId)
                        .toList());
        add(ApiKeys.LIST_TRANSACTIONS, (ListTransactionsRequestData request) -> List.of());

        // Cluster administration
        fixed(
                List.of(ALTER.cluster()),
                Errors.NOT_CONTROLLER,
                ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
                ApiKeys.UNREGISTER_BROKER);
        fixed(
                List.of(ALTER.cluster()),
                Errors.NONE,
                ApiKeys.ALTER_REPLICA_LOG_DIRS,
                ApiKeys.ELECT_LEADERS,
                ApiKeys.UPDATE_FEATURES,
                ApiKeys.WRITE_TXN_MARKERS,
                ApiKeys.ADD_RAFT_VOTER,
                ApiKeys.REMOVE_RAFT_VOTER,
                ApiKeys.CREATE_ACLS,
                ApiKeys.DELETE_ACLS,
                ApiKeys.ALTER_USER_SCRAM_CREDENTIALS);
        fixed(
                List.of(DESCRIBE.cluster()),
                Errors.NONE,
                ApiKeys.DESCRIBE_LOG_DIRS,
                ApiKeys.LIST_PARTITION_REASSIGNMENTS,
                ApiKeys.DESCRIBE_QUORUM,
                ApiKeys.DESCRIBE_ACLS,
                ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS);
        fixed(
                List.of(DESCRIBE_CONFIGS.cluster()),
                Errors.NONE,
                ApiKeys.LIST_CONFIG_RESOURCES,
                ApiKeys.DESCRIBE_CLIENT_QUOTAS);
        fixed(List.of(ALTER_CONFIGS.cluster()), Errors.NONE, ApiKeys.ALTER_CLIENT_QUOTAS);

        // These requests need no permission, because every client needs them to connect.
        fixed(
                List.of(),
                Errors.NONE,
                ApiKeys.API_VERSIONS,
                ApiKeys.SASL_HANDSHAKE,
                ApiKeys.SASL_AUTHENTICATE,
                ApiKeys.DESCRIBE_CLUSTER);

        // These features are not supported. Their requests always fail, so they need no permission.
        fixed(
                List.of(),
                Errors.NONE,
                ApiKeys.CREATE_DELEGATION_TOKEN,
                ApiKeys.DESCRIBE_DELEGATION_TOKEN,
                ApiKeys.RENEW_DELEGATION_TOKEN,
                ApiKeys.EXPIRE_DELEGATION_TOKEN);
        fixed(List.of(), Errors.NONE, AbsentFeatures.SHARE_GROUPS.toArray(ApiKeys[]::new));
    }

    private KafkaPermissions() {}

    /** Returns the rule for an API key. Throws if there is none, so that no request is served without authorization. */
    static Rule of(ApiKeys key) {
        return Objects.requireNonNull(RULES.get(key), () -> key + " has no permissions");
    }

    private static <D extends ApiMessage> void add(ApiKeys key, Function<D, List<Permission>> permissions) {
        add(key, Errors.NONE, permissions);
    }

    @SuppressWarnings("unchecked") // Kafka's parser chooses the message's class by the same key.
    private static <D extends ApiMessage> void add(
            ApiKeys key, Errors notReady, Function<D, List<Permission>> permissions) {
        RULES.put(key, new Rule(message -> permissions.apply((D) message), notReady));
    }

    private static void fixed(List<Permission> permissions, Errors notReady, ApiKeys... keys) {
        for (ApiKeys key : keys) {
            add(key, notReady, message -> permissions);
        }
    }

    /** Returns the topic resource by name or, for newer request versions without names, by id. */
    private static Resource topic(@Nullable String name, Uuid id) {
        return name == null || name.isEmpty() ? new Resource.TopicId(KafkaBackend.uuid(id)) : new Topic(name);
    }

    private static Permission config(Operation operation, byte type, String name) {
        return switch (ConfigResource.Type.forId(type)) {
            case TOPIC -> operation.topic(name);
            case GROUP -> operation.group(name);
            default -> operation.cluster();
        };
    }

    private static List<Permission> coordinators(FindCoordinatorRequestData request) {
        Function<String, Permission> permission =
                request.keyType() == CoordinatorType.TRANSACTION.id() ? DESCRIBE::transactionalId : DESCRIBE::group;
        return each(request.coordinatorKeys(), permission.apply(request.key()), permission);
    }

    private static <T> List<Permission> each(
            Collection<T> entries, Permission ifEmpty, Function<T, Permission> permission) {
        return entries.isEmpty()
                ? List.of(ifEmpty)
                : entries.stream().map(permission).toList();
    }

    private static <T> List<T> orEmpty(@Nullable List<T> entries) {
        return entries == null ? List.of() : entries;
    }

    private static List<Permission> concat(List<Permission> first, List<Permission> second) {
        return second.isEmpty()
                ? first
                : Stream.concat(first.stream(), second.stream()).toList();
    }
}
