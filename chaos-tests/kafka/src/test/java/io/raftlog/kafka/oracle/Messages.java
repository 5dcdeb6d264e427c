package io.raftlog.kafka.oracle;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;

/** Traverses Kafka's generated message classes using their schemas, so that every field of every version is covered. */
final class Messages {
    private static final int MAX_PRINTED_BYTES = 64;

    private Messages() {}

    /**
     * Resets each field that does not exist in this version, or that is null although this version forbids null. This
     * lets a scenario build one request for all versions.
     */
    static void downgrade(Message message, short version) {
        try {
            Map<String, Type> types = types(message, version);
            Object defaults = message.getClass().getConstructor().newInstance();
            for (Field field : fields(message)) {
                Type type = types.get(field.getName().toLowerCase(Locale.ROOT));
                Object value = field.get(message);
                if (type == null || (value == null && !type.isNullable())) {
                    field.set(message, field.get(defaults));
                } else {
                    for (Object element : value instanceof Collection<?> all ? all : Arrays.asList(value)) {
                        if (element instanceof Message nested) {
                            downgrade(nested, version);
                        }
                    }
                }
            }
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Kafka's generated classes have changed", e);
        }
    }

    /**
     * Converts a message to a tree of maps, lists and scalars with the fields of this version. Record batches are
     * decoded.
     */
    static Map<String, Object> tree(Message original, short version) {
        Message message = original instanceof FetchResponseData fetched ? byTopic(fetched) : original;
        try {
            Map<String, Type> types = types(message, version);
            Map<String, Object> tree = new LinkedHashMap<>();
            for (Field field : fields(message)) {
                if (types.containsKey(field.getName().toLowerCase(Locale.ROOT))) {
                    tree.put(field.getName(), node(field.get(message), version));
                }
            }
            return tree;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Kafka's generated classes have changed", e);
        }
    }

    /**
     * Merges the entries of each topic. A fetch response starts a new topic entry whenever the topic changes from one
     * partition to the next, so unmerged entries would depend on the order of the partitions.
     */
    private static FetchResponseData byTopic(FetchResponseData response) {
        Map<List<Object>, FetchableTopicResponse> topics = new LinkedHashMap<>();
        FetchResponseData merged = response.duplicate();
        for (FetchableTopicResponse topic : merged.responses()) {
            topics.merge(List.of(topic.topic(), topic.topicId()), topic, (first, next) -> {
                first.partitions().addAll(next.partitions());
                return first;
            });
        }
        return merged.setResponses(List.copyOf(topics.values()));
    }

    private static Object node(Object value, short version) {
        return switch (value) {
            case Message message -> tree(message, version);
            case Collection<?> elements ->
                elements.stream().map(element -> node(element, version)).toList();
            case MemoryRecords records -> batches(records);
            case ByteBuffer bytes -> print(bytes);
            case byte[] bytes -> print(ByteBuffer.wrap(bytes));
            case null, default -> value;
        };
    }

    private static List<Object> batches(MemoryRecords records) {
        List<Object> batches = new ArrayList<>();
        try {
            for (RecordBatch batch : records.batches()) {
                Map<String, Object> fields = new LinkedHashMap<>();
                batches.add(fields);
                fields.put("baseOffset", batch.baseOffset());
                fields.put("lastOffset", batch.lastOffset());
                fields.put("magic", batch.magic());
                fields.put("crcValid", batch.isValid());
                fields.put("partitionLeaderEpoch", batch.partitionLeaderEpoch());
                fields.put("compression", batch.compressionType());
                fields.put("timestampType", batch.timestampType());
                fields.put("maxTimestamp", batch.maxTimestamp());
                fields.put("producerId", batch.producerId());
                fields.put("producerEpoch", batch.producerEpoch());
                fields.put("baseSequence", batch.baseSequence());
                fields.put("transactional", batch.isTransactional());
                fields.put("control", batch.isControlBatch());
                fields.put("count", batch.countOrNull());
                List<Object> decoded = new ArrayList<>();
                fields.put("records", decoded);
                batch.forEach(record -> decoded.add(record(record)));
            }
        } catch (RuntimeException e) {
            batches.add("unreadable: " + e);
        }
        return batches;
    }

    private static Map<String, Object> record(Record record) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("offset", record.offset());
        fields.put("timestamp", record.timestamp());
        fields.put("recordKey", print(record.key()));
        fields.put("value", print(record.value()));
        fields.put(
                "headers",
                Arrays.stream(record.headers())
                        .map(header -> header.key() + "=" + print(Utils.wrapNullable(header.value())))
                        .toList());
        return fields;
    }

    private static String print(ByteBuffer bytes) {
        if (bytes == null) {
            return null;
        } else if (bytes.remaining() > MAX_PRINTED_BYTES) {
            return bytes.remaining() + " bytes with hash " + bytes.hashCode();
        }
        byte[] array = Utils.toArray(bytes);
        String text = new String(array, StandardCharsets.ISO_8859_1);
        return text.matches("\\p{Print}*") ? text : "0x" + HexFormat.of().formatHex(array);
    }

    private static List<Field> fields(Message message) {
        List<Field> fields = Arrays.stream(message.getClass().getDeclaredFields())
                .filter(field -> !Modifier.isStatic(field.getModifiers()) && !Modifier.isPrivate(field.getModifiers()))
                .toList();
        fields.forEach(field -> field.setAccessible(true));
        return fields;
    }

    /** The types of the fields in this version, by field name in lower case without underscores. */
    private static Map<String, Type> types(Message message, short version) throws ReflectiveOperationException {
        Schema[] schemas = (Schema[]) message.getClass().getField("SCHEMAS").get(null);
        Map<String, Type> types = new HashMap<>();
        for (BoundField field : schemas[version].fields()) {
            var declared = field.def.type instanceof TaggedFields tagged
                    ? tagged.fields().values()
                    : List.of(field.def);
            declared.forEach(each -> types.put(each.name.replace("_", ""), each.type));
        }
        return types;
    }
}
