package io.raftlog.broker.group.hosted;

import com.google.re2j.PatternSyntaxException;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.Patterns;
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
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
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
 * Guards against requests that would cause an internal error in the Kafka library, given the current state of their
 * group. Checks that need only the request are in {@link HeartbeatValidator}.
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

    /**
     * The number of join requests for consumer groups and streams groups that this class has passed on to the Kafka
     * library.
     */
    long joins() {
        return joins;
    }

    void validateJoin(JoinGroupRequestData request) {
        Group group = groups.find(request.groupId());
        // Refuse a member that rejoins an empty consumer or streams group. Otherwise the library would remove the group
        // from memory, reject the member, and never write the group's tombstones. A group of another type could then be
        // written with the same id, and no coordinator could load the log.
        boolean rejoinsEmptyGroup = !request.memberId().isEmpty()
                && (group instanceof ConsumerGroup || group instanceof StreamsGroup)
                && group.isEmpty();
        // Also refuse a static join with the id of a pending member, because only a dynamic member can be pending
        // (KIP-394).
        boolean isStaticAndPending = request.groupInstanceId() != null
                && group instanceof ClassicGroup classic
                && classic.isPendingMember(request.memberId());
        if (rejoinsEmptyGroup || isStaticAndPending) {
            throw Errors.UNKNOWN_MEMBER_ID.exception();
        }
    }

    /**
     * Whether a JoinGroup request comes from a static member. A member stays static even if it rejoins without its
     * instance id.
     */
    boolean isStatic(JoinGroupRequestData request) {
        Group group = groups.find(request.groupId());
        String id = request.memberId();
        return request.groupInstanceId() != null
                || (group instanceof ClassicGroup classic
                        && classic.hasMember(id)
                        && classic.member(id).isStaticMember())
                // Check consumer groups too, because a consumer group can be downgraded to a classic group.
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

    /**
     * Throws unless the member has usable metadata for the group's selected protocol. The Kafka library reads that
     * metadata when it upgrades a classic group to a consumer group.
     */
    private static void requireUpgradable(ClassicGroup group, ClassicGroupMember member) {
        if (group.protocolName().map(member.supportedProtocols()::find).isEmpty()) {
            // The coordinator is not loading. This error is used because clients retry after it.
            throw new CoordinatorLoadInProgressException(
                    "the classic group is selecting its protocol; try again shortly");
        }
        // The member's protocol metadata (its subscription) must begin with a valid version number, because the Kafka
        // library encodes the member's assignments in that version after the upgrade.
        byte[] metadata = member.supportedProtocols().iterator().next().metadata();
        if (metadata.length < Short.BYTES || metadata[0] < 0) {
            throw new GroupIdNotFoundException("the classic group cannot be upgraded: a subscription is malformed");
        }
    }

    /**
     * Refuses the upgrade to a consumer group unless each assigned partition exists and has only one owner. A classic
     * group does not guarantee this, because its leader may assign anything.
     */
    private void requireValidAssignments(ClassicGroup group) {
        Set<PartitionId> assigned = new HashSet<>();
        for (ClassicGroupMember member : group.allMembers()) {
            for (TopicPartition partition : assignmentOf(member)) {
                // An unknown topic needs no check, because the Kafka library ignores it.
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
     * Returns the member's assigned partitions, or an empty list if the assignment is absent or malformed. Kafka's
     * coordinator refuses a malformed one itself.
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
     * Runs a streams heartbeat. If a topic of the topology is missing, the Kafka library throws while it lists the
     * partitions of the members' endpoints. The library skips that list if the request has the group's current endpoint
     * epoch. This method therefore retries a failed heartbeat with that epoch. The retry is safe, because the failed
     * attempt wrote no record.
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
            // Try the group's next endpoint epoch as well as its current one, because the heartbeat itself increments
            // the endpoint epoch if it changes the tasks of a member with an endpoint.
            for (int expected : List.of(epoch + 1, epoch)) {
                try {
                    var result = library.streamsGroupHeartbeat(
                            context, request.duplicate().setEndpointInformationEpoch(expected));
                    // Return the member's old endpoint epoch, so that the member still counts as out of date. The
                    // library then sends it the endpoints' partitions once the missing topics exist.
                    result.response().data().setEndpointInformationEpoch(request.endpointInformationEpoch());
                    return result;
                } catch (RuntimeException again) {
                    requireEndpointFailure(again);
                }
            }
            throw first;
        }
    }

    CoordinatorResult<ShareGroupHeartbeatResponseData, CoordinatorRecord> shareHeartbeat(
            AuthorizableRequestContext context, ShareGroupHeartbeatRequestData request) {
        joins += request.memberEpoch() == 0 ? 1 : 0;
        var result = library.shareGroupHeartbeat(context, request);
        return CoordinatorResults.withResponse(result, result.response().getKey());
    }

    /** The topics of a streams group's topology; none if there is no such group. */
    Stream<String> topologyTopics(String groupId) {
        return groups.find(groupId) instanceof StreamsGroup group
                ? group.topology().stream().flatMap(topology -> topology.requiredTopics().stream())
                : Stream.empty();
    }

    private static void requireEndpointFailure(RuntimeException failure) {
        if (Stream.of(failure.getStackTrace())
                .noneMatch(frame -> frame.getClassName().equals(EndpointToPartitionsManager.class.getName()))) {
            throw failure;
        }
    }
}
