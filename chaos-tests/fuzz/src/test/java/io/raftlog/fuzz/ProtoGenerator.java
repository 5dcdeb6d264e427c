package io.raftlog.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Generates protobuf messages from their descriptors: it builds a plausible message, and then varies each field. */
record ProtoGenerator(Choices choices, Overrides overrides) {
    /** Marks a field that is left unset in the unmutated message. */
    static final Object ABSENT = new Object();

    /** Supplies the field values that a particular service needs in its unmutated messages. */
    @FunctionalInterface
    interface Overrides {
        /** Returns the field's unmutated value, or null to derive the value from the field's name and type. */
        @Nullable
        Object usual(FieldDescriptor field);
    }

    byte[] generate(Descriptor type) {
        return generate(usual(type, ""));
    }

    /** Returns the encoding of a variation of the message. */
    byte[] generate(Message usual) {
        return choices.maybeCorrupt(vary(usual, "").toByteArray());
    }

    private Message usual(Descriptor type, String parent) {
        List<FieldDescriptor> fields = new ArrayList<>(type.getFields());
        fields.removeIf(field -> field.getRealContainingOneof() != null);
        type.getRealOneofs().forEach(oneof -> fields.add(choices.variant(oneof.getFields())));
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : fields) {
            Object override = overrides.usual(field);
            if (override != ABSENT) {
                Object value = override == null ? usual(field, parent) : override;
                message.setField(field, field.isRepeated() ? List.of(value) : value);
            }
        }
        return message.build();
    }

    private Object usual(FieldDescriptor field, String parent) {
        String name = field.getName();
        return switch (field.getJavaType()) {
            case MESSAGE -> usual(field.getMessageType(), name);
            case ENUM -> field.getEnumType().getValues().get(1);
            case BOOLEAN -> field.getRealContainingOneof() != null;
            case INT -> number(name);
            case LONG -> (long) number(name);
            case FLOAT, DOUBLE -> field.getDefaultValue();
            case STRING -> string(parent, name);
            case BYTE_STRING -> bytes(name.equals("group_id") ? Variables.PARTITION_GROUP : Variables.TOPIC_ID);
        };
    }

    static ByteString bytes(String text) {
        return ByteString.copyFrom(Inputs.bytes(text));
    }

    private static int number(String name) {
        return switch (name) {
            case "partition", "partitions", "offset", "max_wait_ms", "held_bytes", "held_crc", "coordinator", "epoch" ->
                0;
            default -> name.endsWith("timeout_ms") || name.startsWith("max_") ? 10_000 : 1;
        };
    }

    private static String string(String parent, String name) {
        if (Vocabulary.isConfig(parent, name)) {
            return name.equals("value") ? "50000" : "retention.ms";
        }
        return switch (name) {
            case "group_id", "group_ids" -> Vocabulary.GROUP;
            case "transactional_id", "id" -> Vocabulary.TRANSACTION;
            case "instance_id", "pattern" -> "";
            case "host" -> "127.0.0.1";
            case "address", "raft_address" -> "127.0.0.1:1";
            default -> parent.equals("read") ? "checkpoint" : FuzzedNode.TOPIC;
        };
    }

    private Message vary(Message usual, String parent) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(usual.getDescriptorForType());
        for (FieldDescriptor field : usual.getDescriptorForType().getFields()) {
            if (field.isRepeated()) {
                message.setField(field, varyList(field, (List<?>) usual.getField(field), parent));
            } else if (!field.hasPresence()) {
                message.setField(field, vary(field, usual.getField(field), parent));
            } else if (usual.hasField(field)
                    ? choices.flag(true)
                    : field.getRealContainingOneof() == null && choices.flag(false)) {
                message.setField(
                        field,
                        vary(field, usual.hasField(field) ? usual.getField(field) : usual(field, parent), parent));
            }
        }
        return message.build();
    }

    private List<Object> varyList(FieldDescriptor field, List<?> usual, String parent) {
        int count = choices.count(usual.size());
        List<Object> elements = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            elements.add(
                    count == Choices.LONG_LIST && i > 0
                            ? elements.get(0)
                            : vary(
                                    field,
                                    usual.isEmpty() ? usual(field, parent) : usual.get(i % usual.size()),
                                    parent));
        }
        return elements;
    }

    private Object vary(FieldDescriptor field, Object usual, String parent) {
        return switch (field.getJavaType()) {
            case MESSAGE -> vary((Message) usual, field.getName());
            case ENUM -> vary(field.getEnumType(), (EnumValueDescriptor) usual);
            case BOOLEAN -> choices.flag((Boolean) usual);
            case INT -> (int) choices.number((Integer) usual, Integer.SIZE);
            case LONG -> choices.number((Long) usual, Long.SIZE);
            case FLOAT, DOUBLE -> usual;
            case STRING -> Vocabulary.text(choices, parent, field.getName(), (String) usual);
            case BYTE_STRING -> ByteString.copyFrom(choices.bytes(((ByteString) usual).toByteArray()));
        };
    }

    /** Picks a value for an enum field. The value may be a number that the enum does not define. */
    private EnumValueDescriptor vary(EnumDescriptor type, EnumValueDescriptor usual) {
        return type.findValueByNumberCreatingIfUnknown(
                (usual.getNumber() + choices.next()) % (type.getValues().size() + 1));
    }
}
