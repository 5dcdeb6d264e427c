package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.ConsumerGroupInfo.Member;
import io.raftlog.broker.group.GroupHeartbeats.Activity;
import io.raftlog.broker.group.GroupHeartbeats.Subscription;
import io.raftlog.broker.group.hosted.ConsumerGroupInfoReader.Seen;
import io.raftlog.model.PartitionId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Assignment;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TaskIds;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.TopicInfo;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;

/**
 * Describes streams groups (KIP-1071) in the terms of consumer groups. A member has the partitions that its active tasks
 * read: the task's partition of each source topic and repartition topic of its subtopology.
 *
 * <p>Confined to the coordinator's thread.
 */
record StreamsGroupInfoReader(GroupCoordinatorShard library, Supplier<CoordinatorMetadataImage> topics) {
    /** The library has one assignor for streams groups. */
    private static final String ASSIGNOR = "sticky";

    private static final long NOT_KNOWN = -1;

    /** Empty if there is no such streams group. */
    Optional<Seen> describe(String groupId, long committed) {
        DescribedGroup group =
                library.streamsGroupDescribe(List.of(groupId), committed).get(0);
        if (group.errorCode() != Errors.NONE.code()) {
            return Optional.empty();
        }
        Map<String, List<String>> sources = new HashMap<>();
        if (group.topology() != null && group.topology().subtopologies() != null) {
            group.topology().subtopologies().forEach(one -> sources.put(one.subtopologyId(), sources(one)));
        }
        return Optional.of(new Seen(
                ConsumerGroupInfoReader.state(group.groupState()),
                group.groupEpoch(),
                ASSIGNOR,
                group.members().stream()
                        .map(member -> member(member, sources))
                        .sorted(Comparator.comparing(Member::clientId).thenComparing(Member::memberId))
                        .toList()));
    }

    private static List<String> sources(Subtopology subtopology) {
        return Stream.concat(
                        subtopology.sourceTopics().stream(),
                        subtopology.repartitionSourceTopics().stream().map(TopicInfo::name))
                .toList();
    }

    private Member member(StreamsGroupDescribeResponseData.Member member, Map<String, List<String>> sources) {
        List<String> subscribed = sources.values().stream()
                .flatMap(List::stream)
                .distinct()
                .sorted()
                .toList();
        return new Member(
                member.memberId(),
                "",
                member.clientId(),
                member.clientHost(),
                member.memberEpoch(),
                new Subscription(subscribed, ""),
                partitions(member.assignment(), sources),
                partitions(member.targetAssignment(), sources),
                NOT_KNOWN,
                List.of(),
                Activity.UNKNOWN);
    }

    private Set<PartitionId> partitions(Assignment assignment, Map<String, List<String>> sources) {
        Set<PartitionId> partitions = new HashSet<>();
        for (TaskIds tasks : assignment.activeTasks()) {
            for (String name : sources.getOrDefault(tasks.subtopologyId(), List.of())) {
                // A subtopology has as many tasks as its largest topic has partitions.
                topics.get()
                        .topicMetadata(name)
                        .ifPresent(topic -> tasks.partitions().stream()
                                .filter(number -> number < topic.partitionCount())
                                .forEach(number ->
                                        partitions.add(new PartitionId(TopicsImage.uuid(topic.id()), number))));
            }
        }
        return partitions;
    }
}
