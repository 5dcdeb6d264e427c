package io.raftlog.broker.group.hosted;

import com.google.protobuf.ByteString;
import io.raftlog.broker.config.GroupLimits;
import io.raftlog.budget.UserShare;
import io.raftlog.metadata.v1.NoteKey;
import io.raftlog.metadata.v1.PackedNote;
import io.raftlog.protocol.ByteStrings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMetadataValue;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.group.modern.consumer.ConsumerGroup;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * A group without members, stored as one {@link GroupNote} in place of all its records. An offset then takes about ten
 * bytes instead of hundreds. The Kafka library does not know a packed group, so it is unpacked before it changes.
 *
 * <p>Immutable.
 */
final class PackedGroup {
    /** The note is in the heap twice: in the group log, and here. */
    private static final int COPIES = 2;

    private final String groupId;
    private final byte[] encoded;
    private final long lastUsedMs;
    private final String owner;
    private final int offsetCount;

    /** Throws if the bytes are no {@link PackedNote}. */
    PackedGroup(String groupId, byte[] encoded) {
        this.groupId = groupId;
        this.encoded = encoded;
        PackedNote note = note();
        lastUsedMs = note.getLastUsedMs();
        owner = note.getOwner();
        offsetCount = note.getTopicsList().stream()
                .mapToInt(PackedNote.Topic::getPartitionsCount)
                .sum();
    }

    /** Packs an empty classic group or consumer group. */
    static PackedGroup of(Group group, String owner, GroupCoordinatorShard library, GroupIndex index) {
        String groupId = group.groupId();
        var note =
                PackedNote.newBuilder().setLastUsedMs(index.lastUsedMs(groupId)).setOwner(owner);
        if (group instanceof ClassicGroup classic) {
            note.setEpoch(classic.generationId())
                    .setProtocolType(classic.protocolType().orElse(""));
        } else {
            var consumers = (ConsumerGroup) group;
            note.setEpoch(consumers.groupEpoch()).setAssignmentEpoch(consumers.assignmentEpoch());
        }
        index.notes(groupId).forEach((key, value) -> {
            if (!key.hasOwner()) {
                note.addNotesBuilder().setKey(key.toBuilder().clearGroupId()).setValue(ByteString.copyFrom(value));
            }
        });
        Map<String, Integer> metadata = new LinkedHashMap<>();
        var all = new OffsetFetchRequestGroup().setGroupId(groupId).setTopics(null);
        for (OffsetFetchResponseTopics topic :
                library.fetchOffsets(all, Long.MAX_VALUE).topics()) {
            // The offsets under one name can belong to a deleted topic and to its successor.
            Map<UUID, PackedNote.Topic.Builder> byId = new HashMap<>();
            for (OffsetFetchResponsePartitions offset : topic.partitions()) {
                UUID topicId = index.topicIdOf(offsetKey(groupId, topic.name(), offset.partitionIndex()))
                        .orElseThrow();
                byId.computeIfAbsent(
                                topicId,
                                id -> note.addTopicsBuilder()
                                        .setId(ByteStrings.of(id))
                                        .setName(topic.name()))
                        .addPartitions(offset.partitionIndex())
                        .addOffsets(offset.committedOffset())
                        .addLeaderEpochs(offset.committedLeaderEpoch())
                        .addMetadataIndexes(metadata.computeIfAbsent(offset.metadata(), added -> metadata.size()));
            }
        }
        return new PackedGroup(
                groupId, note.addAllMetadata(metadata.keySet()).build().toByteArray());
    }

    String groupId() {
        return groupId;
    }

    long lastUsedMs() {
        return lastUsedMs;
    }

    String owner() {
        return owner;
    }

    int offsetCount() {
        return offsetCount;
    }

    /** What the group counts towards {@link GroupLimits#offsets}: the unpacked offsets that take as much heap. */
    int chargedOffsets() {
        return (int) Math.min(offsetCount, heapBytes() / GroupLimits.OFFSET_BYTES + 1);
    }

    /** The heap bytes that {@link #chargedOffsets} does not cover. */
    long chargedBytes() {
        return Math.max(0, heapBytes() - (long) GroupLimits.OFFSET_BYTES * offsetCount);
    }

    private long heapBytes() {
        // The key of the cost is a further copy of the id.
        return (long) COPIES * encoded.length + (COPIES + 1L) * groupId.length();
    }

    ListedGroup listing() {
        PackedNote note = note();
        return new ListedGroup()
                .setGroupId(groupId)
                .setGroupState("Empty")
                .setGroupType((note.hasProtocolType() ? Group.GroupType.CLASSIC : Group.GroupType.CONSUMER).toString())
                .setProtocolType(note.hasProtocolType() ? note.getProtocolType() : ConsumerProtocol.PROTOCOL_TYPE);
    }

    CoordinatorRecord record() {
        return GroupNote.record(key(), note());
    }

    CoordinatorRecord tombstone() {
        return GroupNote.tombstone(key());
    }

    /** Returns the record that removes these topics from the group; empty if it has no offset of them. */
    Optional<CoordinatorRecord> without(Set<UUID> topicIds) {
        PackedNote note = note();
        var topics = note.getTopicsList().stream()
                .filter(topic -> !topicIds.contains(ByteStrings.uuid(topic.getId())))
                .toList();
        if (topics.size() == note.getTopicsCount()) {
            return Optional.empty();
        }
        var notes = note.getNotesList().stream()
                .filter(other -> !OrphanedGroupRecords.isOf(other.getKey(), topicIds))
                .toList();
        var rest =
                note.toBuilder().clearTopics().addAllTopics(topics).clearNotes().addAllNotes(notes);
        return Optional.of(topics.isEmpty() ? tombstone() : GroupNote.record(key(), rest.build()));
    }

    /** The records that create the group, without offsets and notes. */
    List<CoordinatorRecord> groupRecords() {
        PackedNote note = note();
        if (note.hasProtocolType()) {
            var value = new GroupMetadataValue()
                    .setProtocolType(note.getProtocolType())
                    .setGeneration(note.getEpoch())
                    .setProtocol(null)
                    .setLeader(null)
                    .setCurrentStateTimestamp(lastUsedMs);
            return List.of(libraryRecord(new GroupMetadataKey().setGroup(groupId), value));
        }
        return List.of(
                libraryRecord(
                        new ConsumerGroupMetadataKey().setGroupId(groupId),
                        new ConsumerGroupMetadataValue().setEpoch(note.getEpoch())),
                libraryRecord(
                        new ConsumerGroupTargetAssignmentMetadataKey().setGroupId(groupId),
                        new ConsumerGroupTargetAssignmentMetadataValue()
                                .setAssignmentEpoch(note.getAssignmentEpoch())));
    }

    /** The records that restore the whole group. */
    List<CoordinatorRecord> allRecords() {
        PackedNote note = note();
        List<CoordinatorRecord> records = new ArrayList<>(groupRecords());
        for (PackedNote.Topic topic : note.getTopicsList()) {
            Uuid topicId = TopicsImage.uuid(ByteStrings.uuid(topic.getId()));
            for (int i = 0; i < topic.getPartitionsCount(); i++) {
                var value = new OffsetCommitValue()
                        .setTopicId(topicId)
                        .setOffset(topic.getOffsets(i))
                        .setLeaderEpoch(topic.getLeaderEpochs(i))
                        .setMetadata(note.getMetadata(topic.getMetadataIndexes(i)))
                        .setCommitTimestamp(lastUsedMs);
                records.add(libraryRecord(offsetKey(groupId, topic.getName(), topic.getPartitions(i)), value));
            }
        }
        for (PackedNote.Note other : note.getNotesList()) {
            NoteKey key = other.getKey().toBuilder().setGroupId(groupId).build();
            records.add(GroupNote.read(key.toByteArray(), other.getValue().toByteArray()));
        }
        if (!owner.equals(UserShare.NO_OWNER)) {
            records.add(GroupOwners.record(groupId, owner));
        }
        return records;
    }

    private PackedNote note() {
        return GroupNote.parse(PackedNote.parser(), encoded);
    }

    private NoteKey key() {
        return NoteKey.newBuilder().setGroupId(groupId).setPacked(true).build();
    }

    private static OffsetCommitKey offsetKey(String groupId, String topic, int partition) {
        return new OffsetCommitKey().setGroup(groupId).setTopic(topic).setPartition(partition);
    }

    private static CoordinatorRecord libraryRecord(ApiMessage key, ApiMessage value) {
        return CoordinatorRecord.record(key, new ApiMessageAndVersion(value, value.highestSupportedVersion()));
    }
}
