package io.raftlog.broker.group.hosted;

import java.util.ArrayList;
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
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataKey;

/**
 * Deletes raftlog's notes of a group together with the group, whether the library's timer, a user or the loss of its
 * last offset deletes it. Notes that remained would show a group that cannot be deleted, and would be taken for those
 * of a later group with the same name.
 *
 * <p>Confined to the coordinator's thread.
 */
record DeletedGroupNotes(GroupIndex index) {
    private record Place(String topic, int partition) {}

    /** The same result, with tombstones for the notes of groups that no longer exist after it. */
    <T> CoordinatorResult<T, CoordinatorRecord> clear(CoordinatorResult<T, CoordinatorRecord> result) {
        Set<String> gone = goneAfter(result.records());
        if (gone.isEmpty()) {
            return result;
        }
        List<CoordinatorRecord> records = new ArrayList<>();
        for (CoordinatorRecord record : result.records()) {
            if (!GroupNote.is(record) || !gone.contains(GroupNote.keyOf(record).getGroupId())) {
                records.add(record);
            }
        }
        gone.forEach(groupId -> index.notes(groupId).keySet().forEach(key -> records.add(GroupNote.tombstone(key))));
        return RebalanceHistory.with(result, records);
    }

    /** The groups that lose members or offsets by these records, and no longer exist after them. */
    private Set<String> goneAfter(List<CoordinatorRecord> records) {
        if (records.stream().allMatch(record -> record.value() != null)) {
            return Set.of(); // The usual case.
        }
        Set<String> gone = new HashSet<>();
        Map<String, Boolean> described = new HashMap<>();
        Map<String, Map<Place, Boolean>> kept = new HashMap<>();
        for (CoordinatorRecord record : records) {
            boolean stays = record.value() != null;
            if (record.key() instanceof ConsumerGroupMetadataKey group) {
                described.put(group.groupId(), stays);
                gone.add(group.groupId());
            } else if (record.key() instanceof StreamsGroupMetadataKey group) {
                described.put(group.groupId(), stays);
                gone.add(group.groupId());
            } else if (record.key() instanceof GroupMetadataKey group) {
                // Also written when a group that only had offsets gets its first member.
                gone.add(group.group());
            } else if (record.key() instanceof OffsetCommitKey offset) {
                kept.computeIfAbsent(offset.group(), group -> new HashMap<>())
                        .put(new Place(offset.topic(), offset.partition()), stays);
                gone.add(offset.group());
            }
        }
        gone.removeIf(group -> described.getOrDefault(group, index.hasEpoch(group))
                || keepsOffsets(group, kept.getOrDefault(group, Map.of())));
        return gone;
    }

    private boolean keepsOffsets(String groupId, Map<Place, Boolean> changed) {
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
