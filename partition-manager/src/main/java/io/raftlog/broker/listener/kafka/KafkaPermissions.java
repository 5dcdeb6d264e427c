package io.raftlog.broker.listener.kafka;

import static io.raftlog.broker.access.Permission.Operation.ALTER;
import static io.raftlog.broker.access.Permission.Operation.ALTER_CONFIGS;
import static io.raftlog.broker.access.Permission.Operation.DELETE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE;
import static io.raftlog.broker.access.Permission.Operation.DESCRIBE_CONFIGS;
import static io.raftlog.broker.access.Permission.Operation.READ;
import static io.raftlog.broker.access.Permission.Operation.WRITE;

import io.raftlog.broker.access.Permission;
import io.raftlog.broker.api.TransactionHandler;
import io.raftlog.broker.group.hosted.KafkaGroups;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The permissions without which a whole request of Kafka's protocol is refused, and whether it needs a ready node. What
 * Kafka decides entry by entry is checked by the request's handler, with {@link RequestAccess}.
 */
final class KafkaPermissions {
    /**
     * @param notReady the error to return while the node is starting or stopping; {@code NONE} if the request is always
     *     served
     */
    record Rule(Function<ApiMessage, List<Permission>> permissions, Errors notReady) {}

    private static final Map<ApiKeys, Rule> RULES = new EnumMap<>(ApiKeys.class);

    static {
        // Records and topics
        add(
                ApiKeys.PRODUCE,
                Errors.NOT_LEADER_OR_FOLLOWER,
                (ProduceRequestData request) ->
                        request.transactionalId() == null ? List.of() : writes(request.transactionalId()));
        byEntry(
                Errors.NOT_LEADER_OR_FOLLOWER,
                ApiKeys.FETCH,
                ApiKeys.LIST_OFFSETS,
                ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                ApiKeys.DELETE_RECORDS);
        byEntry(Errors.NOT_CONTROLLER, ApiKeys.CREATE_TOPICS, ApiKeys.CREATE_PARTITIONS, ApiKeys.DELETE_TOPICS);
        byEntry(
                Errors.NONE,
                ApiKeys.METADATA,
                ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
                ApiKeys.DESCRIBE_PRODUCERS,
                ApiKeys.DESCRIBE_CONFIGS,
                ApiKeys.ALTER_CONFIGS,
                ApiKeys.INCREMENTAL_ALTER_CONFIGS);

        // Groups
        add(ApiKeys.JOIN_GROUP, (JoinGroupRequestData request) -> List.of(READ.group(request.groupId())));
        add(ApiKeys.SYNC_GROUP, (SyncGroupRequestData request) -> List.of(READ.group(request.groupId())));
        add(ApiKeys.HEARTBEAT, (HeartbeatRequestData request) -> List.of(READ.group(request.groupId())));
        add(ApiKeys.LEAVE_GROUP, (LeaveGroupRequestData request) -> List.of(READ.group(request.groupId())));
        add(
                ApiKeys.CONSUMER_GROUP_HEARTBEAT,
                (ConsumerGroupHeartbeatRequestData request) -> subscribes(
                        request.groupId(),
                        Stream.ofNullable(request.subscribedTopicNames()).flatMap(List::stream)));
        add(
                ApiKeys.STREAMS_GROUP_HEARTBEAT,
                (StreamsGroupHeartbeatRequestData request) ->
                        subscribes(request.groupId(), KafkaGroups.topics(request)));
        add(
                ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE,
                (StreamsGroupTopologyDescriptionUpdateRequestData request) -> List.of(READ.group(request.groupId())));
        add(
                ApiKeys.OFFSET_COMMIT,
                (OffsetCommitRequestData request) -> List.of(
                        isReset(request) ? READ.offsetReset(request.groupId()) : READ.group(request.groupId())));
        add(ApiKeys.OFFSET_DELETE, (OffsetDeleteRequestData request) -> List.of(DELETE.group(request.groupId())));
        byEntry(
                Errors.NONE,
                ApiKeys.FIND_COORDINATOR,
                ApiKeys.OFFSET_FETCH,
                ApiKeys.LIST_GROUPS,
                ApiKeys.DESCRIBE_GROUPS,
                ApiKeys.CONSUMER_GROUP_DESCRIBE,
                ApiKeys.STREAMS_GROUP_DESCRIBE,
                ApiKeys.SHARE_GROUP_DESCRIBE,
                ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
                ApiKeys.DELETE_GROUPS);

        // Queues. A fetch names each partition of a node that is not ready, so that the client refreshes its metadata.
        add(
                ApiKeys.SHARE_GROUP_HEARTBEAT,
                (ShareGroupHeartbeatRequestData request) -> subscribes(
                        request.groupId(),
                        Stream.ofNullable(request.subscribedTopicNames()).flatMap(List::stream)));
        add(ApiKeys.SHARE_FETCH, (ShareFetchRequestData request) -> works(request.groupId()));
        add(ApiKeys.SHARE_ACKNOWLEDGE, (ShareAcknowledgeRequestData request) -> works(request.groupId()));
        add(
                ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
                (AlterShareGroupOffsetsRequestData request) -> List.of(READ.offsetReset(request.groupId())));
        add(
                ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
                (DeleteShareGroupOffsetsRequestData request) -> List.of(DELETE.group(request.groupId())));

        // Transactions. A node with old or no metadata would respond with errors that are fatal for a producer.
        add(
                ApiKeys.INIT_PRODUCER_ID,
                Errors.COORDINATOR_LOAD_IN_PROGRESS,
                (InitProducerIdRequestData request) -> request.transactionalId() == null
                        ? List.of(WRITE.anyTopic())
                        : writes(request.transactionalId()));
        // Only Kafka's brokers send a list of transactions, and the handler refuses it.
        add(
                ApiKeys.ADD_PARTITIONS_TO_TXN,
                Errors.COORDINATOR_NOT_AVAILABLE,
                (AddPartitionsToTxnRequestData request) ->
                        request.transactions().isEmpty() ? writes(request.v3AndBelowTransactionalId()) : List.of());
        add(
                ApiKeys.ADD_OFFSETS_TO_TXN,
                Errors.COORDINATOR_NOT_AVAILABLE,
                (AddOffsetsToTxnRequestData request) -> commits(request.transactionalId(), request.groupId()));
        add(
                ApiKeys.TXN_OFFSET_COMMIT,
                Errors.COORDINATOR_NOT_AVAILABLE,
                (TxnOffsetCommitRequestData request) -> commits(request.transactionalId(), request.groupId()));
        add(
                ApiKeys.END_TXN,
                Errors.COORDINATOR_NOT_AVAILABLE,
                (EndTxnRequestData request) -> writes(request.transactionalId()));
        byEntry(Errors.NONE, ApiKeys.DESCRIBE_TRANSACTIONS, ApiKeys.LIST_TRANSACTIONS);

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
                ApiKeys.UNREGISTER_CONTROLLER);
        fixed(
                List.of(ALTER.security()),
                Errors.NOT_CONTROLLER,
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
        fixed(List.of(ALTER_CONFIGS.security()), Errors.NOT_CONTROLLER, ApiKeys.ALTER_CLIENT_QUOTAS);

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

        fixed(List.of(), Errors.NONE, AbsentFeatures.SHARE_GROUP_STATE.toArray(ApiKeys[]::new));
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

    private static void byEntry(Errors notReady, ApiKeys... keys) {
        fixed(List.of(), notReady, keys);
    }

    /**
     * Kafka's admin client resets offsets with a commit that has no member. A consumer that assigns its own partitions
     * sends the same request, so its commits are audited too.
     */
    private static boolean isReset(OffsetCommitRequestData request) {
        return request.memberId().isEmpty();
    }

    /** The handler refuses a request without a group id. */
    private static List<Permission> works(@Nullable String groupId) {
        return groupId == null ? List.of() : List.of(READ.group(groupId));
    }

    private static List<Permission> subscribes(String groupId, Stream<String> topics) {
        return Stream.concat(Stream.of(READ.group(groupId)), topics.map(DESCRIBE::topic))
                .toList();
    }

    /** The transactions of the SDK's group members belong to their group, so their ids also need Read on it. */
    static List<Permission> writes(String transactionalId) {
        return Stream.of(WRITE.transactionalId(transactionalId), TransactionHandler.permission(transactionalId))
                .distinct()
                .toList();
    }

    private static List<Permission> commits(String transactionalId, String groupId) {
        return Stream.concat(writes(transactionalId).stream(), Stream.of(READ.group(groupId)))
                .toList();
    }
}
