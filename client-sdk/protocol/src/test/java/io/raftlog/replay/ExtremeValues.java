package io.raftlog.replay;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Varies the fields of a command, one at a time. A later build may clamp, round or normalize a value without adding a
 * branch, and only a log with unusual values notices that.
 */
public final class ExtremeValues {
    public static final List<Long> LONGS = List.of(-7L, 0L, 1_234_567L, Long.MAX_VALUE / 2 + 7);
    public static final List<Integer> INTS = List.of(-7, 0, 1_234_567, Integer.MAX_VALUE - 7);
    public static final List<String> TEXTS = List.of(" Mixed.Casé ", "Mixed.Case", "x".repeat(249), "x".repeat(30_000));

    private ExtremeValues() {}

    /** Returns the variants of a message by the path of the varied field. Of a repeated field, the first element varies. */
    public static Map<String, List<Message>> variants(Message message) {
        Map<String, List<Message>> variants = new LinkedHashMap<>();
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            boolean absent = field.isRepeated()
                    ? message.getRepeatedFieldCount(field) == 0
                    : field.hasPresence() && !message.hasField(field);
            if (absent) {
                continue;
            }
            Object current = field.isRepeated() ? message.getRepeatedField(field, 0) : message.getField(field);
            switch (field.getJavaType()) {
                case INT -> variants.put(field.getName(), with(message, field, INTS));
                case LONG -> variants.put(field.getName(), with(message, field, LONGS));
                case STRING -> variants.put(field.getName(), with(message, field, TEXTS));
                case DOUBLE -> variants.put(field.getName(), with(message, field, List.of(1e-9, 1e18)));
                case MESSAGE ->
                    variants((Message) current)
                            .forEach((path, inner) ->
                                    variants.put(field.getName() + "." + path, with(message, field, inner)));
                default -> {}
            }
        }
        return variants;
    }

    private static List<Message> with(Message message, FieldDescriptor field, List<?> values) {
        List<Message> changed = new ArrayList<>();
        for (Object value : values) {
            Message.Builder builder = message.toBuilder();
            changed.add(
                    (field.isRepeated() ? builder.setRepeatedField(field, 0, value) : builder.setField(field, value))
                            .build());
        }
        return changed;
    }
}
