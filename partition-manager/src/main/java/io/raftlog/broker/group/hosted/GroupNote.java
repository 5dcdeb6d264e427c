package io.raftlog.broker.group.hosted;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.raftlog.metadata.v1.NoteKey;
import io.raftlog.metadata.v1.OwnerNote;
import io.raftlog.metadata.v1.RebalanceNote;
import io.raftlog.metadata.v1.TopicNote;
import io.raftlog.protocol.ByteStrings;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * A record of raftlog's own in the group log. It describes a rebalance, an offset reset, the partition count of a
 * topic, the group's owner, or a {@link PackedGroup}.
 * A note about a change is written together with the records of Kafka's coordinator library.
 * {@link GroupRecordSerde} encodes notes, because the library's serializer accepts only its own messages.
 *
 * <p>Immutable.
 */
final class GroupNote implements ApiMessage {
    /**
     * The record type, which is stored in the first two bytes of the key. The value is far outside the range that
     * Kafka's own record types use.
     */
    static final short TYPE = 0x7201;

    private final byte[] bytes;

    private GroupNote(byte[] bytes) {
        this.bytes = bytes;
    }

    static CoordinatorRecord record(NoteKey key, MessageLite value) {
        return CoordinatorRecord.record(
                new GroupNote(key.toByteArray()),
                new ApiMessageAndVersion(new GroupNote(value.toByteArray()), (short) 0));
    }

    static CoordinatorRecord tombstone(NoteKey key) {
        return CoordinatorRecord.tombstone(new GroupNote(key.toByteArray()));
    }

    static boolean is(CoordinatorRecord record) {
        return record.key() instanceof GroupNote;
    }

    /** Decodes a note from the group log. Throws if the bytes are not a valid note. */
    static CoordinatorRecord read(byte[] key, byte[] value) {
        CoordinatorRecord record =
                CoordinatorRecord.record(new GroupNote(key), new ApiMessageAndVersion(new GroupNote(value), (short) 0));
        NoteKey noteKey = keyOf(record);
        switch (noteKey.getKindCase()) {
            case REBALANCE_SLOT -> parse(RebalanceNote.parser(), value);
            case RESET -> ResetNotes.read(value);
            case TOPIC_ID -> {
                ByteStrings.uuid(noteKey.getTopicId());
                parse(TopicNote.parser(), value);
            }
            case OWNER -> parse(OwnerNote.parser(), value);
            case PACKED -> new PackedGroup(noteKey.getGroupId(), value).allRecords();
            // The kind is unknown, so a later version of raftlog wrote this note. Keep it unchanged.
            case KIND_NOT_SET -> {}
        }
        return record;
    }

    static NoteKey keyOf(CoordinatorRecord record) {
        return parse(NoteKey.parser(), ((GroupNote) record.key()).bytes);
    }

    /** The encoded value of a note; empty for a tombstone. */
    static Optional<byte[]> valueOf(CoordinatorRecord record) {
        return Optional.ofNullable(record.value()).map(value -> ((GroupNote) value.message()).bytes);
    }

    static <T> T parse(Parser<T> parser, byte[] bytes) {
        try {
            return parser.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("a note of a consumer group cannot be read", e);
        }
    }

    byte[] bytes() {
        return bytes.clone();
    }

    @Override
    public short apiKey() {
        return TYPE;
    }

    @Override
    public short lowestSupportedVersion() {
        return 0;
    }

    @Override
    public short highestSupportedVersion() {
        return 0;
    }

    @Override
    public void addSize(MessageSizeAccumulator size, ObjectSerializationCache cache, short version) {
        size.addBytes(bytes.length);
    }

    @Override
    public void write(Writable writable, ObjectSerializationCache cache, short version) {
        writable.writeByteArray(bytes);
    }

    @Override
    public void read(Readable readable, short version) {
        throw new UnsupportedOperationException("a note is read as bytes");
    }

    @Override
    public List<RawTaggedField> unknownTaggedFields() {
        return List.of();
    }

    @Override
    public Message duplicate() {
        return this;
    }
}
