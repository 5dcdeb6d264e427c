package io.raftlog.broker.group.hosted;

import io.raftlog.broker.config.GroupLimits;
import io.raftlog.metadata.v1.NoteKey;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.function.ObjLongConsumer;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupRegularExpressionValue;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMemberMetadataValue;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.apache.kafka.timeline.TimelineHashMap;
import org.apache.kafka.timeline.TimelineLong;

/**
 * Estimates the heap that the coordinator's records take, in the group log and as objects of the Kafka library. The
 * estimate counts list entries as well as bytes, because a topic name of three bytes takes hundreds of bytes of
 * objects. The estimate is rolled back together with the library's state.
 *
 * <p>Confined to the coordinator's thread.
 */
final class RecordCosts {
    /** The estimated heap bytes of a member's objects and timers, without its strings. */
    static final int MEMBER_BYTES = 1_024;

    /** The estimated heap bytes that one topic name adds to the sets and maps of a subscription. */
    static final int TOPIC_BYTES = 200;

    private static final int RECORD_BYTES = 200;

    /**
     * The number of copies of a record's bytes in memory: in the group log, in the Kafka library's state, and in
     * raftlog's index.
     */
    private static final int COPIES = 3;

    /**
     * The heap bytes per serialized byte of a record that consists of small numbers, such as partition indexes. The
     * factor is large because each number becomes an entry in several sets.
     */
    private static final int NUMBER_EXPANSION = 24;

    private record Pending(long producerId, ApiMessage key) {}

    /** The accessor of the group id. The keys of the Kafka library all have one, but no common interface. */
    private static final ClassValue<Method> GROUP_ID = new ClassValue<>() {
        @Override
        protected Method computeValue(Class<?> key) {
            return Arrays.stream(key.getMethods())
                    .filter(method -> method.getName().equals("groupId")
                            || method.getName().equals("group"))
                    .findAny()
                    .orElseThrow(() -> new IllegalStateException(key + " has no group id"));
        }
    };

    private final TimelineHashMap<Object, Long> costs;
    private final TimelineLong total;

    RecordCosts(SnapshotRegistry registry) {
        costs = new TimelineHashMap<>(registry, 0);
        total = new TimelineLong(registry);
    }

    long bytes() {
        return total.get();
    }

    /** Reports each record's group and part of {@link #bytes}. */
    void forEach(ObjLongConsumer<String> action) {
        costs.forEach((key, bytes) -> action.accept(groupOf(key), bytes));
    }

    /** The group id in the key of one of the Kafka library's records, or in a key of {@link #costs}. */
    static String groupOf(Object key) {
        if (key instanceof NoteKey note) {
            return note.getGroupId();
        } else if (key instanceof Pending pending) {
            return groupOf(pending.key());
        }
        try {
            return (String) GROUP_ID.get(key.getClass()).invoke(key);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Kafka's coordinator library is not supported", e);
        }
    }

    void replay(CoordinatorRecord record) {
        set(keyOf(record), storedCost(record));
    }

    /**
     * Adds the whole cost of an open transaction's offset to {@link #bytes}. Committed offsets are mostly exempt
     * because {@code group.max.offsets} limits them, but that limit does not cover pending offsets.
     */
    void addPending(long producerId, CoordinatorRecord offset) {
        set(new Pending(producerId, offset.key()), MEMBER_BYTES + cost(offset));
    }

    void removePending(long producerId, ApiMessage key) {
        set(new Pending(producerId, key), 0);
    }

    /** By how much these records would increase {@link #bytes}; negative if they free memory. */
    long growth(List<CoordinatorRecord> records) {
        return records.stream()
                .mapToLong(record -> storedCost(record) - costs.getOrDefault(keyOf(record), 0L))
                .sum();
    }

    private void set(Object key, long cost) {
        Long before = cost == 0 ? costs.remove(key) : costs.put(key, cost);
        long change = cost - (before == null ? 0 : before);
        if (change != 0) {
            total.set(total.get() + change);
        }
    }

    private static Object keyOf(CoordinatorRecord record) {
        return GroupNote.is(record) ? GroupNote.keyOf(record) : record.key();
    }

    /**
     * Estimates the heap bytes of a stored record. Most offsets count as 0, because {@code group.max.offsets} already
     * limits their number.
     */
    private static long storedCost(CoordinatorRecord record) {
        return record.key() instanceof OffsetCommitKey
                ? Math.max(0, cost(record) - GroupLimits.OFFSET_BYTES)
                : cost(record);
    }

    private static long cost(CoordinatorRecord record) {
        if (record.value() == null) {
            return 0;
        }
        ApiMessage value = record.value().message();
        if (record.key() instanceof OffsetCommitKey key && value instanceof OffsetCommitValue offset) {
            return RECORD_BYTES
                    + (long) COPIES
                            * (key.group().length()
                                    + key.topic().length()
                                    + offset.metadata().length());
        } else if (GroupNote.is(record)) {
            NoteKey key = GroupNote.keyOf(record);
            if (key.hasPacked()) {
                return new PackedGroup(key.getGroupId(), ((GroupNote) value).bytes()).chargedBytes();
            }
            return RECORD_BYTES
                    + (long) COPIES * (((GroupNote) record.key()).bytes().length + ((GroupNote) value).bytes().length);
        }
        long valueBytes = size(value, record.value().version());
        long bytes = RECORD_BYTES + COPIES * (keyBytes(record) + valueBytes);
        return switch (value) {
            case ConsumerGroupMemberMetadataValue member ->
                bytes
                        + MEMBER_BYTES
                        + (long) TOPIC_BYTES * member.subscribedTopicNames().size();
            case ShareGroupMemberMetadataValue member ->
                bytes
                        + MEMBER_BYTES
                        + (long) TOPIC_BYTES * member.subscribedTopicNames().size();
            case StreamsGroupMemberMetadataValue member ->
                bytes + MEMBER_BYTES + (long) TOPIC_BYTES * member.clientTags().size();
            case ConsumerGroupRegularExpressionValue pattern ->
                bytes + (long) TOPIC_BYTES * pattern.topics().size();
            // A classic group's record gets no surcharge here, because LibraryGroups counts the memory of its members.
            case GroupMetadataValue _ -> bytes;
            default -> bytes + NUMBER_EXPANSION * valueBytes;
        };
    }

    /** The size of a record's serialized key and value. */
    static long serializedBytes(CoordinatorRecord record) {
        return keyBytes(record)
                + (record.value() == null
                        ? 0
                        : size(record.value().message(), record.value().version()));
    }

    private static long keyBytes(CoordinatorRecord record) {
        return size(record.key(), record.key().highestSupportedVersion());
    }

    /** The size of a serialized message, or 0 if a string in it is too long. */
    static long size(Message message, short version) {
        try {
            return message.size(new ObjectSerializationCache(), version);
        } catch (RuntimeException tooLong) {
            // The record cannot be serialized, so its write fails and is rolled back.
            return 0;
        }
    }
}
