package io.raftlog.broker.group.hosted;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.NoteKey;
import io.raftlog.protocol.ByteStrings;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the records of deleted topics and groups in the group log. It scans all records instead of reacting to events,
 * because a topic may be deleted while there is no coordinator, and a coordinator may fail before it has cleaned up.
 *
 * <p>An offset is deleted only if the metadata image lists its topic as deleted. An unknown topic is not enough,
 * because the image may be older than the commit. The list is bounded, but no deleted topic is missed: it stays listed
 * until thousands of other topics have been deleted, and each deletion starts a scan.
 *
 * <p>Confined to the coordinator's thread.
 */
record OrphanedGroupRecords(GroupIndex index, Supplier<MetadataImage> image) {
    private static final Logger LOG = LoggerFactory.getLogger(OrphanedGroupRecords.class);

    /**
     * Writes tombstones for all records of deleted topics and groups.
     *
     * @param pending the keys of offsets in open transactions. They are skipped, because a tombstone would also
     *     delete the pending offset, which may belong to a later topic of the same name
     */
    CoordinatorResult<Void, CoordinatorRecord> clear(Set<ApiMessage> pending) {
        Set<UUID> deleted = image.get().deletedTopics();
        List<CoordinatorRecord> records = new ArrayList<>();
        index.offsetsOf(deleted).stream()
                .filter(offset -> !pending.contains(offset))
                .forEach(offset -> records.add(CoordinatorRecord.tombstone(offset)));
        for (String groupId : index.groupsWithNotes()) {
            boolean groupDeleted = !index.exists(groupId);
            for (NoteKey note : index.notes(groupId).keySet()) {
                if ((groupDeleted && isKnown(note)) || isOf(note, deleted)) {
                    records.add(GroupNote.tombstone(note));
                }
            }
        }
        index.packedGroups(Long.MAX_VALUE)
                .forEach(group -> group.without(deleted).ifPresent(records::add));
        if (!records.isEmpty()) {
            LOG.info(
                    "deleting {} offsets and notes of deleted topics and groups from the log of consumer groups",
                    records.size());
        }
        // The write is not atomic, because the tombstones may not fit into one Raft entry. The next run finds the
        // records that remain.
        return new CoordinatorResult<>(records, false);
    }

    /**
     * Whether this version of raftlog knows the note's kind. Notes of unknown kinds are kept, because they may not
     * belong to a group.
     */
    private static boolean isKnown(NoteKey note) {
        return note.getKindCase() != NoteKey.KindCase.KIND_NOT_SET;
    }

    static boolean isOf(NoteKey note, Set<UUID> topics) {
        return note.getKindCase() == NoteKey.KindCase.TOPIC_ID && topics.contains(ByteStrings.uuid(note.getTopicId()));
    }
}
