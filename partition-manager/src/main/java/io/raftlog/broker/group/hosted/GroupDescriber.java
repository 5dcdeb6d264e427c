package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.Assignments;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.v1.AssignedTopic;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import io.raftlog.protocol.v1.GroupInfo;
import io.raftlog.protocol.v1.GroupMember;
import io.raftlog.protocol.v1.GroupState;
import io.raftlog.protocol.v1.ListedGroup;
import io.raftlog.protocol.v1.MemberProgress;
import io.raftlog.protocol.v1.Subscription;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopicInfo;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.SchemaException;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.jspecify.annotations.Nullable;

/**
 * Describes groups of all protocols (classic, consumer, streams, share) in the terms of consumer groups.
 *
 * <p>Confined to the coordinator's thread. Each {@code committed} parameter is a group log offset; only changes up to
 * that offset are visible.
 */
final class GroupDescriber {
    /** The Kafka library has only this assignor for streams groups. */
    private static final String STREAMS_ASSIGNOR = "sticky";

    private record LastHeartbeat(long atMs, List<MemberProgress> progress, long idleMs, long progressTimeoutMs) {}

    private final GroupCoordinatorShard library;
    private final LibraryGroups groups;
    private final GroupIndex index;
    private final ShardOffsets offsets;
    private final Supplier<MetadataImage> image;
    private final Time time;

    /**
     * The last heartbeat of each SDK member. This map is not replicated, because it is only used to describe groups.
     */
    private final Map<MemberKey, LastHeartbeat> heartbeats = new HashMap<>();

    GroupDescriber(
            GroupCoordinatorShard library,
            GroupIndex index,
            ShardOffsets offsets,
            Supplier<MetadataImage> image,
            Time time) {
        this.library = library;
        this.groups = new LibraryGroups(library);
        this.index = index;
        this.offsets = offsets;
        this.image = image;
        this.time = time;
    }

    void onHeartbeat(MemberKey member, GroupHeartbeatRequest request) {
        // The request can be large, so keep only its known fields, and only as many progress entries as the member has
        // partitions.
        List<MemberProgress> progress = request.getProgressList().stream()
                .limit(Math.max(1, index.owned(member).size()))
                .map(sent -> MemberProgress.newBuilder()
                        .setPartition(Protos.partitionId(Protos.partitionId(sent.getPartition())))
                        .setInFlightOffset(sent.getInFlightOffset())
                        .setInFlightMs(sent.getInFlightMs())
                        .build())
                .toList();
        heartbeats.put(
                member,
                new LastHeartbeat(time.hiResClockMs(), progress, request.getIdleMs(), request.getProgressTimeoutMs()));
    }

    void onMemberRemoved(MemberKey member) {
        heartbeats.remove(member);
    }

    List<ListedGroup> list(long committed) {
        Stream<ListedGroup> unpacked = library.listGroups(List.of(), List.of(), committed).stream()
                .map(group -> ListedGroup.newBuilder()
                        .setGroupId(group.groupId())
                        .setState(state(group.groupState()))
                        .setQueue(groups.isQueue(group.groupId()))
                        .setMembers(
                                group.groupType().equals(Group.GroupType.CLASSIC.toString())
                                        ? classicMemberCount(group.groupId(), committed)
                                        : index.members(group.groupId()).size())
                        .setIdleMs(hasMembers(group.groupId()) ? 0 : idleMs(index.lastUsedMs(group.groupId())))
                        .build());
        Stream<ListedGroup> packed = index.packedGroups(committed).stream()
                .map(group -> ListedGroup.newBuilder()
                        .setGroupId(group.groupId())
                        .setState(GroupState.GROUP_STATE_EMPTY)
                        .setIdleMs(idleMs(group.lastUsedMs()))
                        .build());
        return Stream.concat(unpacked, packed)
                .sorted(Comparator.comparing(ListedGroup::getGroupId))
                .toList();
    }

    /** Lists the latest state of the groups for a Kafka client. */
    List<ListGroupsResponseData.ListedGroup> list(ListGroupsRequestData request) {
        var listed = new ArrayList<>(library.listGroups(request.statesFilter(), request.typesFilter(), Long.MAX_VALUE));
        if (request.statesFilter().isEmpty()
                || request.statesFilter().stream().map(String::trim).anyMatch("Empty"::equalsIgnoreCase)) {
            Set<Group.GroupType> types =
                    request.typesFilter().stream().map(Group.GroupType::parse).collect(Collectors.toSet());
            index.packedGroups(Long.MAX_VALUE).stream()
                    .map(PackedGroup::listing)
                    .filter(group -> types.isEmpty() || types.contains(Group.GroupType.parse(group.groupType())))
                    .forEach(listed::add);
        }
        return listed;
    }

    private long idleMs(long lastUsedMs) {
        return Math.max(1, time.milliseconds() - lastUsedMs);
    }

    /** Throws {@link GroupIdNotFoundException} if there is no such group. */
    GroupInfo.Builder describe(String groupId, long committed) {
        return consumerGroup(groupId, committed)
                .or(() -> streamsGroup(groupId, committed))
                .or(() -> queue(groupId, committed))
                .or(() -> classicGroup(groupId, committed))
                .or(() -> offsetsOnlyGroup(groupId, committed))
                .orElseThrow(() -> notFound(groupId))
                .setGroupId(groupId);
    }

    /** Throws if there is no such group. This is cheaper than {@link #describe}, which also builds the assignments. */
    void requireExists(String groupId, long committed) {
        if (groups.stateOfModernGroup(groupId, committed).isEmpty()
                && findClassic(groupId, committed).isEmpty()
                && offsetsOnlyGroup(groupId, committed).isEmpty()) {
            throw notFound(groupId);
        }
    }

    private static GroupIdNotFoundException notFound(String groupId) {
        return new GroupIdNotFoundException("there is no group " + groupId);
    }

    /** Whether every member of a consumer group or a streams group has its target assignment. */
    boolean isStable(String groupId) {
        return groups.stateOfModernGroup(groupId, Long.MAX_VALUE)
                .map(GroupDescriber::state)
                .filter(one -> one == GroupState.GROUP_STATE_STABLE || one == GroupState.GROUP_STATE_EMPTY)
                .isPresent();
    }

    boolean hasMembers(String groupId) {
        return !index.members(groupId).isEmpty() || classicMemberCount(groupId, Long.MAX_VALUE) > 0;
    }

    private Optional<GroupInfo.Builder> consumerGroup(String groupId, long committed) {
        return Optional.of(library.consumerGroupDescribe(List.of(groupId), committed)
                        .get(0))
                .filter(group -> group.errorCode() == Errors.NONE.code())
                .map(group -> GroupInfo.newBuilder()
                        .setState(state(group.groupState()))
                        .setGroupEpoch(group.groupEpoch())
                        .setAssignor(group.assignorName())
                        .addAllMembers(sorted(group.members().stream().map(member -> consumer(groupId, member)))));
    }

    private GroupMember consumer(String groupId, ConsumerGroupDescribeResponseData.Member member) {
        GroupMember.Builder result = member(
                        member.memberId(), member.instanceId(), member.clientId(), member.clientHost())
                .setMemberEpoch(member.memberEpoch())
                .setSubscription(Subscription.newBuilder()
                        .addAllTopics(Objects.requireNonNullElse(member.subscribedTopicNames(), List.of()))
                        .setPattern(Objects.requireNonNullElse(member.subscribedTopicRegex(), "")))
                .addAllAssigned(partitions(member.assignment()))
                .addAllTarget(partitions(member.targetAssignment()));
        LastHeartbeat last = heartbeats.get(new MemberKey(groupId, member.memberId()));
        if (last != null) {
            result.setHeartbeatAgeMs(Math.max(0, time.hiResClockMs() - last.atMs()))
                    .addAllProgress(last.progress())
                    .setIdleMs(last.idleMs())
                    .setProgressTimeoutMs(last.progressTimeoutMs());
        }
        return result.build();
    }

    private List<AssignedTopic> partitions(ConsumerGroupDescribeResponseData.Assignment assignment) {
        Set<PartitionId> partitions = new HashSet<>();
        assignment.topicPartitions().forEach(topic -> GroupIndex.add(topic.topicId(), topic.partitions(), partitions));
        return Assignments.byTopic(partitions, image.get());
    }

    private Optional<GroupInfo.Builder> queue(String groupId, long committed) {
        var group = library.shareGroupDescribe(List.of(groupId), committed).get(0);
        if (group.errorCode() != Errors.NONE.code()) {
            return Optional.empty();
        }
        Stream<GroupMember> members = group.members().stream().map(member -> {
            Set<PartitionId> partitions = new HashSet<>();
            member.assignment()
                    .topicPartitions()
                    .forEach(topic -> GroupIndex.add(topic.topicId(), topic.partitions(), partitions));
            List<AssignedTopic> assigned = Assignments.byTopic(partitions, image.get());
            return member(member.memberId(), null, member.clientId(), member.clientHost())
                    .setMemberEpoch(member.memberEpoch())
                    .setSubscription(Subscription.newBuilder().addAllTopics(member.subscribedTopicNames()))
                    .addAllAssigned(assigned)
                    .addAllTarget(assigned)
                    .build();
        });
        return Optional.of(GroupInfo.newBuilder()
                .setQueue(true)
                .setState(state(group.groupState()))
                .setGroupEpoch(group.groupEpoch())
                .setAssignor(group.assignorName())
                .addAllMembers(sorted(members)));
    }

    private Optional<GroupInfo.Builder> streamsGroup(String groupId, long committed) {
        var group = library.streamsGroupDescribe(List.of(groupId), committed)
                .describedGroups()
                .get(0);
        if (group.errorCode() != Errors.NONE.code()) {
            return Optional.empty();
        }
        Map<String, List<String>> sources = new HashMap<>();
        if (group.topology() != null && group.topology().subtopologies() != null) {
            group.topology().subtopologies().forEach(one -> sources.put(one.subtopologyId(), sourceTopics(one)));
        }
        // All members of a streams group have the same subscription, so build it once.
        Subscription subscription = Subscription.newBuilder()
                .addAllTopics(sources.values().stream()
                        .flatMap(List::stream)
                        .distinct()
                        .sorted()
                        .toList())
                .build();
        Stream<GroupMember> members = group.members().stream()
                .map(member -> member(member.memberId(), member.instanceId(), member.clientId(), member.clientHost())
                        .setMemberEpoch(member.memberEpoch())
                        .setSubscription(subscription)
                        .addAllAssigned(taskPartitions(member.assignment().activeTasks(), sources))
                        .addAllTarget(taskPartitions(member.targetAssignment().activeTasks(), sources))
                        .build());
        return Optional.of(GroupInfo.newBuilder()
                .setState(state(group.groupState()))
                .setGroupEpoch(group.groupEpoch())
                .setAssignor(STREAMS_ASSIGNOR)
                .addAllMembers(sorted(members)));
    }

    private static List<String> sourceTopics(Subtopology subtopology) {
        return Stream.concat(
                        subtopology.sourceTopics().stream(),
                        subtopology.repartitionSourceTopics().stream().map(TopicInfo::name))
                .toList();
    }

    /**
     * Returns the partitions that the given tasks read. Task N reads partition N of each source topic of its
     * subtopology, if that partition exists.
     */
    private List<AssignedTopic> taskPartitions(List<TaskIds> tasks, Map<String, List<String>> sources) {
        MetadataImage topics = image.get();
        Set<PartitionId> partitions = new HashSet<>();
        for (TaskIds ids : tasks) {
            for (String topic : sources.getOrDefault(ids.subtopologyId(), List.of())) {
                ids.partitions().forEach(task -> topics.partition(topic, task).ifPresent(partitions::add));
            }
        }
        return Assignments.byTopic(partitions, topics);
    }

    private Optional<GroupInfo.Builder> classicGroup(String groupId, long committed) {
        return findClassic(groupId, committed).map(group -> {
            var result =
                    GroupInfo.newBuilder().setState(state(group.groupState())).setAssignor(group.protocolData());
            for (var member : group.members()) {
                List<AssignedTopic> assigned = group.protocolType().equals(ConsumerProtocol.PROTOCOL_TYPE)
                        ? classicAssignment(member.memberAssignment())
                        : List.of();
                result.addMembers(
                        member(member.memberId(), member.groupInstanceId(), member.clientId(), member.clientHost())
                                .setSubscription(Subscription.getDefaultInstance())
                                .addAllAssigned(assigned)
                                .addAllTarget(assigned));
            }
            return result;
        });
    }

    private int classicMemberCount(String groupId, long committed) {
        return findClassic(groupId, committed)
                .map(group -> group.members().size())
                .orElse(0);
    }

    private Optional<DescribeGroupsResponseData.DescribedGroup> findClassic(String groupId, long committed) {
        var context = SdkRequestContext.of(ApiKeys.DESCRIBE_GROUPS);
        return Optional.of(library.describeGroups(context, List.of(groupId), committed)
                        .get(0))
                .filter(group -> group.errorCode() == Errors.NONE.code()
                        && !group.groupState().equals("Dead")
                        && !(group.members().isEmpty() && group.protocolType().isEmpty()));
    }

    /**
     * Parses a classic member's assignment; empty if it is unreadable. The group's leader wrote these bytes, and the
     * coordinator has not validated them.
     */
    private List<AssignedTopic> classicAssignment(byte[] bytes) {
        try {
            return bytes.length == 0
                    ? List.of()
                    : existing(ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(bytes))
                            .partitions());
        } catch (SchemaException unreadable) {
            return List.of();
        }
    }

    /** Describes a group that has committed offsets but never had members. The Kafka library does not describe it. */
    private Optional<GroupInfo.Builder> offsetsOnlyGroup(String groupId, long committed) {
        return offsets.all(groupId, Optional.empty(), committed).isEmpty()
                ? Optional.empty()
                : Optional.of(GroupInfo.newBuilder().setState(GroupState.GROUP_STATE_EMPTY));
    }

    private List<AssignedTopic> existing(List<TopicPartition> partitions) {
        Set<PartitionId> ids = new HashSet<>();
        for (TopicPartition one : partitions) {
            image.get().partition(one.topic(), one.partition()).ifPresent(ids::add);
        }
        return Assignments.byTopic(ids, image.get());
    }

    private static GroupMember.Builder member(
            String memberId, @Nullable String instanceId, String clientId, String host) {
        return GroupMember.newBuilder()
                .setMemberId(memberId)
                .setInstanceId(Objects.requireNonNullElse(instanceId, ""))
                .setClientId(clientId)
                .setHost(host)
                .setHeartbeatAgeMs(-1);
    }

    private static List<GroupMember> sorted(Stream<GroupMember> members) {
        return members.sorted(Comparator.comparing(GroupMember::getClientId).thenComparing(GroupMember::getMemberId))
                .toList();
    }

    private static GroupState state(String libraryState) {
        return switch (libraryState) {
            case "Stable" -> GroupState.GROUP_STATE_STABLE;
            case "Assigning", "CompletingRebalance", "NotReady" -> GroupState.GROUP_STATE_ASSIGNING;
            case "Reconciling", "PreparingRebalance" -> GroupState.GROUP_STATE_RECONCILING;
            default -> GroupState.GROUP_STATE_EMPTY;
        };
    }
}
