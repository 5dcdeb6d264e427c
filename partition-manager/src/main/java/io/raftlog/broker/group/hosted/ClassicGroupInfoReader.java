package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.ConsumerGroupInfo.Member;
import io.raftlog.broker.group.GroupHeartbeats.Activity;
import io.raftlog.broker.group.GroupHeartbeats.Origin;
import io.raftlog.broker.group.GroupHeartbeats.Subscription;
import io.raftlog.broker.group.hosted.ConsumerGroupInfoReader.Seen;
import io.raftlog.model.PartitionId;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.SchemaException;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;
import org.apache.kafka.coordinator.group.Group;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;

/**
 * Groups of Kafka clients that speak the classic protocol, as far as the coordinator knows them: what a member reads is
 * agreed on among the members.
 *
 * <p>Confined to the coordinator's thread.
 */
record ClassicGroupInfoReader(GroupCoordinatorShard library, Supplier<CoordinatorMetadataImage> topics) {
    private static final String CONSUMERS = "consumer";
    private static final long NOT_KNOWN = -1;

    /** Empty if there is no such group, or if it speaks another protocol. */
    Optional<Seen> describe(String groupId, long committed) {
        return find(groupId, committed)
                .map(group -> new Seen(
                        ConsumerGroupInfoReader.state(group.groupState()),
                        0,
                        group.protocolData(),
                        group.members().stream()
                                .map(member -> member(group, member))
                                .toList()));
    }

    /** How many members a listed group has; empty if it speaks another protocol. */
    OptionalInt size(ListedGroup group, long committed) {
        return group.groupType().equals(Group.GroupType.CLASSIC.toString())
                ? OptionalInt.of(find(group.groupId(), committed)
                        .map(described -> described.members().size())
                        .orElse(0))
                : OptionalInt.empty();
    }

    boolean hasMembers(String groupId) {
        return find(groupId, Long.MAX_VALUE)
                .filter(group -> !group.members().isEmpty())
                .isPresent();
    }

    private Optional<DescribedGroup> find(String groupId, long committed) {
        var origin = new Origin("raftlog", InetAddress.getLoopbackAddress());
        DescribedGroup group = library.describeGroups(
                        new RequestOrigin(origin, ApiKeys.DESCRIBE_GROUPS), List.of(groupId), committed)
                .get(0);
        boolean isThere = group.errorCode() == Errors.NONE.code()
                && !group.groupState().equals("Dead")
                && !(group.members().isEmpty() && group.protocolType().isEmpty());
        return isThere ? Optional.of(group) : Optional.empty();
    }

    private Member member(DescribedGroup group, DescribedGroupMember member) {
        Set<PartitionId> assigned =
                group.protocolType().equals(CONSUMERS) ? partitions(member.memberAssignment()) : Set.of();
        return new Member(
                member.memberId(),
                member.groupInstanceId() == null ? "" : member.groupInstanceId(),
                member.clientId(),
                member.clientHost(),
                0,
                new Subscription(List.of(), ""),
                assigned,
                assigned,
                NOT_KNOWN,
                List.of(),
                Activity.UNKNOWN);
    }

    /** Written by the member that led the rebalance, with names where the rest of the node has ids. */
    private Set<PartitionId> partitions(byte[] assignment) {
        Set<PartitionId> partitions = new HashSet<>();
        if (assignment.length == 0) {
            return partitions;
        }
        try {
            for (TopicPartition partition : ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(assignment))
                    .partitions()) {
                topics.get()
                        .topicMetadata(partition.topic())
                        .filter(topic -> partition.partition() >= 0 && partition.partition() < topic.partitionCount())
                        .ifPresent(topic ->
                                partitions.add(new PartitionId(TopicsImage.uuid(topic.id()), partition.partition())));
            }
        } catch (SchemaException unreadable) {
            return Set.of(); // A client may put in what it likes.
        }
        return partitions;
    }
}
