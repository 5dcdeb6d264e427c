package io.raftlog.broker.group.hosted;

import io.raftlog.broker.access.Caller;
import io.raftlog.broker.config.GroupSettings;
import io.raftlog.broker.group.Assignments;
import io.raftlog.broker.group.GroupCoordinator;
import io.raftlog.broker.group.GroupOffsets;
import io.raftlog.broker.group.GroupOffsets.Commit;
import io.raftlog.broker.group.GroupOffsets.MemberEpoch;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.GroupOffsets.PastReset;
import io.raftlog.broker.group.OutdatedPlan;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.broker.group.hosted.RebalanceHistory.Trigger;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.Assignment;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import io.raftlog.protocol.v1.GroupHeartbeatResponse;
import io.raftlog.protocol.v1.GroupInfo;
import io.raftlog.protocol.v1.QueueHeartbeatRequest;
import io.raftlog.protocol.v1.QueueHeartbeatResponse;
import io.raftlog.protocol.v1.Rebalance;
import io.raftlog.protocol.v1.RebalanceCause;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.generated.OffsetCommitKey;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;

/**
 * The operations on groups. They run on the shard, the Kafka library's in-memory state of all groups.
 * {@link CommitRules} are checked atomically with the commit.
 *
 * <p>Confined to the coordinator's thread.
 */
final class GroupOperations {
    /**
     * A member that is waiting for partitions divides its heartbeat interval by this factor, because nobody consumes
     * those partitions until a heartbeat response assigns them.
     */
    private static final int WAITING_HEARTBEAT_SPEEDUP = 5;

    private final GroupCoordinatorShard library;
    private final LibraryGuards guards;
    private final GroupIndex index;
    private final RebalanceHistory history;
    private final ShardOffsets offsets;
    private final GroupDescriber describer;
    private final SdkSessions sessions;
    private final GroupOverrides overrides;
    private final GroupCapacity capacity;
    private final TopicNotes topics;
    private final CommitRules rules;
    private final QueueOperations queues;
    private final GroupSettings settings;
    private final Time time;
    private final Supplier<MetadataImage> image;

    GroupOperations(
            GroupCoordinatorShard library,
            GroupIndex index,
            RebalanceHistory history,
            SdkSessions sessions,
            GroupOverrides overrides,
            GroupCapacity capacity,
            GroupSettings settings,
            Time time,
            Supplier<MetadataImage> image) {
        this.library = library;
        this.guards = new LibraryGuards(library, image);
        this.index = index;
        this.history = history;
        this.offsets = new ShardOffsets(library, image);
        this.describer = new GroupDescriber(library, index, offsets, image, time);
        this.sessions = sessions;
        this.overrides = overrides;
        this.capacity = capacity;
        this.image = image;
        this.topics = new TopicNotes(index, image);
        this.rules = new CommitRules(index, image);
        this.queues = new QueueOperations(library, index, topics, capacity, settings, time, image);
        this.settings = settings;
        this.time = time;
    }

    GroupCoordinatorShard library() {
        return library;
    }

    LibraryGuards guards() {
        return guards;
    }

    GroupCapacity capacity() {
        return capacity;
    }

    QueueOperations queues() {
        return queues;
    }

    /**
     * Applies a request from a Kafka client, and enforces the group and offset limits. Adds raftlog's own records
     * (notes) to the result: the rebalance history and the partition counts of topics.
     *
     * @param createsGroup whether the request creates the group if it does not exist
     */
    <T> CoordinatorResult<T, CoordinatorRecord> applyKafkaRequest(
            String groupId,
            boolean createsGroup,
            Trigger trigger,
            Function<GroupCoordinatorShard, CoordinatorResult<T, CoordinatorRecord>> request) {
        if (createsGroup) {
            capacity.requireRoomForGroup(groupId);
        }
        var result = request.apply(library);
        requireRoomForOffsets(groupId, result.records());
        return topics.note(groupId, history.note(result, trigger));
    }

    private void requireRoomForOffsets(String groupId, Collection<CoordinatorRecord> records) {
        long added = records.stream()
                .filter(record -> record.value() != null
                        && record.key() instanceof OffsetCommitKey offset
                        && !index.hasOffset(groupId, offset.topic(), offset.partition()))
                .count();
        capacity.requireRoomForOffsets(groupId, added);
    }

    GroupDescriber describer() {
        return describer;
    }

    GroupInfo describe(String groupId, long committed) {
        return describer
                .describe(groupId, committed)
                .setHeartbeatIntervalMs(overrides.sdkHeartbeatIntervalMs(groupId))
                .setSessionTimeoutMs(overrides.sdkSessionTimeoutMs(groupId))
                .build();
    }

    CoordinatorResult<GroupHeartbeatResponse, CoordinatorRecord> heartbeat(
            GroupHeartbeatRequest request, Caller caller) {
        String groupId = request.getGroupId();
        var member =
                new MemberKey(groupId, ByteStrings.uuid(request.getMemberId()).toString());
        HeartbeatValidator.validatePattern(request.getSubscription().getPattern());
        if (queues.isQueue(groupId)) {
            throw new RequestException(
                    ErrorCode.INVALID_REQUEST,
                    "group \"" + groupId + "\" is a queue",
                    "read it as a queue, or choose another group id");
        }
        if (request.getMemberEpoch() == GroupCoordinator.JOIN_EPOCH) {
            capacity.requireRoomForMember(member);
            capacity.requireRoomForGroup(groupId);
        }
        boolean expelled = exceedsProgressTimeout(request, member);
        GroupHeartbeatRequest effective = expelled
                ? request.toBuilder()
                        .setMemberEpoch(GroupCoordinator.LEAVE_EPOCH)
                        .clearRebalanceTimeoutMs()
                        .clearSubscription()
                        .clearOwned()
                        .build()
                : request;
        var context =
                new SdkRequestContext(ApiKeys.CONSUMER_GROUP_HEARTBEAT, caller.withClientId(request.getClientId()));
        var result = sessions.heartbeat(
                member, () -> guards.consumerHeartbeat(context, KafkaMessages.heartbeat(effective, member)));

        var response = GroupHeartbeatResponse.newBuilder()
                .setMemberEpoch(result.response().memberEpoch())
                .setHeartbeatIntervalMs(result.response().heartbeatIntervalMs())
                .setSessionTimeoutMs(overrides.sdkSessionTimeoutMs(groupId));
        if (effective.getMemberEpoch() < 0) {
            describer.onMemberRemoved(member);
        } else {
            describer.onHeartbeat(member, request);
            response.setHeartbeatIntervalMs(heartbeatIntervalMs(member, result.records()));
            KafkaMessages.assignment(result.response())
                    .or(() -> unacknowledgedAssignment(request, member))
                    .ifPresent(partitions -> response.setAssignment(
                            Assignment.newBuilder().addAllTopics(Assignments.byTopic(partitions, image.get()))));
        }
        Trigger trigger = expelled
                ? new Trigger(RebalanceCause.REBALANCE_CAUSE_MEMBER_WITHOUT_PROGRESS, member.memberId())
                : trigger(request, member);
        return topics.note(groupId, history.note(CoordinatorResults.withResponse(result, response.build()), trigger));
    }

    CoordinatorResult<QueueHeartbeatResponse, CoordinatorRecord> heartbeat(
            QueueHeartbeatRequest request, Caller caller) {
        String groupId = request.getQueue();
        var member =
                new MemberKey(groupId, ByteStrings.uuid(request.getMemberId()).toString());
        boolean joins = request.getMemberEpoch() == GroupCoordinator.JOIN_EPOCH;
        if (joins) {
            queues.requireNoOtherGroup(groupId);
            capacity.requireRoomForMember(member);
        }
        var context = new SdkRequestContext(ApiKeys.SHARE_GROUP_HEARTBEAT, caller.withClientId(request.getClientId()));
        var heartbeat = new ShareGroupHeartbeatRequestData()
                .setGroupId(groupId)
                .setMemberId(member.memberId())
                .setMemberEpoch(request.getMemberEpoch())
                .setSubscribedTopicNames(
                        request.getTopicsList().stream().distinct().toList());
        var result = applyKafkaRequest(
                groupId,
                joins,
                Trigger.ofHeartbeat(member.memberId(), request.getMemberEpoch()),
                shard -> sessions.heartbeat(member, () -> guards.shareHeartbeat(context, heartbeat)));
        Set<PartitionId> assigned = new HashSet<>();
        Stream.ofNullable(result.response().assignment())
                .flatMap(assignment -> assignment.topicPartitions().stream())
                .forEach(topic -> GroupIndex.add(topic.topicId(), topic.partitions(), assigned));
        return CoordinatorResults.withResponse(
                result,
                QueueHeartbeatResponse.newBuilder()
                        .setMemberEpoch(result.response().memberEpoch())
                        .setHeartbeatIntervalMs(overrides.sdkHeartbeatIntervalMs(groupId))
                        .setAssignment(Assignment.newBuilder().addAllTopics(Assignments.byTopic(assigned, image.get())))
                        .build());
    }

    /**
     * Whether to remove a member because it makes no progress. A group's only member is never removed, because no other
     * member could read its partitions.
     */
    private boolean exceedsProgressTimeout(GroupHeartbeatRequest request, MemberKey member) {
        return request.getProgressTimeoutMs() > 0
                && request.getIdleMs() >= request.getProgressTimeoutMs()
                && request.getMemberEpoch() > 0
                && request.getMemberEpoch() == index.epoch(member)
                && index.members(member.groupId()).size() > 1;
    }

    private int heartbeatIntervalMs(MemberKey member, List<CoordinatorRecord> records) {
        int intervalMs = overrides.sdkHeartbeatIntervalMs(member.groupId());
        return index.isWaitingAfter(member, records)
                ? Math.min(intervalMs, Math.max(1, settings.heartbeatIntervalMs() / WAITING_HEARTBEAT_SPEEDUP))
                : intervalMs;
    }

    /**
     * Returns the member's assignment, to be sent again, if the heartbeat reports different partitions as owned. The
     * Kafka library sends an assignment only once, so a member that missed that response would otherwise never read its
     * partitions.
     */
    private Optional<Set<PartitionId>> unacknowledgedAssignment(GroupHeartbeatRequest request, MemberKey member) {
        return Optional.of(index.assigned(member))
                .filter(assigned ->
                        request.hasOwned() && !KafkaMessages.owned(request).equals(assigned));
    }

    private Trigger trigger(GroupHeartbeatRequest request, MemberKey member) {
        if (request.getMemberEpoch() < 0) {
            return new Trigger(RebalanceCause.REBALANCE_CAUSE_MEMBER_LEFT, member.memberId());
        }
        if (request.getMemberEpoch() == GroupCoordinator.JOIN_EPOCH) {
            boolean replaces = !request.getInstanceId().isEmpty()
                    && index.members(member.groupId()).values().stream()
                            .anyMatch(other -> other.instanceId().equals(request.getInstanceId()));
            return new Trigger(
                    replaces
                            ? RebalanceCause.REBALANCE_CAUSE_MEMBER_REPLACED
                            : RebalanceCause.REBALANCE_CAUSE_MEMBER_JOINED,
                    member.memberId());
        }
        return request.hasSubscription()
                ? new Trigger(RebalanceCause.REBALANCE_CAUSE_SUBSCRIPTION_CHANGED, member.memberId())
                : Trigger.TOPICS;
    }

    boolean unsettled(String groupId) {
        return history.unsettled(groupId);
    }

    CompletableFuture<Boolean> awaitAssignmentChange(MemberKey member) {
        return index.awaitAssignmentChange(member, !overrides.delaysAssignments(member.groupId()));
    }

    /** Marks the group's current rebalance as complete in the history, if the group is stable. */
    CoordinatorResult<Void, CoordinatorRecord> settle(String groupId) {
        return history.unsettled(groupId) && describer.isStable(groupId)
                ? history.settled(groupId)
                : new CoordinatorResult<>(List.of());
    }

    CoordinatorResult<Map<PartitionId, Refusal>, CoordinatorRecord> commit(Commit commit) {
        capacity.claim(commit.groupId(), commit.owner());
        if (commit.member().isEmpty()) {
            requireNoMembers(commit.groupId());
            capacity.requireRoomForGroup(commit.groupId());
        }
        Map<PartitionId, Refusal> refused = new HashMap<>();
        List<Offset> accepted = validate(commit, refused);
        // Call the Kafka library even if no offset was accepted, so that it checks whether the member is fenced.
        return commit(commit.groupId(), commit.member(), accepted, refused, List.of());
    }

    /**
     * Commits offsets in a transaction, either all or none. None of raftlog's own records ({@link GroupNote}) is
     * written with the offsets, because it would become part of the transaction.
     */
    CoordinatorResult<Map<PartitionId, Refusal>, CoordinatorRecord> commitInTransaction(
            Commit commit, TransactionalProducer producer) {
        capacity.claim(commit.groupId(), commit.owner());
        Map<PartitionId, Refusal> refused = new HashMap<>();
        List<Offset> accepted = validate(commit, refused);
        var result = commitInTransaction(
                SdkRequestContext.of(ApiKeys.TXN_OFFSET_COMMIT),
                KafkaMessages.commit(commit.groupId(), commit.member(), accepted, producer));
        KafkaMessages.refused(result.response()).ifPresent(refusal -> {
            throw new RequestException(refusal);
        });
        refused.values().stream().findFirst().ifPresent(refusal -> {
            throw new RequestException(refusal);
        });
        return new CoordinatorResult<>(result.records(), Map.of());
    }

    /** @param request has the name and the id of each topic. Without the id, an offset would also apply to a later topic of that name */
    CoordinatorResult<TxnOffsetCommitResponseData, CoordinatorRecord> commitInTransaction(
            AuthorizableRequestContext context, TxnOffsetCommitRequestData request) {
        capacity.requireRoomForPendingOffsets(request.groupId());
        capacity.requireRoomForGroup(request.groupId());
        var result = library.commitTransactionalOffset(context, request);
        requireRoomForOffsets(request.groupId(), result.records());
        return result;
    }

    /** Returns the offsets that may be committed, and adds the reasons for all others to {@code refused}. */
    private List<Offset> validate(Commit commit, Map<PartitionId, Refusal> refused) {
        long wanted = commit.offsets().stream()
                .filter(offset -> isNew(commit.groupId(), offset))
                .count();
        long room = capacity.roomForOffsets(commit.groupId(), wanted);
        List<Offset> accepted = new ArrayList<>();
        Map<PartitionId, Offset> committed =
                commit.rewind() ? Map.of() : offsets.of(commit.groupId(), commit.offsets());
        for (Offset offset : commit.offsets()) {
            boolean added = isNew(commit.groupId(), offset);
            Optional<Refusal> refusal =
                    rules.refusal(commit, offset, Optional.ofNullable(committed.get(offset.partition())));
            if (refusal.isEmpty() && added && room <= 0) {
                refusal = Optional.of(capacity.tooManyOffsets(commit.groupId(), wanted));
            }
            if (refusal.isPresent()) {
                refused.put(offset.partition(), refusal.get());
            } else {
                accepted.add(offset);
                room -= added ? 1 : 0;
            }
        }
        return accepted;
    }

    private CoordinatorResult<Map<PartitionId, Refusal>, CoordinatorRecord> commit(
            String groupId,
            Optional<MemberEpoch> member,
            List<Offset> accepted,
            Map<PartitionId, Refusal> refused,
            List<CoordinatorRecord> extraRecords) {
        var result = library.commitOffset(
                SdkRequestContext.of(ApiKeys.OFFSET_COMMIT), KafkaMessages.commit(groupId, member, accepted));
        KafkaMessages.refused(result.response(), refused);
        List<CoordinatorRecord> records = new ArrayList<>(result.records());
        records.addAll(extraRecords);
        return topics.note(groupId, new CoordinatorResult<>(records, refused));
    }

    GroupOffsets offsets(String groupId, Optional<MemberEpoch> member, long committed) {
        return new GroupOffsets(offsets.all(groupId, member, committed), topics.partitionCounts(groupId));
    }

    /**
     * Fetches offsets for a Kafka client. When all topics are requested, the Kafka library omits topic ids and may
     * include deleted topics, so this method adds the ids and filters those topics out.
     */
    OffsetFetchResponseGroup fetchOffsets(OffsetFetchRequestGroup request, long committed) {
        OffsetFetchResponseGroup response = library.fetchOffsets(request, committed);
        if (request.topics() == null) {
            for (OffsetFetchResponseTopics topic : response.topics()) {
                Optional<UUID> id = image.get().topic(topic.name()).map(RegisteredTopic::id);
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

    GroupOffsets stableOffsets(String groupId, Optional<MemberEpoch> member, Collection<PartitionId> partitions) {
        return new GroupOffsets(offsets.stable(groupId, member, partitions), topics.partitionCounts(groupId));
    }

    List<Rebalance> history(String groupId, long committed) {
        describer.requireExists(groupId, committed);
        return history.history(groupId);
    }

    /** Refuses a plan unless these are the committed offsets of existing topics. */
    void requireCommitted(String groupId, List<Offset> expected) {
        Map<PartitionId, Offset> committed = offsets.of(groupId, expected);
        for (Offset offset : expected) {
            Offset actual = committed.getOrDefault(offset.partition(), Offset.none(offset.partition(), offset.topic()));
            if (rules.deleted(offset).isPresent()) {
                throw OutdatedPlan.topicDeleted(offset.topic());
            } else if (actual.offset() != offset.offset()) {
                throw OutdatedPlan.offsetChanged(offset);
            }
        }
    }

    CoordinatorResult<Map<PartitionId, Refusal>, CoordinatorRecord> reset(String groupId, List<Offset> targets) {
        describer.requireExists(groupId, Long.MAX_VALUE);
        Map<PartitionId, Offset> committed = offsets.of(groupId, targets);
        List<Offset> previous = targets.stream()
                .map(to -> committed.getOrDefault(to.partition(), Offset.none(to.partition(), to.topic())))
                .toList();
        if (offsetsIn(previous).equals(offsetsIn(targets))) {
            // This reset changes nothing. Do not record it, so that the previous reset can still be undone.
            requireNoMembers(groupId);
            return new CoordinatorResult<>(List.of(), Map.of());
        }
        return move(groupId, targets, resetNote(groupId, previous));
    }

    /** The record by which a reset can be undone. */
    CoordinatorRecord resetNote(String groupId, List<Offset> previous) {
        return GroupNote.record(ResetNotes.key(groupId), ResetNotes.note(time.milliseconds(), previous));
    }

    private static List<Long> offsetsIn(List<Offset> offsets) {
        return offsets.stream().map(Offset::offset).toList();
    }

    PastReset lastReset(String groupId) {
        describer.requireExists(groupId, Long.MAX_VALUE);
        return index.note(ResetNotes.key(groupId))
                .map(ResetNotes::read)
                .orElseThrow(() -> new RequestException(new Refusal(
                        ErrorCode.NOTHING_TO_UNDO,
                        "no reset of group \"" + groupId + "\" can be undone: none was applied, or the last was undone"
                                + " already",
                        "")));
    }

    CoordinatorResult<Map<PartitionId, Refusal>, CoordinatorRecord> undo(String groupId, PastReset reset) {
        return move(groupId, reset.previous(), undoNote(groupId, reset));
    }

    /** The record that marks a reset as undone. Throws unless it is the most recent one. */
    CoordinatorRecord undoNote(String groupId, PastReset reset) {
        if (lastReset(groupId).atMs() != reset.atMs()) {
            throw new RequestException(new Refusal(
                    ErrorCode.NOTHING_TO_UNDO,
                    "group \"" + groupId + "\" was reset again meanwhile",
                    "repeat the dry run"));
        }
        return GroupNote.tombstone(ResetNotes.key(groupId));
    }

    private CoordinatorResult<Map<PartitionId, Refusal>, CoordinatorRecord> move(
            String groupId, List<Offset> to, CoordinatorRecord note) {
        requireNoMembers(groupId);
        Map<PartitionId, Refusal> refused = new HashMap<>();
        to.forEach(offset -> rules.deleted(offset).ifPresent(why -> refused.put(offset.partition(), why)));
        List<Offset> existing = to.stream()
                .filter(offset -> !refused.containsKey(offset.partition()))
                .toList();
        requireRoomForOffsets(groupId, existing);
        List<CoordinatorRecord> extraRecords = new ArrayList<>();
        existing.stream()
                .filter(offset -> offset.offset() < 0)
                .forEach(offset -> extraRecords.add(CoordinatorRecord.tombstone(new OffsetCommitKey()
                        .setGroup(groupId)
                        .setTopic(offset.topic())
                        .setPartition(offset.partition().partition()))));
        extraRecords.add(note);
        List<Offset> set =
                existing.stream().filter(offset -> offset.offset() >= 0).toList();
        return commit(groupId, Optional.empty(), set, refused, extraRecords);
    }

    CoordinatorResult<Void, CoordinatorRecord> delete(String groupId) {
        var result = capacity.idle().delete(List.of(groupId));
        for (DeletableGroupResult one : result.response()) {
            Errors error = Errors.forCode(one.errorCode());
            if (error != Errors.NONE) {
                throw error.exception();
            }
        }
        return new CoordinatorResult<>(result.records());
    }

    private void requireNoMembers(String groupId) {
        if (describer.hasMembers(groupId)) {
            throw Errors.NON_EMPTY_GROUP.exception();
        }
    }

    /** Throws {@link RequestException} unless all these offsets fit within the offset limit. */
    private void requireRoomForOffsets(String groupId, List<Offset> set) {
        long added = set.stream()
                .filter(offset -> offset.offset() >= 0 && isNew(groupId, offset))
                .count();
        capacity.requireRoomForOffsets(groupId, added);
    }

    private boolean isNew(String groupId, Offset offset) {
        return !index.hasOffset(groupId, offset.topic(), offset.partition().partition());
    }
}
