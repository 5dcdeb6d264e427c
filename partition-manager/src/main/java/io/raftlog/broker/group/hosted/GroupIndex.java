package io.raftlog.broker.group.hosted;

import io.raftlog.metadata.v1.NoteKey;
import io.raftlog.metadata.v1.RebalanceNote;
import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupCurrentMemberAssignmentKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupCurrentMemberAssignmentValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMemberValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupTargetAssignmentMetadataValue;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupMetadataValue;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupStatePartitionMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.StreamsGroupMetadataValue;
import org.apache.kafka.coordinator.group.modern.MemberState;
import org.apache.kafka.timeline.SnapshotRegistry;
import org.apache.kafka.timeline.TimelineHashMap;
import org.apache.kafka.timeline.TimelineHashSet;
import org.apache.kafka.timeline.TimelineInteger;
import org.jspecify.annotations.Nullable;

/**
 * A per-group index of the coordinator's records: members, their partitions, offsets, and raftlog's own records
 * ({@link GroupNote}). If a write fails, the index is rolled back together with the Kafka library's state.
 *
 * <p>Confined to the coordinator's thread.
 */
final class GroupIndex {
    /** @param memberId the member id as a string, as in the Kafka library's records */
    record MemberKey(String groupId, String memberId) {}

    /** Identifies an offset within a group. The Kafka library identifies topics by name. */
    private record OffsetKey(String topic, int partition) {}

    /** @param instanceId empty unless the member is static */
    record Member(String instanceId, String clientId) {}

    private final HeartbeatWaiters waiters;
    private final RecordCosts costs;
    private final TimelineHashMap<String, Integer> epochs;
    private final TimelineHashMap<String, Integer> targetEpochs;
    private final GroupMaps<String, String, Member> members;
    private final TimelineHashMap<MemberKey, Integer> memberEpochs;
    private final TimelineHashMap<MemberKey, Set<PartitionId>> assigned;
    private final TimelineHashMap<MemberKey, Set<PartitionId>> owned;
    private final TimelineHashMap<MemberKey, Set<PartitionId>> targets;
    private final TimelineHashSet<MemberKey> waiting;
    private final GroupMaps<String, NoteKey, byte[]> notes;
    /** The topic id of each committed offset. The name is not enough, because a topic may be recreated. */
    private final GroupMaps<String, OffsetKey, UUID> offsets;

    private final TimelineInteger offsetCount;
    private final TimelineHashSet<OffsetCommitKey> pendingNewOffsets;
    private final TimelineHashMap<String, Long> lastUsedMs;
    private final TimelineHashMap<String, PackedGroup> packed;

    /** The partitions in which each queue exists, is being created, or is being deleted. */
    private final TimelineHashMap<String, ShareGroupStatePartitionMetadataValue> queues;

    /**
     * @param waiters the members' long polls; a member is woken when its next heartbeat would return a new assignment
     */
    GroupIndex(SnapshotRegistry registry, HeartbeatWaiters waiters) {

        this.waiters = waiters;
        costs = new RecordCosts(registry);
        epochs = new TimelineHashMap<>(registry, 0);
        targetEpochs = new TimelineHashMap<>(registry, 0);
        members = new GroupMaps<>(registry);
        memberEpochs = new TimelineHashMap<>(registry, 0);
        assigned = new TimelineHashMap<>(registry, 0);
        owned = new TimelineHashMap<>(registry, 0);
        targets = new TimelineHashMap<>(registry, 0);
        waiting = new TimelineHashSet<>(registry, 0);
        notes = new GroupMaps<>(registry);
        offsets = new GroupMaps<>(registry);
        offsetCount = new TimelineInteger(registry);
        pendingNewOffsets = new TimelineHashSet<>(registry, 0);
        lastUsedMs = new TimelineHashMap<>(registry, 0);
        packed = new TimelineHashMap<>(registry, 0);
        queues = new TimelineHashMap<>(registry, 0);
    }

    RecordCosts costs() {
        return costs;
    }

    Optional<PackedGroup> packed(String groupId) {
        return Optional.ofNullable(packed.get(groupId));
    }

    /** Whether the group is packed at an offset of the group log. */
    boolean isPacked(String groupId, long committed) {
        return packed.containsKey(groupId, committed);
    }

    Collection<PackedGroup> packedGroups(long committed) {
        return packed.values(committed);
    }

    /** Whether the group exists unpacked, even if it only has offsets. */
    boolean exists(String groupId) {
        return hasEpoch(groupId) || offsets.groups().contains(groupId) || queues.containsKey(groupId);
    }

    ShareGroupStatePartitionMetadataValue queuePartitions(String groupId) {
        return Objects.requireNonNullElseGet(queues.get(groupId), ShareGroupStatePartitionMetadataValue::new);
    }

    /**
     * Returns the time of the group's last commit or membership change, in epoch milliseconds; 0 if the group has no
     * offsets.
     */
    long lastUsedMs(String groupId) {
        return lastUsedMs.getOrDefault(groupId, 0L);
    }

    private void markUsed(String groupId, long atMs) {
        if (offsetCount(groupId) > 0) {
            lastUsedMs.put(groupId, Math.max(atMs, lastUsedMs(groupId)));
        }
    }

    /** The number of committed offsets of all groups, with {@link PackedGroup#chargedOffsets} for packed ones. */
    int offsetCount() {
        return offsetCount.get();
    }

    /** The offsets that {@link #offsetCount()} gains if all open transactions commit. */
    Set<OffsetCommitKey> pendingNewOffsets() {
        return pendingNewOffsets;
    }

    void addPending(long producerId, CoordinatorRecord record) {
        costs.addPending(producerId, record);
        if (record.key() instanceof OffsetCommitKey key && !hasOffset(key.group(), key.topic(), key.partition())) {
            pendingNewOffsets.add(key);
        }
    }

    /** @param last whether no other open transaction has this offset */
    void removePending(long producerId, ApiMessage key, boolean last) {
        costs.removePending(producerId, key);
        if (last) {
            pendingNewOffsets.remove(key);
        }
    }

    boolean hasOffset(String groupId, String topic, int partition) {
        return offsets.of(groupId).containsKey(new OffsetKey(topic, partition));
    }

    /** The id of the topic for which an offset was committed; empty if there is no such offset. */
    Optional<UUID> topicIdOf(OffsetCommitKey offset) {
        return Optional.ofNullable(offsets.of(offset.group()).get(new OffsetKey(offset.topic(), offset.partition())));
    }

    /** How many offsets a group has. */
    int offsetCount(String groupId) {
        return offsets.of(groupId).size();
    }

    /** The committed offsets for these topics, in all groups. */
    List<OffsetCommitKey> offsetsOf(Set<UUID> topicIds) {
        List<OffsetCommitKey> found = new ArrayList<>();
        offsets.groups()
                .forEach(groupId -> offsets.of(groupId).forEach((key, topicId) -> {
                    if (topicIds.contains(topicId)) {
                        found.add(new OffsetCommitKey()
                                .setGroup(groupId)
                                .setTopic(key.topic())
                                .setPartition(key.partition()));
                    }
                }));
        return found;
    }

    /** Whether the group has a group epoch. A group that never had members has only offsets, and no epoch. */
    boolean hasEpoch(String groupId) {
        return epochs.containsKey(groupId);
    }

    /** The group epoch; 0 if the group does not exist. */
    int epoch(String groupId) {
        return epochs.getOrDefault(groupId, 0);
    }

    /** The members of a group, by member id. */
    Map<String, Member> members(String groupId) {
        return members.of(groupId);
    }

    /** The epoch that a member has reached; 0 for an unknown member. */
    int epoch(MemberKey member) {
        return memberEpochs.getOrDefault(member, 0);
    }

    /** The partitions that a member may read. */
    Set<PartitionId> assigned(MemberKey member) {
        return assigned.getOrDefault(member, Set.of());
    }

    /** Returns the partitions that a member owns: those assigned to it and those pending revocation. */
    Set<PartitionId> owned(MemberKey member) {
        return owned.getOrDefault(member, Set.of());
    }

    Set<PartitionId> target(MemberKey member) {
        return targets.getOrDefault(member, Set.of());
    }

    /**
     * Returns whether, once these records are applied, the member is waiting for other members to revoke partitions.
     */
    boolean isWaitingAfter(MemberKey member, List<CoordinatorRecord> records) {
        boolean waits = waiting.contains(member);
        for (CoordinatorRecord record : records) {
            if (record.key() instanceof ConsumerGroupCurrentMemberAssignmentKey key
                    && new MemberKey(key.groupId(), key.memberId()).equals(member)) {
                waits = record.value() != null
                        && waits((ConsumerGroupCurrentMemberAssignmentValue)
                                record.value().message());
            }
        }
        return waits;
    }

    private static boolean waits(ConsumerGroupCurrentMemberAssignmentValue value) {
        return value.state() == MemberState.UNRELEASED_PARTITIONS.value();
    }

    /**
     * Completes with true once the member's next heartbeat would return a new assignment, or report that the member was
     * removed. Completes with false if the member starts another wait, or if this node stops being the coordinator.
     *
     * @param assignsImmediately whether the Kafka library recomputes an outdated target assignment on the next
     *     heartbeat, instead of after a delay
     */
    CompletableFuture<Boolean> awaitAssignmentChange(MemberKey member, boolean assignsImmediately) {
        CompletableFuture<Boolean> changed = waiters.await(member);
        if (hasAssignmentChange(member, assignsImmediately)) {
            waiters.wake(member);
        }
        return changed;
    }

    private boolean hasAssignmentChange(MemberKey member, boolean assignsImmediately) {
        if (!members(member.groupId()).containsKey(member.memberId())) {
            return true;
        }
        if (assignsImmediately && targetEpochs.getOrDefault(member.groupId(), 0) < epoch(member.groupId())) {
            return true;
        }
        if (waiting.contains(member)) {
            Set<PartitionId> missing = new HashSet<>(target(member));
            missing.removeAll(assigned(member));
            members(member.groupId()).keySet().forEach(other -> missing.removeAll(owned(of(member.groupId(), other))));
            return !missing.isEmpty();
        }
        boolean revoking = !owned(member).equals(assigned(member));
        return !revoking && !target(member).equals(assigned(member));
    }

    private static MemberKey of(String groupId, String memberId) {
        return new MemberKey(groupId, memberId);
    }

    Set<String> groupsWithNotes() {
        return notes.groups();
    }

    Map<NoteKey, byte[]> notes(String groupId) {
        return notes.of(groupId);
    }

    Optional<byte[]> note(NoteKey key) {
        return Optional.ofNullable(notes(key.getGroupId()).get(key));
    }

    void replayNote(CoordinatorRecord record) {
        costs.replay(record);
        NoteKey key = GroupNote.keyOf(record);
        Optional<byte[]> value = GroupNote.valueOf(record);
        if (key.hasPacked()) {
            Optional.ofNullable(packed.remove(key.getGroupId()))
                    .ifPresent(old -> offsetCount.set(offsetCount() - old.chargedOffsets()));
            value.map(bytes -> new PackedGroup(key.getGroupId(), bytes)).ifPresent(group -> {
                packed.put(group.groupId(), group);
                offsetCount.set(offsetCount() + group.chargedOffsets());
            });
        } else if (value.isPresent()) {
            notes.put(key.getGroupId(), key, value.get());
            if (key.hasRebalanceSlot()) {
                markUsed(
                        key.getGroupId(),
                        GroupNote.parse(RebalanceNote.parser(), value.get()).getAtMs());
            }
        } else {
            notes.remove(key.getGroupId(), key);
        }
    }

    void replay(CoordinatorRecord record) {
        costs.replay(record);
        ApiMessage key = record.key();
        Message value = record.value() == null ? null : record.value().message();
        switch (key) {
            case ConsumerGroupMetadataKey group -> {
                if (value == null) {
                    epochs.remove(group.groupId());
                } else {
                    epochs.put(group.groupId(), ((ConsumerGroupMetadataValue) value).epoch());
                    wakeOneMember(group.groupId());
                }
            }
            case ConsumerGroupTargetAssignmentMetadataKey group -> {
                if (value == null) {
                    targetEpochs.remove(group.groupId());
                } else {
                    targetEpochs.put(
                            group.groupId(), ((ConsumerGroupTargetAssignmentMetadataValue) value).assignmentEpoch());
                }
            }
            case ConsumerGroupMemberMetadataKey member -> replay(member, (ConsumerGroupMemberMetadataValue) value);
            case ConsumerGroupCurrentMemberAssignmentKey member ->
                replay(of(member.groupId(), member.memberId()), (ConsumerGroupCurrentMemberAssignmentValue) value);
            case ConsumerGroupTargetAssignmentMemberKey member -> {
                MemberKey owner = of(member.groupId(), member.memberId());
                put(targets, owner, targetIn((ConsumerGroupTargetAssignmentMemberValue) value));
                waiters.wake(owner);
            }
            case OffsetCommitKey offset -> replay(offset, (OffsetCommitValue) value);
            case GroupMetadataKey group
            when value instanceof GroupMetadataValue classic ->
                markUsed(group.group(), classic.currentStateTimestamp());
            case StreamsGroupMetadataKey group -> {
                if (value == null) {
                    epochs.remove(group.groupId());
                } else {
                    epochs.put(group.groupId(), ((StreamsGroupMetadataValue) value).epoch());
                }
            }
            case StreamsGroupMemberMetadataKey member -> {
                if (value instanceof StreamsGroupMemberMetadataValue streams) {
                    members.put(
                            member.groupId(),
                            member.memberId(),
                            new Member(Objects.requireNonNullElse(streams.instanceId(), ""), streams.clientId()));
                } else {
                    members.remove(member.groupId(), member.memberId());
                }
            }
            default -> replayQueue(key, value);
        }
    }

    private void replayQueue(ApiMessage key, @Nullable Message value) {
        if (key instanceof ShareGroupMetadataKey group) {
            if (value instanceof ShareGroupMetadataValue queue) {
                epochs.put(group.groupId(), queue.epoch());
            } else {
                epochs.remove(group.groupId());
            }
        } else if (key instanceof ShareGroupMemberMetadataKey member) {
            if (value instanceof ShareGroupMemberMetadataValue worker) {
                members.put(member.groupId(), member.memberId(), new Member("", worker.clientId()));
            } else {
                members.remove(member.groupId(), member.memberId());
            }
        } else if (key instanceof ShareGroupStatePartitionMetadataKey group) {
            if (value instanceof ShareGroupStatePartitionMetadataValue partitions) {
                queues.put(group.groupId(), partitions);
            } else {
                queues.remove(group.groupId());
            }
        }
    }

    /**
     * Indexes the records of classic groups. These records never reach {@code replay}, because the Kafka library
     * changes a classic group directly in memory. They include the tombstones of an empty group that it replaces.
     */
    void observe(CoordinatorResult<?, CoordinatorRecord> result) {
        if (!result.replayRecords()) {
            for (CoordinatorRecord record : result.records()) {
                if (GroupNote.is(record)) {
                    replayNote(record);
                } else {
                    replay(record);
                }
            }
        }
    }

    private void replay(OffsetCommitKey offset, @Nullable OffsetCommitValue value) {
        OffsetKey key = new OffsetKey(offset.topic(), offset.partition());
        boolean known = hasOffset(offset.group(), offset.topic(), offset.partition());
        if (value != null) {
            offsets.put(offset.group(), key, TopicsImage.uuid(value.topicId()));
            if (!known) {
                offsetCount.increment();
                pendingNewOffsets.remove(offset);
            }
            markUsed(offset.group(), value.commitTimestamp());
        } else if (known) {
            offsets.remove(offset.group(), key);
            offsetCount.decrement();
            if (offsetCount(offset.group()) == 0) {
                lastUsedMs.remove(offset.group());
            }
        }
    }

    private void replay(ConsumerGroupMemberMetadataKey member, @Nullable ConsumerGroupMemberMetadataValue value) {
        if (value == null) {
            members.remove(member.groupId(), member.memberId());
            waiters.wake(of(member.groupId(), member.memberId()));
        } else {
            members.put(
                    member.groupId(),
                    member.memberId(),
                    new Member(value.instanceId() == null ? "" : value.instanceId(), value.clientId()));
        }
    }

    private void replay(MemberKey member, @Nullable ConsumerGroupCurrentMemberAssignmentValue value) {
        Set<PartitionId> before = owned(member);
        Set<PartitionId> partitions = new HashSet<>();
        if (value != null) {
            value.assignedPartitions().forEach(topic -> add(topic.topicId(), topic.partitions(), partitions));
        }
        put(assigned, member, Set.copyOf(partitions));
        if (value != null) {
            value.partitionsPendingRevocation().forEach(topic -> add(topic.topicId(), topic.partitions(), partitions));
        }
        put(owned, member, Set.copyOf(partitions));
        if (value == null) {
            memberEpochs.remove(member);
        } else {
            memberEpochs.put(member, value.memberEpoch());
        }
        if (!partitions.containsAll(before)) {
            wakeWaitingMembers(member.groupId());
        }
        if (value != null && waits(value)) {
            waiting.add(member);
        } else {
            waiting.remove(member);
        }
    }

    /**
     * The Kafka library computes a new assignment on the next heartbeat of any member, so waking one member is enough.
     */
    private void wakeOneMember(String groupId) {
        for (String memberId : members(groupId).keySet()) {
            if (waiters.wake(of(groupId, memberId))) {
                return;
            }
        }
    }

    private void wakeWaitingMembers(String groupId) {
        members(groupId).keySet().stream()
                .map(memberId -> of(groupId, memberId))
                .filter(waiting::contains)
                .forEach(waiters::wake);
    }

    static Set<PartitionId> targetIn(@Nullable ConsumerGroupTargetAssignmentMemberValue value) {
        Set<PartitionId> partitions = new HashSet<>();
        if (value != null) {
            value.topicPartitions().forEach(topic -> add(topic.topicId(), topic.partitions(), partitions));
        }
        return Set.copyOf(partitions);
    }

    static void add(Uuid topicId, Collection<Integer> numbers, Set<PartitionId> partitions) {
        numbers.forEach(number -> partitions.add(new PartitionId(TopicsImage.uuid(topicId), number)));
    }

    private static void put(
            TimelineHashMap<MemberKey, Set<PartitionId>> map, MemberKey member, Set<PartitionId> partitions) {
        if (partitions.isEmpty()) {
            map.remove(member);
        } else {
            map.put(member, partitions);
        }
    }

    /** Returns the members that the group has once these records are applied. */
    Map<String, Member> membersAfter(String groupId, List<CoordinatorRecord> records) {
        Map<String, Member> after = new HashMap<>(members(groupId));
        for (CoordinatorRecord record : records) {
            MemberKey member = memberOf(record);
            if (member != null && member.groupId().equals(groupId)) {
                if (record.value() == null) {
                    after.remove(member.memberId());
                } else {
                    after.put(member.memberId(), new Member("", ""));
                }
            }
        }
        return after;
    }

    /** The member whose metadata the record holds; null for any other record. */
    static @Nullable MemberKey memberOf(CoordinatorRecord record) {
        if (record.key() instanceof ConsumerGroupMemberMetadataKey member) {
            return of(member.groupId(), member.memberId());
        }
        if (record.key() instanceof ShareGroupMemberMetadataKey member) {
            return of(member.groupId(), member.memberId());
        }
        return record.key() instanceof StreamsGroupMemberMetadataKey member
                ? of(member.groupId(), member.memberId())
                : null;
    }
}
