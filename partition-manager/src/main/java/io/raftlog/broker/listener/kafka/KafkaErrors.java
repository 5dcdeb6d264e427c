package io.raftlog.broker.listener.kafka;

import io.raftlog.broker.access.Permission;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Names;
import io.raftlog.protocol.Refusal;
import org.apache.kafka.common.protocol.Errors;

/**
 * Maps raftlog's error codes to Kafka's. The choice depends on what the client should do next: retry, find another
 * leader or coordinator, or report the error.
 */
final class KafkaErrors {
    private static final int MAX_MESSAGE_CHARS = 4_000;

    private KafkaErrors() {}

    /**
     * Maps an error for a request that Kafka would send to its controller. Clients retry such requests after
     * NOT_CONTROLLER.
     */
    static Errors ofController(ErrorCode code) {
        return code == ErrorCode.NOT_READY ? Errors.NOT_CONTROLLER : of(code);
    }

    /** The error for a missing permission, which depends on the type of its resource. */
    static Errors ofDenied(Permission permission) {
        Permission.Resource resource = permission.resource();
        return switch (resource) {
            case Permission.Resource.Topic _, Permission.Resource.TopicId _, Permission.Resource.Records _ ->
                Errors.TOPIC_AUTHORIZATION_FAILED;
            case Permission.Resource.Group _, Permission.Resource.OffsetReset _ -> Errors.GROUP_AUTHORIZATION_FAILED;
            case Permission.Resource.TransactionalId _ -> Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
            default -> Errors.CLUSTER_AUTHORIZATION_FAILED;
        };
    }

    /** An error that clients retry where they would otherwise get the given result of {@link #ofDenied}. */
    static Errors retriableInPlaceOf(Errors denied) {
        return switch (denied) {
            case TOPIC_AUTHORIZATION_FAILED -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case CLUSTER_AUTHORIZATION_FAILED -> Errors.REQUEST_TIMED_OUT;
            default -> Errors.COORDINATOR_NOT_AVAILABLE;
        };
    }

    /** The error for a topic name that is not found. */
    static Errors ofMissingTopic(String name) {
        return Names.isName(name) ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.INVALID_TOPIC_EXCEPTION;
    }

    /** The message and hint in one string, which Kafka's tools print. */
    static String message(Refusal refusal) {
        return abbreviate(refusal.message() + (refusal.hint().isEmpty() ? "" : " (" + refusal.hint() + ")"));
    }

    /**
     * Shortens a long message by leaving out its middle. A message may quote a caller's value, and must still fit into
     * a protocol string. It rather ends before a command, because the halves of a quoted word may not be quoted alike.
     */
    static String abbreviate(String message) {
        int half = MAX_MESSAGE_CHARS / 2;
        if (message.length() <= MAX_MESSAGE_CHARS) {
            return message;
        }
        int command = message.substring(0, half).indexOf("raftlog ");
        return command >= 0
                ? message.substring(0, command) + "..."
                : message.substring(0, half) + "..." + message.substring(message.length() - half);
    }

    static Errors of(ErrorCode code) {
        return switch (code) {
            case INVALID_REQUEST -> Errors.INVALID_REQUEST;
            case INVALID_NAME -> Errors.INVALID_TOPIC_EXCEPTION;
            case TOPIC_EXISTS -> Errors.TOPIC_ALREADY_EXISTS;
            case UNKNOWN_TOPIC, UNKNOWN_PARTITION -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case INVALID_CONFIG -> Errors.INVALID_CONFIG;
            case INVALID_PARTITION_COUNT, KEY_ORDER_WOULD_BREAK -> Errors.INVALID_PARTITIONS;
            case INVALID_REPLICATION_FACTOR -> Errors.INVALID_REPLICATION_FACTOR;
            case INVALID_PLACEMENT, UNKNOWN_NODE -> Errors.INVALID_REPLICA_ASSIGNMENT;
            case CHANGE_IN_PROGRESS -> Errors.REASSIGNMENT_IN_PROGRESS;
            case OFFSET_OUT_OF_RANGE -> Errors.OFFSET_OUT_OF_RANGE;
            case LIMIT_EXCEEDED, NODE_IN_USE, TOPIC_MIRRORED -> Errors.POLICY_VIOLATION;
            case NOT_LEADER, REPLICA_NOT_HERE, NOT_READY, RECORDS_DAMAGED, BUCKET_UNAVAILABLE ->
                Errors.NOT_LEADER_OR_FOLLOWER;
            // The outcome is unknown, so use an error after which librdkafka reports the records as "possibly
            // persisted".
            case LEADERSHIP_LOST -> Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND;
            case FENCED_LEADER_EPOCH -> Errors.FENCED_LEADER_EPOCH;
            case UNKNOWN_LEADER_EPOCH -> Errors.UNKNOWN_LEADER_EPOCH;
            case BUSY -> Errors.NOT_ENOUGH_REPLICAS;
            case METADATA_UNAVAILABLE, TIMED_OUT, CONNECTION_LOST, CHANGE_UNCONFIRMED -> Errors.REQUEST_TIMED_OUT;
            case READ_UNAVAILABLE -> Errors.OFFSET_NOT_AVAILABLE;
            case NOT_COORDINATOR -> Errors.NOT_COORDINATOR;
            case COORDINATOR_LOADING -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
            case CORRUPT_BATCH -> Errors.CORRUPT_MESSAGE;
            case INVALID_TIMESTAMP -> Errors.INVALID_TIMESTAMP;
            case UNSUPPORTED_BATCH, INVALID_RECORD -> Errors.INVALID_RECORD;
            case RECORD_TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
            // DUPLICATE_SEQUENCE_NUMBER is not used: clients treat it as success, and Kafka never sends it.
            case OUT_OF_ORDER_SEQUENCE, DUPLICATE_TOO_OLD -> Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
            case UNKNOWN_PRODUCER -> Errors.UNKNOWN_PRODUCER_ID;
            case STALE_PRODUCER_EPOCH -> Errors.INVALID_PRODUCER_EPOCH;

            case INVALID_TRANSACTION_STATE -> Errors.INVALID_TXN_STATE;
            case WRONG_TRANSACTIONAL_ID -> Errors.INVALID_PRODUCER_ID_MAPPING;
            case TRANSACTION_ENDING -> Errors.CONCURRENT_TRANSACTIONS;
            case STORAGE_FULL, STORAGE_FAILED -> Errors.KAFKA_STORAGE_ERROR;
            case UNKNOWN_GROUP -> Errors.GROUP_ID_NOT_FOUND;
            case UNKNOWN_MEMBER -> Errors.UNKNOWN_MEMBER_ID;
            case STALE_MEMBER_EPOCH -> Errors.STALE_MEMBER_EPOCH;
            case INSTANCE_ID_IN_USE -> Errors.UNRELEASED_INSTANCE_ID;
            case GROUP_NOT_EMPTY -> Errors.NON_EMPTY_GROUP;
            case RECORD_NOT_ACQUIRED -> Errors.INVALID_RECORD_STATE;
            case LEVEL_TOO_LOW -> Errors.UNSUPPORTED_VERSION;
            // A request that names a topic, a group or a transactional id replaces this with the resource's own error.
            case NOT_AUTHORIZED -> Errors.CLUSTER_AUTHORIZATION_FAILED;
            case UNAUTHENTICATED, AUTHENTICATION_FAILED, SESSION_ENDED, TLS_REQUIRED ->
                Errors.SASL_AUTHENTICATION_FAILED;
            case UNKNOWN_USER -> Errors.RESOURCE_NOT_FOUND;
            case USER_EXISTS -> Errors.DUPLICATE_RESOURCE;
            case INVALID_CREDENTIAL -> Errors.UNACCEPTABLE_CREDENTIAL;
            // Requests of Kafka clients never result in these errors.
            case PARTITION_NOT_OWNED,
                    OFFSET_BEYOND_END,
                    OFFSET_WOULD_GO_BACK,
                    NOTHING_TO_UNDO,
                    PLAN_OUTDATED,
                    COPY_REFUSED,
                    LOGIN_UNAVAILABLE,
                    TLS_HANDSHAKE_FAILED,
                    CERTIFICATE_UNUSABLE,
                    CERTIFICATE_EXPIRING,
                    KEYS_MISSING,
                    MODE_CHANGE_REFUSED,
                    SECURITY_NOT_ENFORCED,
                    INTERNAL,
                    CONFIG_BROKEN,
                    WRONG_DATA_DIRECTORY,
                    ADDRESS_IN_USE,
                    DATA_DIRECTORY_IN_USE,
                    REPLICA_QUARANTINED,
                    TOO_MANY_OPEN_FILES,
                    VERSION_TOO_OLD,
                    WRONG_CLUSTER,
                    STOPPED_REPEATEDLY,
                    ENTRY_INAPPLICABLE,
                    CLOCK_APART,
                    NO_MAJORITY,
                    LISTENER_MISSING,
                    METADATA_BEHIND,
                    METADATA_DIVERGED,
                    PORT_UNREACHABLE,
                    COORDINATOR_FAILED,
                    BUDGET_SCARCE,
                    NOT_SENT,
                    RECOVERY_REFUSED,
                    SEVERAL_HISTORIES,
                    OUTCOME_NEEDED,
                    MAJORITY_LOST,
                    NODE_FENCED,
                    NODE_REMOVED,
                    TRANSACTION_OUTCOME_LOST,
                    CATCHING_UP,
                    NODE_IMPAIRED,
                    REPLICA_DIVERGED,
                    RETIRED_COPY_KEPT,
                    OBJECTS_UNLISTED,
                    OTHER_FOUNDING,
                    NODE_DOWN,
                    REPAIR_BLOCKED,
                    MOVES_PAUSED,
                    UNREACHABLE,
                    CLOSED,
                    BUFFER_FULL,
                    DECODING_FAILED,
                    NOT_FOUND,
                    CHECK_FAILED -> Errors.UNKNOWN_SERVER_ERROR;
        };
    }
}
