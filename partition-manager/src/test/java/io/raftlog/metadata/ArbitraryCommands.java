package io.raftlog.metadata;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.raftlog.metadata.v1.Command;
import io.raftlog.protocol.ByteStrings;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/** Generates well-formed commands whose fields are missing, plausible or absurd. The fields come from the schema. */
final class ArbitraryCommands {
    /** The commands are plausible in a cluster with this many nodes, and with {@link #TOPIC}. */
    static final int NODES = 4;

    static final UUID TOPIC = MetadataFixture.topicId(1);

    private static final List<Long> EXTREMES = List.of(
            -1L,
            -2L,
            32_767L,
            10_000L,
            65_536L,
            (long) Integer.MAX_VALUE,
            (long) Integer.MIN_VALUE,
            Long.MAX_VALUE,
            Long.MIN_VALUE);
    private static final List<String> TEXTS = List.of(
            "",
            "orders",
            "tx",
            "127.0.0.1",
            "../a\n",
            "x".repeat(300),
            "1",
            "-1",
            "NaN",
            "1e400",
            "99999999999999999999",
            "compact",
            ",",
            "retention.ms",
            "segment.bytes",
            "cleanup.policy",
            "max.message.bytes",
            "min.insync.replicas",
            "min.cleanable.dirty.ratio",
            "request_percentage",
            "compression.type");
    private static final List<ByteString> IDS = List.of(
            ByteStrings.of(TOPIC),
            ByteStrings.of(TOPIC),
            ByteStrings.of(MetadataFixture.topicId(2)),
            ByteStrings.of(new UUID(0, 0)),
            ByteStrings.of(new UUID(0, 2)),
            ByteString.copyFromUtf8("short"));

    private ArbitraryCommands() {}

    static Command next(Random random) {
        Command.Builder command = ((Command) fill(Command.newBuilder(), random)).toBuilder();
        if (command.hasChangeTransactions()) {
            // Use a new sender each time. Otherwise most of these commands would be dropped as duplicates.
            command.getChangeTransactionsBuilder()
                    .setSender(random.nextLong())
                    .setNumber(1)
                    .clearCoordinator();
        }
        return (random.nextInt(10) == 0 ? command : command.clearFormat()).build();
    }

    private static Message fill(Message.Builder message, Random random) {
        message.getDescriptorForType()
                .getRealOneofs()
                .forEach(oneof -> set(message, pick(oneof.getFields(), random), random));
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            if (field.getRealContainingOneof() == null && random.nextInt(10) > 0) {
                set(message, field, random);
            }
        }
        return message.build();
    }

    private static void set(Message.Builder message, FieldDescriptor field, Random random) {
        if (!field.isRepeated()) {
            message.setField(field, value(message, field, random));
            return;
        }
        for (int left = pick(List.of(0, 0, 1, 3), random); left > 0; left--) {
            message.addRepeatedField(field, value(message, field, random));
        }
    }

    private static Object value(Message.Builder message, FieldDescriptor field, Random random) {
        long number = random.nextInt(5) == 0 ? pick(EXTREMES, random) : random.nextInt(NODES + 2);
        return switch (field.getJavaType()) {
            case INT -> (int) number;
            case LONG -> number;
            case BOOLEAN -> random.nextBoolean();
            case STRING -> pick(random.nextBoolean() ? TEXTS : TEXTS.subList(1, 4), random);
            case BYTE_STRING -> pick(IDS, random);
            case ENUM -> field.getEnumType().findValueByNumberCreatingIfUnknown((int) number);
            case MESSAGE -> fill(message.newBuilderForField(field), random);
            case DOUBLE -> random.nextInt(10) == 0 ? Double.NaN : (double) number;
            case FLOAT -> throw new AssertionError(field);
        };
    }

    private static <T> T pick(List<T> values, Random random) {
        return values.get(random.nextInt(values.size()));
    }
}
