package io.raftlog.fuzz;

import io.raftlog.fault.hostile.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Generates a request for every version of every API from Kafka's schemas. Each array has one element, and each field
 * has a plausible value for its name.
 */
record KafkaSeeds(ApiKeys api, short version) {
    /** Stands for the producer id and epoch from the last InitProducerId response. The two fields are always adjacent. */
    static final String PRODUCER = "PRODUCERep";

    private static final long PRODUCER_ID =
            ByteBuffer.wrap(Inputs.bytes(PRODUCER)).getLong();
    private static final short PRODUCER_EPOCH =
            ByteBuffer.wrap(Inputs.bytes(PRODUCER)).getShort(Long.BYTES);

    static List<byte[]> all() {
        List<byte[]> seeds = new ArrayList<>();
        for (ApiKeys api : ApiKeys.brokerApis()) {
            for (short version : api.allVersions()) {
                seeds.add(new KafkaSeeds(api, version).conversation());
            }
        }
        return seeds;
    }

    /** Returns the request, after those that open a transaction if it belongs to one. */
    byte[] conversation() {
        List<byte[]> requests = new ArrayList<>();
        if (schema().get("transactional_id") != null) {
            for (ApiKeys opening :
                    List.of(ApiKeys.INIT_PRODUCER_ID, ApiKeys.ADD_PARTITIONS_TO_TXN, ApiKeys.ADD_OFFSETS_TO_TXN)) {
                requests.add(new KafkaSeeds(opening, (short) 0).request());
            }
        }
        requests.add(request());
        return Inputs.of(requests);
    }

    byte[] request() {
        var header = new RequestHeader(api, version, "c", 1);
        Struct body = struct(schema(), "");
        ByteBuffer bytes = ByteBuffer.allocate(body.sizeOf());
        body.writeTo(bytes);
        return Bytes.concat(
                Utils.toArray(MessageUtil.toByteBufferAccessor(header.data(), header.headerVersion())
                        .buffer()),
                bytes.array());
    }

    private Schema schema() {
        return api.messageType.requestSchemas()[version];
    }

    private Struct struct(Schema schema, String parent) {
        var struct = new Struct(schema);
        for (BoundField field : schema.fields()) {
            struct.set(field, value(field.def.type, parent, field.def.name));
        }
        return struct;
    }

    private @Nullable Object value(Type type, String parent, String name) {
        if (type instanceof TaggedFields) {
            return new TreeMap<Integer, Object>();
        } else if (type instanceof Schema schema) {
            return struct(schema, name);
        } else if (type.isArray()) {
            return isEmptyAtFirst(name)
                    ? new Object[0]
                    : new Object[] {value(type.arrayElementType().orElseThrow(), parent, name)};
        }
        ByteBuffer topicId = ByteBuffer.wrap(Inputs.bytes(FuzzedNode.TOPIC_ID));
        return switch (type.toString().replace("COMPACT_", "").replace("NULLABLE_", "")) {
            case "BOOLEAN" -> false;
            case "INT8" -> (byte) number(name);
            case "INT16" -> (short) number(name);
            case "UINT16", "INT32" -> (int) number(name);
            case "INT64" -> number(name);
            case "FLOAT64" -> 1.0;
            case "UUID" -> new Uuid(topicId.getLong(), topicId.getLong());
            case "STRING" -> name.contains("instance_id") && type.isNullable() ? null : string(parent, name);
            case "BYTES" -> ByteBuffer.allocate(10);
            case "RECORDS" ->
                MemoryRecords.withTransactionalRecords(
                        Compression.NONE,
                        PRODUCER_ID,
                        PRODUCER_EPOCH,
                        0,
                        new SimpleRecord(1, Inputs.bytes("key"), Inputs.bytes("value")));
            default -> throw new AssertionError(type);
        };
    }

    /** Whether a list must be empty in a valid first request. The fuzzer finds the other case by itself. */
    private boolean isEmptyAtFirst(String name) {
        return name.matches(
                        "assignments|forgotten_topics_data|\\w+_tasks|(repartition|copartition|state_changelog)_\\w+|source_topic_regex")
                || (api == ApiKeys.CONSUMER_GROUP_HEARTBEAT && name.equals("topic_partitions"));
    }

    private long number(String name) {
        return switch (name) {
            case "producer_id" -> PRODUCER_ID;
            case "producer_epoch" -> PRODUCER_EPOCH;
            case "num_partitions", "replication_factor", "broker_id", "broker_ids", "replicas", "endpoint_type" -> 1;
            case "resource_type", "count" -> 2;
            case "acks",
                    "replica_id",
                    "current_leader_epoch",
                    "last_fetched_epoch",
                    "generation_id",
                    "generation_id_or_member_epoch" -> -1;
            default -> name.matches(".*(timeout_ms|max_bytes|limit)") ? 10_000 : 0;
        };
    }

    private String string(String parent, String name) {
        if (parent.endsWith("configs") || name.equals("configuration_keys")) {
            return name.equals("value") ? "86400000" : "retention.ms";
        } else if (name.matches(".*(regex|pattern)")) {
            return "ord.*";
        } else if (name.startsWith("transactional_id")) {
            return "tx";
        } else if (name.matches("group_id|groups|group_ids|groups_names|key|coordinator_keys")) {
            // A group has one protocol, so each protocol needs a group of its own.
            return api.name.startsWith("ConsumerGroup")
                    ? "modern"
                    : api.name.startsWith("Streams") ? "streams" : "group";
        }
        return switch (name) {
            case "member_id" -> api.name.endsWith("GroupHeartbeat") ? "member" : "";
            case "protocol_type" -> "consumer";
            case "server_assignor" -> "uniform";
            case "name" -> api == ApiKeys.CREATE_TOPICS ? "new" : FuzzedNode.TOPIC;
            default -> FuzzedNode.TOPIC;
        };
    }
}
