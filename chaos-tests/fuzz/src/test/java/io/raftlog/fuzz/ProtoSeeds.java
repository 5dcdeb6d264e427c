package io.raftlog.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.DynamicMessage;
import io.raftlog.record.CompressionCodec;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Generates protobuf messages from their descriptors. Each field has a plausible value for its name.
 *
 * @param variant selects the member of each {@code oneof}, the value of each enum, and whether flags are set
 */
record ProtoSeeds(int variant) {
    /** This exceeds the product of the sizes of two nested {@code oneof}s. */
    private static final int VARIANTS = 300;

    private static final int MAX_DEPTH = 6;

    /** Returns the distinct variants of a message, serialized. */
    static List<byte[]> of(Descriptor type) {
        return IntStream.range(0, VARIANTS)
                .mapToObj(variant -> new ProtoSeeds(variant).message(type, 0).toByteString())
                .distinct()
                .map(ByteString::toByteArray)
                .toList();
    }

    private DynamicMessage message(Descriptor type, int depth) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : depth < MAX_DEPTH ? type.getFields() : List.<FieldDescriptor>of()) {
            OneofDescriptor oneof = field.getRealContainingOneof();
            if (oneof != null) {
                if (oneof.getField(variant % oneof.getFieldCount()).equals(field)) {
                    message.setField(field, new ProtoSeeds(variant / oneof.getFieldCount()).value(field, depth));
                }
            } else if (field.isRepeated()) {
                message.addRepeatedField(field, value(field, depth));
            } else if (variant == 0 && field.getName().equals("owned")) {
                // A member that joins must own nothing.
                message.setField(field, DynamicMessage.getDefaultInstance(field.getMessageType()));
            } else if (variant > 0 || !field.getName().equals("transaction")) {
                message.setField(field, value(field, depth));
            }
        }
        return message.build();
    }

    private Object value(FieldDescriptor field, int depth) {
        String name = field.getName();
        return switch (field.getJavaType()) {
            case MESSAGE -> message(field.getMessageType(), depth + 1);
            case ENUM -> {
                var values = field.getEnumType().getValues();
                yield values.get((variant + 1) % values.size());
            }
            case BOOLEAN -> variant % 2 == 1 || field.getRealContainingOneof() != null;
            case INT -> number(name);
            case LONG -> (long) number(name);
            case FLOAT -> 1f;
            case DOUBLE -> 1d;
            case STRING ->
                switch (name) {
                    case "key", "unset_configs" -> "retention.ms";
                    case "value" -> "86400000";
                    case "pattern" -> "ord.*";
                    case "host" -> "127.0.0.1";
                    case "cluster_id" -> FuzzedNode.CLUSTER_ID;
                    default -> FuzzedNode.TOPIC;
                };
            case BYTE_STRING ->
                ByteString.copyFrom(
                        switch (name) {
                            case "batches" -> BatchTarget.batch(CompressionCodec.NONE);
                            case "group_id" -> Inputs.bytes(RaftSeeds.PARTITION_GROUP);
                            default -> Inputs.bytes(FuzzedNode.TOPIC_ID);
                        });
        };
    }

    private static int number(String name) {
        if (name.matches(".*(timeout_ms|max_bytes)")) {
            return 10_000;
        }
        return name.matches("partition|member_epoch|offset|max_wait_ms") ? 0 : 1;
    }
}
