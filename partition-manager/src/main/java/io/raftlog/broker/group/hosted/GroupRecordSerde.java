package io.raftlog.broker.group.hosted;

import java.nio.ByteBuffer;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the Kafka library's records and raftlog's notes. An encoded key starts with two bytes for the record type.
 *
 * <p>Thread-safe.
 */
final class GroupRecordSerde extends GroupCoordinatorRecordSerde {
    @Override
    public byte[] serializeKey(CoordinatorRecord record) {
        if (!GroupNote.is(record)) {
            return super.serializeKey(record);
        }
        byte[] key = ((GroupNote) record.key()).bytes();
        return ByteBuffer.allocate(Short.BYTES + key.length)
                .putShort(GroupNote.TYPE)
                .put(key)
                .array();
    }

    @Override
    public byte @Nullable [] serializeValue(CoordinatorRecord record) {
        return GroupNote.is(record) ? GroupNote.valueOf(record).orElse(null) : super.serializeValue(record);
    }

    /**
     * Decodes a record of the group log. The group log contains no tombstones.
     *
     * @param offset the record's offset in the group log, for the error message
     * @throws CorruptGroupLogException if the bytes are not a valid record
     */
    CoordinatorRecord read(long offset, ByteBuffer key, ByteBuffer value) {
        try {
            return key.getShort(key.position()) == GroupNote.TYPE
                    ? GroupNote.read(
                            bytes(key.duplicate().position(key.position() + Short.BYTES)), bytes(value.duplicate()))
                    : deserialize(key.duplicate(), value.duplicate());
        } catch (RuntimeException e) {
            // For invalid bytes the Kafka library throws exceptions of many types.
            throw new CorruptGroupLogException(offset, "cannot be read", e);
        }
    }

    private static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }
}
