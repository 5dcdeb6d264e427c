package io.raftlog.broker.group.hosted;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataKey;

/**
 * Deletes a group's {@linkplain GroupNote notes} (raftlog's own records) together with the group. A group can be
 * deleted by a timer of the Kafka library, by a user, or by the removal of its last offset. Leftover notes would make
 * the group appear to still exist, and would be inherited by a later group with the same name.
 *
 * <p>Confined to the coordinator's thread.
 */
record DeletedGroupNotes(GroupIndex index) {
    private record OffsetKey(String topic, int partition) {}

    /** Returns the result, extended by a tombstone for each {@link GroupNote} of the groups that the result deletes. */
    <T> CoordinatorResult<T, CoordinatorRecord> clear(CoordinatorResult<T, CoordinatorRecord> result) {
        Set<String> deleted = deletedBy(result.records());
        if (deleted.isEmpty()) {
            return result;
        }
        List<CoordinatorRecord> records = new ArrayList<>();
        for (CoordinatorRecord record : result.records()) {
            if (!GroupNote.is(record)
                    || GroupNote.keyOf(record).hasPacked()
                    || !deleted.contains(GroupNote.keyOf(record).getGroupId())) {
                records.add(record);
            }
        }
        deleted.forEach(groupId -> index.notes(groupId).keySet().forEach(key -> records.add(GroupNote.tombstone(key))));
        return CoordinatorResults.withRecords(result, records);
    }

    /** Returns the ids of the groups that no longer exist once these records are applied. */
    private Set<String> deletedBy(List<CoordinatorRecord> records) {
        if (records.stream().allMatch(record -> record.value() != null)) {
            return Set.of(); // No tombstones, so no group is deleted.
        }
        Set<String> deleted = new HashSet<>();
        Map<String, Boolean> hasMetadata = new HashMap<>();
        Map<String, Map<OffsetKey, Boolean>> offsets = new HashMap<>();
        for (CoordinatorRecord record : records) {
            boolean exists = record.value() != null;
            if (record.key() instanceof ConsumerGroupMetadataKey group) {
                hasMetadata.put(group.groupId(), exists);
                deleted.add(group.groupId());
            } else if (record.key() instanceof StreamsGroupMetadataKey group) {
                hasMetadata.put(group.groupId(), exists);
                deleted.add(group.groupId());
            } else if (record.key() instanceof ShareGroupMetadataKey group) {
                hasMetadata.put(group.groupId(), exists);
                deleted.add(group.groupId());
            } else if (record.key() instanceof GroupMetadataKey group) {
                // This key does not prove a deletion: it is also written when a group that only had offsets gets its
                // first member. The removeIf below drops the groups that still exist.
                deleted.add(group.group());
            } else if (record.key() instanceof OffsetCommitKey offset) {
                offsets.computeIfAbsent(offset.group(), group -> new HashMap<>())
                        .put(new OffsetKey(offset.topic(), offset.partition()), exists);
                deleted.add(offset.group());
            }
        }
        deleted.removeIf(group -> hasMetadata.getOrDefault(group, index.hasEpoch(group))
                || keepsOffsets(group, offsets.getOrDefault(group, Map.of())));
        return Collections.unmodifiableSet(deleted);
    }

    private boolean keepsOffsets(String groupId, Map<OffsetKey, Boolean> changed) {
        long dropped = changed.entrySet().stream()
                .filter(offset -> !offset.getValue()
                        && index.hasOffset(
                                groupId,
                                offset.getKey().topic(),
                                offset.getKey().partition()))
                .count();
        return changed.containsValue(true) || index.offsetCount(groupId) > dropped;
    }
}
