package io.raftlog.fuzz;

import io.raftlog.fault.hostile.Bytes;
import io.raftlog.fuzz.Grammar.Template;
import io.raftlog.fuzz.Variables.Symbol;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;

/**
 * Generates requests of every version of every API from Kafka's schemas. In the usual request each array has one
 * element, and each field has a plausible value for its name.
 *
 * @param followUp whether the request uses the producer, member or fetch session of the earlier responses
 */
record KafkaGrammar(ApiKeys api, boolean followUp, Choices choices) {
    /** Marks the name of a template whose request uses values from earlier responses. */
    private static final String NEXT = "+";

    private static final List<String> TRANSACTION =
            List.of("InitProducerId", "AddPartitionsToTxn+", "AddOffsetsToTxn+", "Produce+");

    static final Grammar GRAMMAR = new Grammar(templates());

    private static List<Template> templates() {
        List<Template> templates = new ArrayList<>();
        // A saved recipe selects a template by its index, so new templates come last.
        List<Template> later = new ArrayList<>();
        for (ApiKeys api : ApiKeys.brokerApis()) {
            (api.id > ApiKeys.DELETE_SHARE_GROUP_OFFSETS.id ? later : templates)
                    .add(new Template(api.name, List.of(), choices -> new KafkaGrammar(api, false, choices).request()));
            if (!predecessors(api).isEmpty()) {
                (api.name.contains("Share") ? later : templates)
                        .add(new Template(
                                api.name + NEXT,
                                predecessors(api),
                                choices -> new KafkaGrammar(api, true, choices).request()));
            }
        }
        templates.addAll(later);
        return templates;
    }

    /** Returns the requests that create the state which the given API needs. */
    private static List<String> predecessors(ApiKeys api) {
        return switch (api) {
            case ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN -> TRANSACTION.subList(0, 1);
            case PRODUCE -> TRANSACTION.subList(0, 2);
            case INIT_PRODUCER_ID,
                    TXN_OFFSET_COMMIT,
                    WRITE_TXN_MARKERS,
                    DESCRIBE_TRANSACTIONS,
                    LIST_TRANSACTIONS,
                    DESCRIBE_PRODUCERS -> TRANSACTION;
            case END_TXN -> List.of("InitProducerId", "AddOffsetsToTxn+", "TxnOffsetCommit+", "Produce+");
            case FETCH -> List.of("Produce", "Fetch");
            case LIST_OFFSETS, DELETE_RECORDS -> List.of("Produce");
            case JOIN_GROUP, SYNC_GROUP -> List.of("JoinGroup");
            case HEARTBEAT, LEAVE_GROUP, OFFSET_COMMIT, DESCRIBE_GROUPS, LIST_GROUPS ->
                List.of("JoinGroup", "SyncGroup+");
            case OFFSET_FETCH, OFFSET_DELETE, DELETE_GROUPS -> List.of("OffsetCommit");
            case CONSUMER_GROUP_HEARTBEAT, CONSUMER_GROUP_DESCRIBE -> List.of("ConsumerGroupHeartbeat");
            case SHARE_GROUP_HEARTBEAT, SHARE_GROUP_DESCRIBE -> List.of("ShareGroupHeartbeat");
            case DESCRIBE_SHARE_GROUP_OFFSETS, DELETE_SHARE_GROUP_OFFSETS -> List.of("AlterShareGroupOffsets");
            case SHARE_FETCH, SHARE_ACKNOWLEDGE -> List.of("Produce", "AlterShareGroupOffsets", "ShareFetch");
            case STREAMS_GROUP_HEARTBEAT, STREAMS_GROUP_DESCRIBE -> List.of("StreamsGroupHeartbeat");
            default -> List.of();
        };
    }

    private byte[] request() {
        // After version 3, JoinGroup needs a second round trip, and AddPartitionsToTxn is only for brokers.
        int usual = api == ApiKeys.JOIN_GROUP || api == ApiKeys.ADD_PARTITIONS_TO_TXN ? 3 : api.latestVersion(false);
        short version = choices.variant(api.allVersions().stream()
                .sorted(Comparator.comparing(other -> other != usual))
                .toList());
        var header = new RequestHeader(api, version, choices.text("c", List.of()), 1);
        return choices.maybeCorrupt(Bytes.concat(
                Utils.toArray(MessageUtil.toByteBufferAccessor(header.data(), header.headerVersion())
                        .buffer()),
                encode(api.messageType.requestSchemas()[version])));
    }

    private byte[] encode(Schema schema) {
        Struct struct = struct(schema, "");
        ByteBuffer bytes = ByteBuffer.allocate(struct.sizeOf());
        struct.writeTo(bytes);
        return bytes.array();
    }

    private Struct struct(Schema schema, String parent) {
        var struct = new Struct(schema);
        for (BoundField field : schema.fields()) {
            Type type = field.def.type;
            boolean isNull = type.isNullable() && choices.flag(isUsuallyNull(field.def.name));
            struct.set(field, isNull ? null : value(type, parent, field.def.name));
        }
        return struct;
    }

    private Object value(Type type, String parent, String name) {
        if (type instanceof TaggedFields tagged) {
            var present = new TreeMap<Integer, Object>();
            new TreeMap<>(tagged.fields()).forEach((tag, field) -> {
                if (choices.flag(false)) {
                    present.put(tag, value(field.type, parent, field.name));
                }
            });
            return present;
        } else if (type instanceof Schema schema) {
            return struct(schema, name);
        } else if (type.isArray()) {
            return array(type.arrayElementType().orElseThrow(), parent, name);
        }
        return switch (type.toString().replace("COMPACT_", "").replace("NULLABLE_", "")) {
            case "BOOLEAN" -> choices.flag(name.equals("committed"));
            case "INT8" -> (byte) choices.number(number(name), Byte.SIZE);
            case "INT16" -> (short) choices.number(number(name), Short.SIZE);
            case "UINT16" -> Short.toUnsignedInt((short) choices.number(number(name), Short.SIZE));
            case "INT32" -> (int) choices.number(number(name), Integer.SIZE);
            case "INT64" -> choices.number(number(name), Long.SIZE);
            case "FLOAT64" -> Double.longBitsToDouble(choices.number(0, Long.SIZE));
            case "UUID" -> uuid(choices.bytes(Inputs.bytes(Variables.TOPIC_ID)));
            case "STRING" -> Vocabulary.text(choices, parent, name, string(parent, name));
            case "BYTES" -> ByteBuffer.wrap(choices.bytes(embedded(name)));
            case "RECORDS" -> MemoryRecords.readableRecords(ByteBuffer.wrap(batches()));
            default -> throw new AssertionError(type);
        };
    }

    private Object[] array(Type element, String parent, String name) {
        Object[] elements = new Object[choices.count(isUsuallyEmpty(name) ? 0 : 1)];
        if (elements.length == Choices.LONG_LIST) {
            Arrays.fill(elements, value(element, parent, name));
        } else {
            Arrays.setAll(elements, i -> value(element, parent, name));
        }
        return elements;
    }

    private static Uuid uuid(byte[] bytes) {
        ByteBuffer id = ByteBuffer.wrap(Arrays.copyOf(bytes, 2 * Long.BYTES));
        return new Uuid(id.getLong(), id.getLong());
    }

    /** The coordinator reads a classic member's subscription and assignment, which are messages of their own. */
    private byte[] embedded(String name) {
        if (!name.equals("metadata") && !name.equals("assignment")) {
            return new byte[1];
        }
        Schema[] versions =
                name.equals("metadata") ? ConsumerProtocolSubscription.SCHEMAS : ConsumerProtocolAssignment.SCHEMAS;
        int version = choices.next() % versions.length;
        return Bytes.concat(new byte[] {0, (byte) version}, encode(versions[version]));
    }

    private byte[] batches() {
        int count = choices.count(1);
        byte[] batch = Batches.generate(choices, followUp ? Symbol.PRODUCER_ID.placeholder() : -1);
        return Bytes.concat(Collections.nCopies(count, batch).toArray(byte[][]::new));
    }

    private boolean isUsuallyNull(String name) {
        return switch (name) {
            case "instance_id", "group_instance_id", "rack_id", "cursor", "user_data", "subscribed_topic_regex" -> true;
            case "assignments", "replicas", "task_offsets", "task_end_offsets" -> true;
            case "transactional_id" -> api == ApiKeys.PRODUCE && !followUp;
            case "topology" -> followUp;
            case "member_id" -> api == ApiKeys.OFFSET_FETCH;
            case "name" -> api == ApiKeys.DELETE_TOPICS;
            default -> false;
        };
    }

    private boolean isUsuallyEmpty(String name) {
        return switch (name) {
            case "forgotten_topics_data", "copartition_groups", "state_changelog_topics", "source_topic_regex" -> true;
            case "warmup_tasks" -> true;
            case "acknowledgement_batches" -> !followUp;
            case "assignments" -> api != ApiKeys.SYNC_GROUP;
            // A joining member must not report any owned partitions.
            case "topic_partitions" -> api == ApiKeys.CONSUMER_GROUP_HEARTBEAT && !followUp;
            default ->
                name.startsWith("repartition_") || name.contains("filter") || (name.endsWith("_tasks") && !followUp);
        };
    }

    private long number(String name) {
        return switch (name) {
            case "producer_id", "v3_and_below_producer_id" -> known(Symbol.PRODUCER_ID, -1);
            case "producer_epoch", "v3_and_below_producer_epoch" -> followUp ? 0 : -1;
            case "generation_id", "generation_id_or_member_epoch" ->
                isMember() ? Symbol.MEMBER_EPOCH.placeholder() : -1;
            case "member_epoch" -> api == ApiKeys.OFFSET_FETCH ? -1 : known(Symbol.MEMBER_EPOCH, 0);
            case "session_id" -> known(Symbol.SESSION_ID, 0);
            case "session_epoch", "share_session_epoch" -> followUp ? 1 : 0;
            case "max_records", "acknowledge_types" -> 1;
            case "fetch_offset", "offset" -> known(Symbol.OFFSET, 0);
            case "num_partitions", "replication_factor", "broker_id", "broker_ids", "replicas", "endpoint_type" -> 1;
            case "resource_type", "resource_types", "count" -> 2;
            case "acks", "replica_id", "current_leader_epoch", "last_fetched_epoch", "duration_filter" -> -1;
            default -> name.endsWith("timeout_ms") || name.endsWith("max_bytes") || name.endsWith("limit") ? 10_000 : 0;
        };
    }

    private long known(Symbol symbol, long otherwise) {
        return followUp ? symbol.placeholder() : otherwise;
    }

    private boolean isMember() {
        return api.name.endsWith("GroupHeartbeat")
                || api == ApiKeys.SHARE_FETCH
                || (followUp && api != ApiKeys.TXN_OFFSET_COMMIT);
    }

    private String string(String parent, String name) {
        if (Vocabulary.isConfig(parent, name)) {
            return name.equals("value") ? "86400000" : "retention.ms";
        } else if (name.endsWith("regex") || name.endsWith("pattern")) {
            return ".*";
        } else if (name.contains("transactional_id")) {
            return Vocabulary.TRANSACTION;
        }
        return switch (name) {
            case "group_id", "groups", "group_ids", "groups_names", "key", "coordinator_keys" -> Vocabulary.GROUP;
            case "member_id" -> isMember() ? Variables.MEMBER : "";
            case "protocol_type" -> "consumer";
            case "server_assignor" -> "uniform";
            case "topic_name" -> api == ApiKeys.DESCRIBE_QUORUM ? "__cluster_metadata" : FuzzedNode.TOPIC;
            case "name" -> api == ApiKeys.CREATE_TOPICS ? Vocabulary.NEW_TOPIC : FuzzedNode.TOPIC;
            default -> FuzzedNode.TOPIC;
        };
    }
}
