package io.raftlog.protocol;

import static io.raftlog.protocol.ErrorCode.Outcome.DID_NOT_HAPPEN;
import static io.raftlog.protocol.ErrorCode.Outcome.NO_REQUEST;
import static io.raftlog.protocol.ErrorCode.Outcome.UNKNOWN;

import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The errors with which raftlog refuses or fails a request. Each error has a stable number, which is sent on the wire
 * and printed as {@code RL-1004}. The first two digits give the category: 10 names and requests, 20 routing and
 * availability, 30 records and sequences, 40 node and disk, 50 the client, 60 consumer groups, 70 security.
 *
 * <p>Immutable.
 */
public enum ErrorCode {
    INVALID_REQUEST(1001, false, DID_NOT_HAPPEN, "The request breaks a rule of the protocol."),
    INVALID_NAME(
            1002,
            false,
            DID_NOT_HAPPEN,
            "The name of a topic must match " + Names.RULE + " and be neither . nor .. . An id has at most "
                    + Names.MAX_ID_BYTES + " bytes."),
    TOPIC_EXISTS(1003, false, DID_NOT_HAPPEN, "A topic of this name already exists."),
    UNKNOWN_TOPIC(1004, false, DID_NOT_HAPPEN, "There is no such topic."),
    UNKNOWN_PARTITION(1005, false, DID_NOT_HAPPEN, "The topic has no such partition."),
    INVALID_CONFIG(1006, false, DID_NOT_HAPPEN, "A configuration key is unknown or its value is out of range."),
    INVALID_PARTITION_COUNT(1007, false, DID_NOT_HAPPEN, "The partition count is out of range or would shrink."),
    INVALID_REPLICATION_FACTOR(1008, false, DID_NOT_HAPPEN, "The replication factor does not fit the cluster."),
    KEY_ORDER_WOULD_BREAK(
            1009, false, DID_NOT_HAPPEN, "With more partitions, keys map to other partitions and lose their order."),
    OFFSET_OUT_OF_RANGE(1010, false, DID_NOT_HAPPEN, "The offset lies before the log's start or beyond its end."),
    LIMIT_EXCEEDED(1011, false, DID_NOT_HAPPEN, "The request exceeds a limit of the cluster."),
    PLAN_OUTDATED(1012, false, DID_NOT_HAPPEN, "The state that a plan was made for has changed."),
    UNKNOWN_NODE(1020, false, DID_NOT_HAPPEN, "No such node is registered."),
    INVALID_PLACEMENT(1021, false, DID_NOT_HAPPEN, "The replicas cannot be placed on these nodes."),
    CHANGE_IN_PROGRESS(1022, true, DID_NOT_HAPPEN, "Another change of the same replicas is in progress."),
    NODE_IN_USE(1023, false, DID_NOT_HAPPEN, "The node still holds replicas."),
    RECOVERY_REFUSED(1030, false, DID_NOT_HAPPEN, "No majority is lost, or the plan is uncertain or has changed."),
    SEVERAL_HISTORIES(1031, false, DID_NOT_HAPPEN, "The bucket has several histories of a partition: choose one."),
    OUTCOME_NEEDED(
            1035, false, DID_NOT_HAPPEN, "The lost records may include the end of a transaction: choose its outcome."),

    NOT_LEADER(
            2001,
            true,
            DID_NOT_HAPPEN,
            "This node is not the leader of the partition; a leader may not be elected yet."),
    LEADERSHIP_LOST(2002, true, UNKNOWN, "The leader stepped down before the write was committed."),
    BUSY(2003, true, DID_NOT_HAPPEN, "Too many requests are in flight; retry shortly."),
    NOT_READY(2004, true, DID_NOT_HAPPEN, "The node is starting or stopping."),
    METADATA_UNAVAILABLE(2005, true, UNKNOWN, "The metadata group did not respond in time."),
    REPLICA_NOT_HERE(2006, true, DID_NOT_HAPPEN, "The node has no replica of the partition."),
    READ_UNAVAILABLE(2007, true, DID_NOT_HAPPEN, "The leader could not confirm in time that it still leads."),
    NOT_COORDINATOR(
            2008,
            true,
            DID_NOT_HAPPEN,
            "This node is not the group coordinator; a coordinator may not be elected yet."),
    COORDINATOR_LOADING(2009, true, DID_NOT_HAPPEN, "The group coordinator is loading its state."),
    WRONG_CLUSTER(2010, true, DID_NOT_HAPPEN, "The node belongs to another cluster."),
    FENCED_LEADER_EPOCH(2011, true, DID_NOT_HAPPEN, "A Kafka client has an older leader epoch than the leader."),
    UNKNOWN_LEADER_EPOCH(2012, true, DID_NOT_HAPPEN, "A Kafka client has a newer leader epoch than this node."),

    CORRUPT_BATCH(3001, false, DID_NOT_HAPPEN, "The batch is damaged: its CRC, length or magic is wrong."),
    UNSUPPORTED_BATCH(3002, false, DID_NOT_HAPPEN, "The batch has a magic, codec or attribute that is not accepted."),
    RECORD_TOO_LARGE(3003, false, DID_NOT_HAPPEN, "A batch is larger than the topic's max.message.bytes."),
    OUT_OF_ORDER_SEQUENCE(3004, true, DID_NOT_HAPPEN, "The producer's batch does not follow its last one."),
    UNKNOWN_PRODUCER(3005, false, DID_NOT_HAPPEN, "The producer's state in the partition has expired."),
    STALE_PRODUCER_EPOCH(3006, false, DID_NOT_HAPPEN, "The producer was fenced by a newer one with the same id."),
    DUPLICATE_TOO_OLD(
            3007,
            false,
            UNKNOWN,
            "The batch was appended before, but its offset is no longer known: do not send it again."),
    INVALID_RECORD(
            3008,
            false,
            DID_NOT_HAPPEN,
            "The batch or one of its records is malformed, or a record for a compacted topic has no key."),
    INVALID_TIMESTAMP(3009, false, DID_NOT_HAPPEN, "A record's timestamp is further from now than the topic allows."),
    INVALID_TRANSACTION_STATE(
            3010, false, DID_NOT_HAPPEN, "The producer's transaction has ended, or does not include the partition."),
    TRANSACTION_ENDING(
            3011, true, DID_NOT_HAPPEN, "The producer's last transaction has not ended in all its partitions."),
    WRONG_TRANSACTIONAL_ID(
            3012, false, DID_NOT_HAPPEN, "The transactional id of a write is unknown, or belongs to another producer."),
    TOPIC_MIRRORED(3013, false, DID_NOT_HAPPEN, "The topic is a mirror, and refuses producers until it is promoted."),
    COPY_REFUSED(
            3014,
            false,
            DID_NOT_HAPPEN,
            "A copied batch does not begin at the partition's end offset, or the topic is no mirror of its source."),

    INTERNAL(4001, false, UNKNOWN, "An unexpected error in the node, probably a defect of raftlog."),
    CONFIG_BROKEN(4002, false, DID_NOT_HAPPEN, "The node's configuration has an unknown key or a bad value."),
    WRONG_DATA_DIRECTORY(4003, false, DID_NOT_HAPPEN, "The data directory belongs to another cluster or node."),
    ADDRESS_IN_USE(4004, false, DID_NOT_HAPPEN, "Another process listens on the address."),
    DATA_DIRECTORY_IN_USE(4005, false, DID_NOT_HAPPEN, "Another process holds the data directory."),
    STORAGE_FAILED(4006, false, UNKNOWN, "The disk failed or returned corrupt data."),
    REPLICA_QUARANTINED(
            4007,
            false,
            DID_NOT_HAPPEN,
            "A replica's files have lost entries or are damaged: it is not opened, so that it cannot vote."),
    STORAGE_FULL(4010, true, DID_NOT_HAPPEN, "The node's disk has too little free space for new records."),
    STOPPED_REPEATEDLY(
            4011, false, DID_NOT_HAPPEN, "The node has stopped itself repeatedly for the same reason and stays down."),
    ENTRY_INAPPLICABLE(
            4012, false, UNKNOWN, "A committed entry cannot be applied: the node stays down instead of skipping it."),
    CLOCK_APART(4013, false, NO_REQUEST, "The node's clock is skewed against the majority of the nodes."),
    METADATA_BEHIND(4014, false, NO_REQUEST, "The node's copy of the metadata is behind that of another node."),
    TOO_MANY_OPEN_FILES(
            4015, false, DID_NOT_HAPPEN, "The node has reached the operating system's limit of open files."),
    VERSION_TOO_OLD(
            4016,
            false,
            DID_NOT_HAPPEN,
            "The node runs an older version than its data or its cluster needs. Nothing is lost: install the newer version."),
    LEVEL_TOO_LOW(
            4017,
            false,
            DID_NOT_HAPPEN,
            "Some nodes of the cluster run a version that does not support this, or may be downgraded to one."),
    CATCHING_UP(
            4018, false, NO_REQUEST, "Replicas of the node are out of sync, so stopping another node may stop writes."),
    NODE_IMPAIRED(
            4019,
            false,
            NO_REQUEST,
            "The node has a slow disk or network, too little CPU time, a broken link or stale metadata, so other nodes lead in its place."),
    PORT_UNREACHABLE(4020, false, NO_REQUEST, "A node is unreachable at its advertised address."),
    COORDINATOR_FAILED(4021, false, NO_REQUEST, "The group coordinator failed to start."),
    METADATA_DIVERGED(
            4022,
            false,
            NO_REQUEST,
            "The node's metadata differs from that of other nodes at the same index. The node deletes nothing meanwhile."),
    RECORDS_DAMAGED(
            4024,
            true,
            DID_NOT_HAPPEN,
            "Batches of a replica are damaged. They are repaired if any node has an intact copy."),
    BUDGET_SCARCE(
            4025,
            false,
            NO_REQUEST,
            "A budget of the node is nearly used up. Clients are slowed or refused when it is."),
    BUCKET_UNAVAILABLE(
            4026,
            true,
            DID_NOT_HAPPEN,
            "The bucket of tiered topics is down or slow, or an object in it is missing or damaged."),
    OBJECTS_UNLISTED(
            4027,
            false,
            NO_REQUEST,
            "The bucket has another history, of a clone, a rollback or a recovery. It is never deleted automatically."),
    NO_MAJORITY(4030, false, NO_REQUEST, "The node has no contact with a majority of the nodes, so it is not ready."),
    LISTENER_MISSING(4031, false, NO_REQUEST, "The node lacks a listener that another node has."),
    MAJORITY_LOST(
            4040,
            false,
            NO_REQUEST,
            "A majority of the nodes has lost its metadata. Waiting does not help: see raftlog cluster recover."),
    NODE_FENCED(
            4041,
            false,
            DID_NOT_HAPPEN,
            "The cluster was recovered without this node, whose data belongs to an abandoned history."),
    TRANSACTION_OUTCOME_LOST(
            4042, false, NO_REQUEST, "A recovery has aborted a transaction that may have been committed."),
    REPLICA_DIVERGED(
            4043,
            false,
            NO_REQUEST,
            "A replica had committed entries that the others have lost. Its files are kept aside."),
    OTHER_FOUNDING(
            4044,
            false,
            NO_REQUEST,
            "Nodes of two clusters with the same name have met. They exchange nothing, and keep their data."),
    RETIRED_COPY_KEPT(
            4048,
            false,
            NO_REQUEST,
            "The files of a former replica take disk space, because the partition's leader is not verified yet."),
    NODE_DOWN(
            4050,
            false,
            NO_REQUEST,
            "A node has been silent for node.down.after.ms, so its replicas are created elsewhere."),
    REPAIR_BLOCKED(
            4051,
            false,
            NO_REQUEST,
            "Replicas that must leave their node, or are missing, cannot be created elsewhere."),
    MOVES_PAUSED(4052, false, NO_REQUEST, "An operator has paused the moves of replicas, repairs included."),
    NODE_REMOVED(4053, false, DID_NOT_HAPPEN, "The node was removed from the cluster, so its data is obsolete."),

    TIMED_OUT(5001, true, UNKNOWN, "The request timed out; it may have taken effect."),
    NOT_SENT(5002, true, DID_NOT_HAPPEN, "The deadline passed before anything was sent."),
    UNREACHABLE(5003, true, DID_NOT_HAPPEN, "No node of the cluster could be reached."),
    CLOSED(5004, false, DID_NOT_HAPPEN, "The client was closed."),
    BUFFER_FULL(5005, true, DID_NOT_HAPPEN, "The producer's buffer stayed full."),
    DECODING_FAILED(5006, false, DID_NOT_HAPPEN, "The serde could not decode a record."),
    NOT_FOUND(5007, false, DID_NOT_HAPPEN, "The requested resource does not exist."),
    CHECK_FAILED(5008, false, DID_NOT_HAPPEN, "A check failed."),
    CONNECTION_LOST(
            5009, true, UNKNOWN, "The connection broke before the response; the request may have taken effect."),

    UNKNOWN_GROUP(6001, false, DID_NOT_HAPPEN, "There is no such consumer group."),
    UNKNOWN_MEMBER(6002, false, DID_NOT_HAPPEN, "The group has no such member: it left, or its session expired."),
    STALE_MEMBER_EPOCH(6003, false, DID_NOT_HAPPEN, "The member was fenced: the group has continued without it."),
    PARTITION_NOT_OWNED(6004, false, DID_NOT_HAPPEN, "The partition is not assigned to this member."),
    OFFSET_BEYOND_END(6005, false, DID_NOT_HAPPEN, "The offset to commit lies beyond the end of the partition."),
    OFFSET_WOULD_GO_BACK(
            6006,
            false,
            DID_NOT_HAPPEN,
            "A higher offset is already committed, and the commit does not allow a rewind."),
    INSTANCE_ID_IN_USE(6007, false, DID_NOT_HAPPEN, "Another live member of the group has this instance id."),
    GROUP_NOT_EMPTY(6008, false, DID_NOT_HAPPEN, "The group has running members: stop them first."),
    NOTHING_TO_UNDO(6009, false, DID_NOT_HAPPEN, "No reset of the group's offsets can be undone."),
    RECORD_NOT_ACQUIRED(
            6010, false, DID_NOT_HAPPEN, "The worker does not hold this record of the queue, or no longer."),

    UNAUTHENTICATED(7001, false, DID_NOT_HAPPEN, "The cluster requires a login, and the caller has not logged in."),
    AUTHENTICATION_FAILED(7002, false, DID_NOT_HAPPEN, "The password, token or certificate was not accepted."),
    NOT_AUTHORIZED(7003, false, DID_NOT_HAPPEN, "The caller lacks a permission that the request needs."),
    SESSION_ENDED(
            7004, true, UNKNOWN, "The login has expired, or its user was deleted or disconnected, during the request."),
    LOGIN_UNAVAILABLE(7005, true, DID_NOT_HAPPEN, "The node cannot check a login at the moment."),
    TLS_REQUIRED(
            7010, false, DID_NOT_HAPPEN, "The connection is not encrypted, but the node or the login requires TLS."),
    TLS_HANDSHAKE_FAILED(
            7011,
            false,
            DID_NOT_HAPPEN,
            "The other end does not speak TLS, or a certificate is untrusted, expired or for another host."),
    CERTIFICATE_UNUSABLE(
            7012,
            false,
            DID_NOT_HAPPEN,
            "A certificate or key cannot be read, has expired, or does not fit the other."),
    CERTIFICATE_EXPIRING(7013, false, NO_REQUEST, "A certificate of the node, or of one of its clients, expires soon."),
    KEYS_MISSING(7014, false, DID_NOT_HAPPEN, "The node has no keys, but its addresses or its cluster require them."),
    UNKNOWN_USER(7020, false, DID_NOT_HAPPEN, "There is no such user, or it has no such credential."),
    USER_EXISTS(7021, false, DID_NOT_HAPPEN, "A user of this name already exists."),
    INVALID_CREDENTIAL(7022, false, DID_NOT_HAPPEN, "The name or the password of a user is not acceptable."),
    MODE_CHANGE_REFUSED(
            7030,
            false,
            DID_NOT_HAPPEN,
            "The cluster stays in the mode open: a node has no keys, or users and ACLs are not confirmed."),
    SECURITY_NOT_ENFORCED(7031, false, NO_REQUEST, "The node serves callers that have no login or no permission."),
    CHANGE_UNCONFIRMED(
            7032,
            false,
            UNKNOWN,
            "The change is stored, but a node has not confirmed it, and may still allow the access.");

    /** Whether the failed operation may have taken effect. */
    public enum Outcome {
        /** The operation was refused before it began, and will never take effect. */
        DID_NOT_HAPPEN,
        /** The operation may have taken effect, or may still do so. */
        UNKNOWN,
        /** The code is not the result of a request; a node uses it to report its own state. */
        NO_REQUEST
    }

    private static final Map<Integer, ErrorCode> BY_ID =
            Arrays.stream(values()).collect(Collectors.toUnmodifiableMap(ErrorCode::id, Function.identity()));

    private final int id;
    private final boolean retriable;
    private final Outcome outcome;
    private final String meaning;

    ErrorCode(int id, boolean retriable, Outcome outcome, String meaning) {
        this.id = id;
        this.retriable = retriable;
        this.outcome = outcome;
        this.meaning = meaning;
    }

    /** The number on the wire. */
    public int id() {
        return id;
    }

    /** Returns the code in its printed form, such as {@code RL-1004}. */
    public String label() {
        return "RL-" + id;
    }

    /** Whether the same request may succeed later without any other change. */
    public boolean retriable() {
        return retriable;
    }

    public Outcome outcome() {
        return outcome;
    }

    /** One sentence that explains the code. */
    public String meaning() {
        return meaning;
    }

    /** Returns the code with this number, or empty if this version does not know the number. */
    public static Optional<ErrorCode> ofId(int id) {
        return Optional.ofNullable(BY_ID.get(id));
    }
}
