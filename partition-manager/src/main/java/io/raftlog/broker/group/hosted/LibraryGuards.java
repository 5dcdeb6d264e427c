package io.raftlog.broker.group.hosted;

import com.google.re2j.PatternSyntaxException;
import io.raftlog.broker.runtime.Patterns;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.SchemaException;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.classic.ClassicGroup;
import org.apache.kafka.coordinator.group.classic.ClassicGroupMember;
import org.apache.kafka.coordinator.group.modern.consumer.ConsumerGroup;
import org.apache.kafka.coordinator.group.streams.StreamsGroup;
import org.apache.kafka.coordinator.group.streams.StreamsGroupHeartbeatResult;
import org.apache.kafka.coordinator.group.streams.topics.EndpointToPartitionsManager;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;

/**
 * Avoids the internal errors of the Kafka library that depend on the state of a group. {@link HeartbeatValidator} avoids
 * those that depend only on the request.
 *
 * <p>Confined to the coordinator's thread.
 */
final class LibraryGuards {
    private final GroupCoordinatorShard library;
    private final LibraryGroups groups;
    private final Supplier<MetadataImage> image;
    private long joins;

    LibraryGuards(GroupCoordinatorShard library, Supplier<MetadataImage> image) {
        this.image = image;
        this.library = library;
        this.groups = new LibraryGroups(library);
    }

    /** The number of joins to consumer groups and streams groups that have reached the library. */
    long joins() {
        return joins;
    }

    void validateJoin(JoinGroupRequestData request) {
        Group group = groups.find(request.groupId());
        // If a member rejoined an empty consumer or streams group, the library would remove the group from memory,
        // refuse the member, and never write the group's tombstones. A group of another type could then be written with
        // the same id, and no coordinator could load the log.
        boolean rejoinsEmptyGroup = !request.memberId().isEmpty()
                && (group instanceof ConsumerGroup || group instanceof StreamsGroup)
                && group.isEmpty();
        // Only a dynamic member can be pending (KIP-394).
        boolean isStaticAndPending = request.groupInstanceId() != null
                && group instanceof ClassicGroup classic
                && classic.isPendingMember(request.memberId());
        if (rejoinsEmptyGroup || isStaticAndPending) {
            throw Errors.UNKNOWN_MEMBER_ID.exception();
        }
    }

    /** Whether a join is that of a static member. Such a member stays static if it rejoins without its instance id. */
    boolean isStatic(JoinGroupRequestData request) {
        Group group = groups.find(request.groupId());
        String id = request.memberId();
        return request.groupInstanceId() != null
                || (group instanceof ClassicGroup classic
                        && classic.hasMember(id)
                        && classic.member(id).isStaticMember())
                // A consumer group can become a classic group again.
                || (group instanceof ConsumerGroup modern
                        && modern.hasMember(id)
                        && modern.getOrMaybeCreateMember(id, false).instanceId() != null);
    }

    CoordinatorResult<ConsumerGroupHeartbeatResponseData, CoordinatorRecord> consumerHeartbeat(
            AuthorizableRequestContext context, ConsumerGroupHeartbeatRequestData request) {
        if (request.memberEpoch() == 0
                && groups.find(request.groupId()) instanceof ClassicGroup group
                && group.usesConsumerGroupProtocol()) {
            group.allMembers().forEach(member -> requireUpgradable(group, member));
            requireValidAssignments(group);
        }
        requireRoomForPattern(request);
        joins += request.memberEpoch() == 0 ? 1 : 0;
        return library.consumerGroupHeartbeat(context, request);
    }

    /**
     * Limits the total cost of a group's patterns. The library compiles them all at once, and matches them in one task
     * on a thread that all groups share. Without a limit, the patterns could exhaust the heap or block other groups for
     * hours.
     */
    private void requireRoomForPattern(ConsumerGroupHeartbeatRequestData request) {
        String pattern = Objects.requireNonNullElse(request.subscribedTopicRegex(), "");
        if (request.memberEpoch() >= 0
                && !pattern.isEmpty()
                && groups.find(request.groupId()) instanceof ConsumerGroup group
                && group.numSubscribedMembers(pattern) == 0) {
            try {
                Patterns.checkTotal(
                        Stream.concat(Stream.of(pattern), group.subscribedRegularExpressions().keySet().stream()));
            } catch (PatternSyntaxException e) {
                throw new InvalidRegularExpression(
                        "the subscription's pattern does not fit beside the group's others: " + e.getDescription());
            }
        }
    }

    /** An upgrade to a consumer group reads each member's metadata for the protocol that the group has selected. */
    private static void requireUpgradable(ClassicGroup group, ClassicGroupMember member) {
        if (group.protocolName().map(member.supportedProtocols()::find).isEmpty()) {
            // Clients retry after this error.
            throw new CoordinatorLoadInProgressException(
                    "the classic group is selecting its protocol; try again shortly");
        }
        // After the upgrade, the member's assignments are encoded in the version with which this metadata begins.
        byte[] metadata = member.supportedProtocols().iterator().next().metadata();
        if (metadata.length < Short.BYTES || metadata[0] < 0) {
            throw new GroupIdNotFoundException("the classic group cannot be upgraded: a subscription is malformed");
        }
    }

    /** A classic group's leader may assign anything, but a consumer group needs existing partitions with one owner. */
    private void requireValidAssignments(ClassicGroup group) {
        Set<PartitionId> assigned = new HashSet<>();
        for (ClassicGroupMember member : group.allMembers()) {
            for (TopicPartition partition : assignmentOf(member)) {
                // The library ignores unknown topics.
                RegisteredTopic topic = image.get().topic(partition.topic()).orElse(null);
                if (topic != null
                        && !(topic.hasPartition(partition.partition())
                                && assigned.add(topic.partitionId(partition.partition())))) {
                    throw new GroupIdNotFoundException("the classic group cannot be upgraded: " + partition
                            + " does not exist or is assigned twice");
                }
            }
        }
    }

    /**
     * Returns an empty list if the assignment is absent or malformed. Kafka's coordinator refuses a malformed one
     * itself.
     */
    private static List<TopicPartition> assignmentOf(ClassicGroupMember member) {
        try {
            return ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(member.assignment()))
                    .partitions();
        } catch (SchemaException e) {
            return List.of();
        }
    }

    /**
     * Runs a streams heartbeat. The library throws if it lists the partitions of the members' endpoints while a topic
     * of the topology is missing. It skips that list if the member already has the group's endpoint epoch, so this
     * method retries the heartbeat with that epoch. The retry is safe, because the failed attempt wrote no record.
     */
    CoordinatorResult<StreamsGroupHeartbeatResult, CoordinatorRecord> streamsHeartbeat(
            AuthorizableRequestContext context, StreamsGroupHeartbeatRequestData request) {
        joins += request.memberEpoch() == 0 ? 1 : 0;
        try {
            return library.streamsGroupHeartbeat(context, request);
        } catch (RuntimeException first) {
            requireEndpointFailure(first);
            int epoch =
                    groups.find(request.groupId()) instanceof StreamsGroup group ? group.endpointInformationEpoch() : 0;
            // The heartbeat increments the epoch if it changes the tasks of a member with an endpoint.
            for (int expected : List.of(epoch + 1, epoch)) {
                try {
                    var result = library.streamsGroupHeartbeat(
                            context, request.duplicate().setEndpointInformationEpoch(expected));
                    // The member keeps its old epoch, so that it gets the list once the topics exist.
                    result.response().data().setEndpointInformationEpoch(request.endpointInformationEpoch());
                    return result;
                } catch (RuntimeException again) {
                    requireEndpointFailure(again);
                }
            }
            throw first;
        }
    }

    private static void requireEndpointFailure(RuntimeException failure) {
        if (Stream.of(failure.getStackTrace())
                .noneMatch(frame -> frame.getClassName().equals(EndpointToPartitionsManager.class.getName()))) {
            throw failure;
        }
    }
}
