package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.ConsumerGroupInfo.Cause;
import io.raftlog.broker.group.ConsumerGroupInfo.Rebalance;
import io.raftlog.broker.group.GroupHeartbeats.Heartbeat;
import io.raftlog.broker.group.GroupHeartbeats.MemberEpoch;
import io.raftlog.broker.group.GroupHeartbeats.Origin;
import io.raftlog.broker.group.GroupOffsets.AllOffsets;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.Committed;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.GroupOffsets.PastReset;
import io.raftlog.broker.group.GroupOffsets.Reset;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.broker.group.hosted.RebalanceHistory.Trigger;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.metadata.v1.ResetNote;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;

/**
 * The operations on groups, applied to the library's shard. {@link CommitRules} are checked atomically with the commit.
 *
 * <p>Confined to the coordinator's thread.
 */
final class GroupOperations {
    private final GroupCoordinatorShard library;
    private final GroupIndex index;
    private final RebalanceHistory history;
    private final ShardOffsets offsets;
    private final ConsumerGroupInfoReader views;
    private final MemberLiveness liveness;
    private final SdkSessions sessions;
    private final GroupOverrides overrides;
    private final GroupCapacity capacity;
    private final TopicNotes topics;
    private final CommitRules rules;
    private final GroupSettings settings;
    private final Time time;

    GroupOperations(
            GroupCoordinatorShard library,
            GroupIndex index,
            RebalanceHistory history,
            MemberLiveness liveness,
            SdkSessions sessions,
            GroupOverrides overrides,
            GroupCapacity capacity,
            GroupSettings settings,
            Time time,
            Supplier<CoordinatorMetadataImage> image) {
        this.library = library;
        this.index = index;
        this.history = history;
        this.offsets = new ShardOffsets(library, image);
        this.views = new ConsumerGroupInfoReader(
                library,
                index,
                liveness,
                offsets,
                new ClassicGroupInfoReader(library, image),
                new StreamsGroupInfoReader(library, image));
        this.sessions = sessions;
        this.overrides = overrides;
        this.capacity = capacity;
        this.liveness = liveness;
        this.topics = new TopicNotes(index, image);
        this.rules = new CommitRules(index, image);
        this.settings = settings;
        this.time = time;
    }

    GroupCoordinatorShard library() {
        return library;
    }

    /** A request of a Kafka client. Adds the notes that raftlog writes with every change of a group. */
    <T> CoordinatorResult<T, CoordinatorRecord> inKafkasWords(
            String groupId,
            boolean begins,
            Trigger trigger,
            Function<GroupCoordinatorShard, CoordinatorResult<T, CoordinatorRecord>> request) {
        if (begins) {
            capacity.requireRoomForGroup(groupId);
        }
        var result = request.apply(library);
        requireRoomForOffsets(groupId, result.records());
        return topics.note(groupId, history.note(result, trigger));
    }

    private void requireRoomForOffsets(String groupId, Collection<CoordinatorRecord> records) {
        long first = records.stream()
                .filter(record -> record.value() != null
                        && record.key() instanceof OffsetCommitKey offset
                        && !index.hasOffset(groupId, offset.topic(), offset.partition()))
                .count();
        capacity.requireRoomForOffsets(groupId, first);
    }

    GroupOverrides overrides() {
        return overrides;
    }

    ConsumerGroupInfoReader views() {
        return views;
    }

    CoordinatorResult<ConsumerGroupHeartbeatResponseData, CoordinatorRecord> heartbeat(Heartbeat heartbeat) {
        MemberKey member =
                new MemberKey(heartbeat.groupId(), heartbeat.memberId().toString());
        if (heartbeat.joins()) {
            capacity.requireRoomForGroup(heartbeat.groupId());
        }
        boolean givenUp = isGivenUp(heartbeat, member);
        var result = sessions.heartbeat(
                member,
                () -> library.consumerGroupHeartbeat(
                        new RequestOrigin(heartbeat.origin(), ApiKeys.CONSUMER_GROUP_HEARTBEAT),
                        KafkaMessages.of(givenUp ? heartbeat.leaving() : heartbeat)));
        if (heartbeat.leaves() || givenUp) {
            liveness.remove(member);
        } else {
            liveness.onHeartbeat(heartbeat);
            tellAgain(heartbeat, member, result.response());
            int intervalMs = overrides.sdkHeartbeatIntervalMs(heartbeat.groupId());
            result.response()
                    .setHeartbeatIntervalMs(
                            index.waitsAfter(member, result.records())
                                    ? Math.min(intervalMs, settings.waitingIntervalMs())
                                    : intervalMs);
        }
        Trigger trigger =
                givenUp ? new Trigger(Cause.MEMBER_WITHOUT_PROGRESS, member.memberId()) : triggerOf(heartbeat, member);
        return topics.note(heartbeat.groupId(), history.note(result, trigger));
    }

    /** A member without progress keeps its partitions as long as there is no other member to read them. */
    private boolean isGivenUp(Heartbeat heartbeat, MemberKey member) {
        return heartbeat.activity().hangs()
                && !heartbeat.joins()
                && !heartbeat.leaves()
                && heartbeat.memberEpoch() == index.epoch(member)
                && index.members(heartbeat.groupId()).size() > 1;
    }

    /**
     * The library sends an assignment once. If that answer is lost, or belonged to a duplicate heartbeat, the member
     * would never read its partitions. So the assignment is repeated until the member reports it as owned.
     */
    private void tellAgain(Heartbeat heartbeat, MemberKey member, ConsumerGroupHeartbeatResponseData answer) {
        Set<PartitionId> assigned = index.assigned(member);
        if (answer.assignment() == null
                && heartbeat.owned().isPresent()
                && !heartbeat.owned().get().equals(assigned)) {
            answer.setAssignment(KafkaMessages.assignment(assigned));
        }
    }

    private Trigger triggerOf(Heartbeat heartbeat, MemberKey member) {
        Cause cause;
        if (heartbeat.leaves()) {
            cause = Cause.MEMBER_LEFT;
        } else if (heartbeat.joins()) {
            cause = replaces(heartbeat) ? Cause.MEMBER_REPLACED : Cause.MEMBER_JOINED;
        } else {
            cause = heartbeat.subscription().isPresent() ? Cause.SUBSCRIPTION_CHANGED : Cause.TOPICS_CHANGED;
        }
        return new Trigger(cause, cause == Cause.TOPICS_CHANGED ? "" : member.memberId());
    }

    private boolean replaces(Heartbeat heartbeat) {
        return !heartbeat.instanceId().isEmpty()
                && index.members(heartbeat.groupId()).values().stream()
                        .anyMatch(member -> member.instanceId().equals(heartbeat.instanceId()));
    }

    boolean unsettled(String groupId) {
        return history.unsettled(groupId);
    }

    CompletableFuture<Boolean> news(MemberKey member) {
        return index.news(member, !overrides.delaysAssignments(member.groupId()));
    }

    /** Records that a rebalance has settled, if it has. */
    CoordinatorResult<Void, CoordinatorRecord> settle(String groupId) {
        return history.unsettled(groupId) && views.stable(groupId)
                ? history.settled(groupId)
                : new CoordinatorResult<>(List.of());
    }

    CoordinatorResult<Committed, CoordinatorRecord> commit(Commit commit) {
        if (commit.member().isEmpty()) {
            requireNoMembers(commit.groupId());
            capacity.requireRoomForGroup(commit.groupId());
        }
        Map<PartitionId, Refusal> refused = new HashMap<>();
        List<Offset> accepted = judge(commit, refused);
        // Called even if nothing is left to commit: the library checks whether the member is fenced.
        return commit(commit.groupId(), commit.member(), commit.origin(), accepted, refused, List.of());
    }

    /** All or none. No notes are written: they would belong to the transaction. */
    CoordinatorResult<Committed, CoordinatorRecord> commitInTransaction(Commit commit, TransactionalProducer producer) {
        Map<PartitionId, Refusal> refused = new HashMap<>();
        List<Offset> accepted = judge(commit, refused);
        Map<String, UUID> topicIds = new HashMap<>();
        accepted.forEach(
                offset -> topicIds.put(offset.topic(), offset.partition().topicId()));
        var result = commitInTransaction(
                new RequestOrigin(commit.origin(), ApiKeys.TXN_OFFSET_COMMIT),
                KafkaMessages.commit(commit.groupId(), commit.member(), accepted, producer),
                topicIds);
        KafkaMessages.refused(result.response()).ifPresent(refusal -> {
            throw new GroupRefusedException(refusal);
        });
        refused.values().stream().findFirst().ifPresent(refusal -> {
            throw new GroupRefusedException(refusal);
        });
        return new CoordinatorResult<>(result.records(), new Committed(Map.of()));
    }

    /** @param topicIds by name. The library stores none, and takes such an offset for that of any topic of the name */
    CoordinatorResult<TxnOffsetCommitResponseData, CoordinatorRecord> commitInTransaction(
            AuthorizableRequestContext origin, TxnOffsetCommitRequestData request, Map<String, UUID> topicIds) {
        capacity.requireRoomForGroup(request.groupId());
        var result = library.commitTransactionalOffset(origin, request);
        requireRoomForOffsets(request.groupId(), result.records());
        result.records().forEach(offset -> KafkaMessages.setTopicId(offset, topicIds));
        return result;
    }

    /** Returns the offsets that may be committed, and adds a refusal for each other one. */
    private List<Offset> judge(Commit commit, Map<PartitionId, Refusal> refused) {
        long room = capacity.roomForOffsets(
                commit.groupId(),
                commit.offsets().stream()
                        .filter(offset -> isFirst(commit.groupId(), offset))
                        .count());
        List<Offset> accepted = new ArrayList<>();
        Map<PartitionId, Offset> kept = commit.rewind() ? Map.of() : offsets.of(commit.groupId(), commit.offsets());
        for (Offset offset : commit.offsets()) {
            boolean first = isFirst(commit.groupId(), offset);
            Optional<Refusal> refusal =
                    rules.refusal(commit, offset, Optional.ofNullable(kept.get(offset.partition())));
            if (refusal.isEmpty() && first && room <= 0) {
                refusal = Optional.of(settings.limits().noMoreOffsets(commit.groupId()));
            }
            if (refusal.isPresent()) {
                refused.put(offset.partition(), refusal.get());
            } else {
                accepted.add(offset);
                room -= first ? 1 : 0;
            }
        }
        return accepted;
    }

    private CoordinatorResult<Committed, CoordinatorRecord> commit(
            String groupId,
            Optional<MemberEpoch> member,
            Origin origin,
            List<Offset> accepted,
            Map<PartitionId, Refusal> refused,
            List<CoordinatorRecord> more) {
        var result = library.commitOffset(
                new RequestOrigin(origin, ApiKeys.OFFSET_COMMIT), KafkaMessages.commit(groupId, member, accepted));
        KafkaMessages.refused(result.response(), refused);
        List<CoordinatorRecord> records = new ArrayList<>(result.records());
        records.addAll(more);
        return topics.note(groupId, new CoordinatorResult<>(records, new Committed(refused)));
    }

    AllOffsets offsets(String groupId, Optional<MemberEpoch> member, long committed) {
        return new AllOffsets(offsets.all(groupId, member, committed), topics.sizes(groupId));
    }

    /**
     * As the library answers a Kafka client. Asked for all topics, the library names them without their ids, and includes
     * deleted ones until their offsets are cleared.
     */
    OffsetFetchResponseGroup fetchOffsets(OffsetFetchRequestGroup request, long committed) {
        OffsetFetchResponseGroup response = library.fetchOffsets(request, committed);
        if (request.topics() == null) {
            for (OffsetFetchResponseTopics topic : response.topics()) {
                Optional<UUID> id = offsets.topicId(topic.name());
                id.ifPresent(present -> topic.setTopicId(TopicsImage.uuid(present)));
                topic.partitions()
                        .removeIf(partition -> id.isEmpty()
                                || !id.equals(index.topicIdOf(new OffsetCommitKey()
                                        .setGroup(request.groupId())
                                        .setTopic(topic.name())
                                        .setPartition(partition.partitionIndex()))));
            }
            response.setTopics(response.topics().stream()
                    .filter(topic -> !topic.partitions().isEmpty())
                    .toList());
        }
        return response;
    }

    AllOffsets stableOffsets(String groupId, Optional<MemberEpoch> member, Collection<PartitionId> partitions) {
        return new AllOffsets(offsets.stable(groupId, member, partitions), topics.sizes(groupId));
    }

    List<Rebalance> history(String groupId, long committed) {
        views.require(groupId, committed);
        return history.history(groupId);
    }

    CoordinatorResult<Committed, CoordinatorRecord> reset(Reset reset) {
        views.require(reset.groupId(), Long.MAX_VALUE);
        Map<PartitionId, Offset> kept = offsets.of(reset.groupId(), reset.to());
        List<Offset> former = reset.to().stream()
                .map(to -> kept.getOrDefault(to.partition(), new Offset(to.partition(), to.topic(), -1, -1, "")))
                .toList();
        if (offsetsIn(former).equals(offsetsIn(reset.to()))) {
            // A new note would replace that of the last reset, which could then no longer be undone.
            requireNoMembers(reset.groupId());
            return new CoordinatorResult<>(List.of(), new Committed(Map.of()));
        }
        ResetNote note = ResetNotes.note(time.milliseconds(), former);
        return move(
                reset.groupId(), reset.to(), reset.origin(), GroupNote.record(ResetNotes.key(reset.groupId()), note));
    }

    private static List<Long> offsetsIn(List<Offset> offsets) {
        return offsets.stream().map(Offset::offset).toList();
    }

    PastReset lastReset(String groupId) {
        views.require(groupId, Long.MAX_VALUE);
        return index.note(ResetNotes.key(groupId))
                .map(ResetNotes::read)
                .orElseThrow(() -> new GroupRefusedException(new Refusal(
                        ErrorCode.NOTHING_TO_UNDO,
                        "no reset of group \"" + groupId + "\" can be undone: none was applied, or the last was undone"
                                + " already",
                        "")));
    }

    CoordinatorResult<Committed, CoordinatorRecord> undo(String groupId, PastReset reset, Origin origin) {
        if (lastReset(groupId).atMs() != reset.atMs()) {
            throw new GroupRefusedException(new Refusal(
                    ErrorCode.NOTHING_TO_UNDO, "group \"" + groupId + "\" was reset again meanwhile", "look again"));
        }
        return move(groupId, reset.former(), origin, GroupNote.tombstone(ResetNotes.key(groupId)));
    }

    private CoordinatorResult<Committed, CoordinatorRecord> move(
            String groupId, List<Offset> to, Origin origin, CoordinatorRecord note) {
        requireNoMembers(groupId);
        Map<PartitionId, Refusal> refused = new HashMap<>();
        to.forEach(offset -> rules.deleted(offset).ifPresent(why -> refused.put(offset.partition(), why)));
        List<Offset> there = to.stream()
                .filter(offset -> !refused.containsKey(offset.partition()))
                .toList();
        requireRoomForOffsets(groupId, there);
        List<CoordinatorRecord> more = new ArrayList<>();
        there.stream()
                .filter(offset -> offset.offset() < 0)
                .forEach(offset -> more.add(CoordinatorRecord.tombstone(new OffsetCommitKey()
                        .setGroup(groupId)
                        .setTopic(offset.topic())
                        .setPartition(offset.partition().partition()))));
        more.add(note);
        List<Offset> set = there.stream().filter(offset -> offset.offset() >= 0).toList();
        return commit(groupId, Optional.empty(), origin, set, refused, more);
    }

    CoordinatorResult<String, CoordinatorRecord> delete(String groupId, Origin origin) {
        var result = library.deleteGroups(new RequestOrigin(origin, ApiKeys.DELETE_GROUPS), List.of(groupId));
        for (DeletableGroupResult one : result.response()) {
            Errors error = Errors.forCode(one.errorCode());
            if (error != Errors.NONE) {
                throw error.exception();
            }
        }
        return new CoordinatorResult<>(result.records(), groupId);
    }

    private void requireNoMembers(String groupId) {
        if (!index.members(groupId).isEmpty() || views.classicGroups().hasMembers(groupId)) {
            throw new GroupRefusedException(CoordinatorRefusals.notEmpty(groupId));
        }
    }

    /** Offsets that are set together are all accepted or all refused. */
    private void requireRoomForOffsets(String groupId, List<Offset> set) {
        long first = set.stream()
                .filter(offset -> offset.offset() >= 0 && isFirst(groupId, offset))
                .count();
        capacity.requireRoomForOffsets(groupId, first);
    }

    private boolean isFirst(String groupId, Offset offset) {
        return !index.hasOffset(groupId, offset.topic(), offset.partition().partition());
    }
}
