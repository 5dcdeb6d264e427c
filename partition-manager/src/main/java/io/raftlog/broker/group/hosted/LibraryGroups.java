package io.raftlog.broker.group.hosted;

import io.raftlog.metadata.MetadataImage;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.GroupMetadataManager;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.apache.kafka.coordinator.group.classic.ClassicGroupMember;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyValue.Subtopology;
import org.apache.kafka.coordinator.group.generated.StreamsGroupTopologyValue.TopicInfo;
import org.apache.kafka.coordinator.group.modern.consumer.ConsumerGroup;
import org.apache.kafka.coordinator.group.modern.share.ShareGroup;
import org.apache.kafka.coordinator.group.streams.MemberTaskOffsets;
import org.apache.kafka.coordinator.group.streams.StreamsGroup;
import org.apache.kafka.coordinator.group.streams.StreamsTopology;
import org.jspecify.annotations.Nullable;

/**
 * Measures the Kafka library's state that cannot be derived from the records: the tasks of streams groups with their
 * offsets, and the members of classic groups. The records miss some classic members, because these are written only when a rebalance
 * completes. The library has no accessor for its groups, so this class reads private fields.
 *
 * <p>Confined to the coordinator's thread.
 */
final class LibraryGroups {
    /** The estimated heap bytes of a classic member, without its strings and metadata. */
    static final int MEMBER_BYTES = 2 * RecordCosts.MEMBER_BYTES;

    /** The estimated heap bytes of a task's offset, without its subtopology id. It may have a map of its own. */
    private static final int TASK_OFFSET_BYTES = 256;

    private static final Field MANAGER = field(GroupCoordinatorShard.class, "groupMetadataManager");
    private static final Field TASK_OFFSETS = field(StreamsGroup.class, "taskOffsets");

    private final GroupMetadataManager groups;

    /**
     * The heap bytes charged for each pending member (KIP-394). The Kafka library does not expose the ids of pending
     * members, so each is charged as much as the largest recent joining member.
     */
    private long pendingMemberBytes;

    LibraryGroups(GroupCoordinatorShard library) {
        groups = (GroupMetadataManager) read(MANAGER, library);
    }

    private static Field field(Class<?> owner, String name) {
        try {
            Field field = owner.getDeclaredField(name);
            field.setAccessible(true);
            return field;
        } catch (NoSuchFieldException e) {
            throw new IllegalStateException("this version of Kafka's coordinator library is not supported", e);
        }
    }

    private static Object read(Field field, Object owner) {
        try {
            return Objects.requireNonNull(field.get(owner));
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("cannot read " + field, e);
        }
    }

    int count() {
        return groups.groupIds().size();
    }

    Set<String> ids() {
        return groups.groupIds();
    }

    boolean exists(String groupId) {
        return groups.groupIds().contains(groupId);
    }

    @Nullable
    Group find(String groupId) {
        return exists(groupId) ? groups.group(groupId) : null;
    }

    boolean isQueue(String groupId) {
        return find(groupId) instanceof ShareGroup;
    }

    /** The state of a consumer group, a streams group or a queue at an offset of the group log. */
    Optional<String> stateOfModernGroup(String groupId, long committed) {
        try {
            Group group = groups.group(groupId, committed);
            return group instanceof ConsumerGroup || group instanceof StreamsGroup || group instanceof ShareGroup
                    ? Optional.of(group.stateAsString(committed))
                    : Optional.empty();
        } catch (GroupIdNotFoundException absent) {
            return Optional.empty();
        }
    }

    /**
     * Estimates the heap bytes that a join adds. Also updates {@link #pendingMemberBytes}, in case the client gets a
     * member id but never completes the join.
     */
    long bytesOfJoin(String clientId, JoinGroupRequestData request) {
        long bytes = bytesOfMember(request.groupId(), clientId, Optional.ofNullable(request.groupInstanceId()));
        pendingMemberBytes = Math.max(pendingMemberBytes, bytes);
        return bytes + request.protocolType().length() + bytesOf(request.protocols());
    }

    /** Estimates the heap bytes of a group that has no records. Only its id is counted, at two bytes per character. */
    static long bytesOfGroup(String groupId) {
        return 2L * groupId.length();
    }

    /**
     * Estimates the heap of all classic groups with their members, and of the offsets of tasks. It visits every group.
     *
     * @param hasRecords whether a group has records in the coordinator's log. If so, the group itself is already
     *     counted with those records, and only its members are counted here. A group without records can be left in
     *     memory by a refused commit
     */
    long unrecordedBytes(Predicate<String> hasRecords) {
        long bytes = 0;
        boolean pending = false;
        for (String groupId : groups.groupIds()) {
            bytes += unrecordedBytesOf(groupId, hasRecords);
            pending |= groups.group(groupId) instanceof ClassicGroup group && group.numPendingJoinMembers() > 0;
        }
        pendingMemberBytes = pending ? pendingMemberBytes : 0;
        return bytes;
    }

    /** One group's part of {@link #unrecordedBytes}. */
    long unrecordedBytesOf(String groupId, Predicate<String> hasRecords) {
        return switch (groups.group(groupId)) {
            case ClassicGroup group -> (hasRecords.test(groupId) ? 0 : bytesOfGroup(groupId)) + bytesOfMembers(group);
            case StreamsGroup group -> trimTaskOffsets(group);
            default -> 0;
        };
    }

    /** Estimates the heap bytes that the offsets of tasks in a heartbeat add. */
    static long bytesOfTaskOffsets(StreamsGroupHeartbeatRequestData request) {
        return bytesOfEntry(request.memberId())
                + Stream.of(request.taskOffsets(), request.taskEndOffsets())
                        .filter(Objects::nonNull)
                        .flatMap(Collection::stream)
                        .mapToLong(offset -> bytesOfEntry(offset.subtopologyId()))
                        .sum();
    }

    /**
     * Removes the offsets of tasks that belong to no member, and estimates the heap bytes of the others. The Kafka
     * library stores them before a join can be refused, and does not roll them back.
     */
    private static long trimTaskOffsets(StreamsGroup group) {
        ((Map<?, ?>) read(TASK_OFFSETS, group)).keySet().removeIf(id -> !group.hasMember((String) id));
        long bytes = 0;
        for (Map.Entry<String, MemberTaskOffsets> member : group.taskOffsets().entrySet()) {
            bytes += bytesOfEntry(member.getKey())
                    + Stream.of(
                                    member.getValue().taskOffsets(),
                                    member.getValue().taskEndOffsets())
                            .flatMap(offsets -> offsets.entrySet().stream())
                            .mapToLong(tasks -> bytesOfEntry(tasks.getKey())
                                    * tasks.getValue().size())
                            .sum();
        }
        return bytes;
    }

    private static long bytesOfEntry(String id) {
        return TASK_OFFSET_BYTES + 2L * id.length();
    }

    private long bytesOfMembers(ClassicGroup group) {
        long bytes = group.numPendingJoinMembers() * pendingMemberBytes;
        for (ClassicGroupMember member : group.allMembers()) {
            bytes += bytesOfMember(group.groupId(), member.clientId(), member.groupInstanceId())
                    + member.protocolType().length()
                    + bytesOf(member.supportedProtocols());
        }
        return bytes;
    }

    /**
     * Estimates the heap of a classic member. The ids count several times: the member id contains the client id or the
     * instance id, and the key of the member's timer contains the group id and the member id.
     */
    private static long bytesOfMember(String groupId, String clientId, Optional<String> instanceId) {
        return MEMBER_BYTES
                + 2L * groupId.length()
                + 4L * (clientId.length() + instanceId.orElse("").length());
    }

    private static long bytesOf(Collection<JoinGroupRequestProtocol> protocols) {
        long bytes = 0;
        int topics = 0;
        for (JoinGroupRequestProtocol protocol : protocols) {
            byte[] metadata = protocol.metadata();
            bytes += RecordCosts.TOPIC_BYTES + protocol.name().length() + metadata.length;
            // A consumer's metadata begins with its version and its number of topics. Take the maximum over the
            // protocols, not the sum, because the Kafka library parses the topics of only one protocol.
            if (metadata.length >= Short.BYTES + Integer.BYTES) {
                int announced = ByteBuffer.wrap(metadata).getInt(Short.BYTES);
                topics = Math.max(topics, announced <= metadata.length / Short.BYTES ? announced : 0);
            }
        }
        return bytes + (long) topics * RecordCosts.TOPIC_BYTES / 2;
    }

    /**
     * Counts the (task, source topic) pairs that the group would have after this heartbeat, given the topics that exist
     * now. The count measures work: each pair is visited to describe the group, and to list the partitions of the
     * members' endpoints.
     */
    long taskInputs(StreamsGroupHeartbeatRequestData request, MetadataImage image) {
        Optional<StreamsTopology> stored =
                find(request.groupId()) instanceof StreamsGroup group ? group.topology() : Optional.empty();
        return Stream.concat(
                        stored.stream(),
                        Stream.ofNullable(request.topology()).map(StreamsTopology::fromHeartbeatRequest))
                .mapToLong(topology -> topology.subtopologies().values().stream()
                        .mapToLong(subtopology -> tasks(subtopology, image)
                                * (subtopology.sourceTopics().size()
                                        + subtopology.repartitionSourceTopics().size()))
                        .sum())
                .max()
                .orElse(0);
    }

    private static long tasks(Subtopology subtopology, MetadataImage image) {
        return Stream.concat(
                        subtopology.sourceTopics().stream(),
                        subtopology.repartitionSourceTopics().stream().map(TopicInfo::name))
                .flatMap(name -> image.topic(name).stream())
                .mapToLong(topic -> topic.partitions().size())
                .max()
                .orElse(0);
    }
}
