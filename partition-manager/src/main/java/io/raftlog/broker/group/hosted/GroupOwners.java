package io.raftlog.broker.group.hosted;

import io.raftlog.budget.UserShare;
import io.raftlog.metadata.v1.NoteKey;
import io.raftlog.metadata.v1.OwnerNote;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;

/**
 * Knows for whose {@link UserShare} each group counts: the first user with a share that joins it or sets its offsets.
 *
 * <p>The owner is stored in a {@link GroupNote}, by a separate write. The operation that creates a group cannot always
 * write one: it may be part of a transaction, or change a classic group only in memory. Until then the owner is a claim in
 * memory. After a failover, the group's next request makes the claim again.
 *
 * <p>Confined to the coordinator's thread.
 */
final class GroupOwners {
    private static final long WRITE_DELAY_MS = 1_000;

    private final GroupIndex index;
    private final LibraryGroups groups;
    private final GroupTimer timer;
    private final Map<String, String> claims = new HashMap<>();

    /** The group of the latest claim. Its operation may have been refused, and so may not have created the group. */
    private String lastClaimed = "";

    GroupOwners(GroupIndex index, LibraryGroups groups, GroupTimer timer) {
        this.index = index;
        this.groups = groups;
        this.timer = timer;
    }

    /** Makes {@code user} the owner of a group that has none. Must precede the operation that may create the group. */
    void claim(String groupId, String user) {
        // The claim of a group that was deleted, or never created, must neither use memory nor pass to a new group.
        forgetIfAbsent(lastClaimed);
        forgetIfAbsent(groupId);
        if (!user.equals(UserShare.NO_OWNER) && index.note(key(groupId)).isEmpty()) {
            claims.putIfAbsent(groupId, user);
            lastClaimed = groupId;
            scheduleWrite();
        }
    }

    /**
     * Must precede the replay of a note's tombstone. A group's notes are deleted with its last offset, but a classic group
     * then stays in memory, and must still count for its owner.
     */
    void beforeDeletionOf(NoteKey note) {
        if (note.hasOwner()
                && groups.exists(note.getGroupId())
                && index.note(note).isPresent()) {
            claims.put(note.getGroupId(), of(note.getGroupId()));
        }
    }

    private void forgetIfAbsent(String groupId) {
        if (claims.containsKey(groupId) && !groups.exists(groupId)) {
            claims.remove(groupId);
        }
    }

    /** Returns the principal that owns a group, or {@link UserShare#NO_OWNER}. */
    String of(String groupId) {
        return index.note(key(groupId))
                .map(note -> GroupNote.parse(OwnerNote.parser(), note).getPrincipal())
                .or(() -> index.packed(groupId).map(PackedGroup::owner))
                .orElseGet(() -> claims.getOrDefault(groupId, UserShare.NO_OWNER));
    }

    /** Schedules the writing of the claims whose groups have records by then. */
    void scheduleWrite() {
        if (!claims.isEmpty()) {
            timer.scheduleIfAbsent("write-owners", WRITE_DELAY_MS, TimeUnit.MILLISECONDS, false, this::write);
        }
    }

    /** A claim is kept until a later call finds its note, so that a failed write is repeated. */
    private CoordinatorResult<Void, CoordinatorRecord> write() {
        claims.keySet()
                .removeIf(groupId ->
                        !groups.exists(groupId) || index.note(key(groupId)).isPresent());
        var notes = claims.entrySet().stream()
                .filter(claim -> index.exists(claim.getKey()))
                .map(claim -> record(claim.getKey(), claim.getValue()))
                .toList();
        // The write is not atomic, because the notes may not fit into one Raft entry.
        return new CoordinatorResult<>(notes, false);
    }

    static CoordinatorRecord record(String groupId, String owner) {
        return GroupNote.record(
                key(groupId), OwnerNote.newBuilder().setPrincipal(owner).build());
    }

    private static NoteKey key(String groupId) {
        return NoteKey.newBuilder().setGroupId(groupId).setOwner(true).build();
    }
}
