package io.raftlog.broker.group.hosted;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.NoteKey;
import io.raftlog.metadata.v1.TopicNote;
import io.raftlog.protocol.ByteStrings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue;

/**
 * Records how many partitions a topic had when a group began to read it. If a partition is added later, the group reads
 * it from the beginning.
 *
 * <p>Confined to the coordinator's thread.
 */
record TopicNotes(GroupIndex index, Supplier<MetadataImage> image) {
    /**
     * Adds a note with a topic's partition count when the group first gets an assignment or commits an offset for that
     * topic.
     */
    <T> CoordinatorResult<T, CoordinatorRecord> note(String groupId, CoordinatorResult<T, CoordinatorRecord> result) {
        Set<Uuid> topics = new HashSet<>();
        for (CoordinatorRecord record : result.records()) {
            if (GroupNote.is(record) || record.value() == null) {
                continue;
            }
            if (record.value().message() instanceof ConsumerGroupTargetAssignmentMemberValue target) {
                target.topicPartitions().forEach(topic -> topics.add(topic.topicId()));
            } else if (record.value().message() instanceof ShareGroupStatePartitionMetadataValue queue) {
                queue.initializingTopics().forEach(topic -> topics.add(topic.topicId()));
            } else if (record.value().message() instanceof OffsetCommitValue offset) {
                topics.add(offset.topicId());
            }
        }
        List<CoordinatorRecord> notes = new ArrayList<>();
        for (Uuid topic : topics) {
            NoteKey key = key(groupId, TopicsImage.uuid(topic));
            if (index.note(key).isEmpty()) {
                image.get()
                        .topic(TopicsImage.uuid(topic))
                        .ifPresent(known -> notes.add(GroupNote.record(
                                key,
                                TopicNote.newBuilder()
                                        .setPartitions(known.partitions().size())
                                        .build())));
            }
        }
        if (notes.isEmpty()) {
            return result;
        }
        notes.addAll(0, result.records());
        return CoordinatorResults.withRecords(result, notes);
    }

    /** The partition count that each topic had when the group began to read it, by topic id. */
    Map<UUID, Integer> partitionCounts(String groupId) {
        Map<UUID, Integer> partitionCounts = new HashMap<>();
        index.notes(groupId).forEach((key, value) -> {
            if (key.getKindCase() == NoteKey.KindCase.TOPIC_ID) {
                partitionCounts.put(
                        ByteStrings.uuid(key.getTopicId()),
                        GroupNote.parse(TopicNote.parser(), value).getPartitions());
            }
        });
        return partitionCounts;
    }

    private static NoteKey key(String groupId, UUID topic) {
        return NoteKey.newBuilder()
                .setGroupId(groupId)
                .setTopicId(ByteStrings.of(topic))
                .build();
    }
}
