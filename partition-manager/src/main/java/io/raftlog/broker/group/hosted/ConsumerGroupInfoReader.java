package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.ConsumerGroupInfo.Listed;
import io.raftlog.broker.group.ConsumerGroupInfo.Member;
import io.raftlog.broker.group.ConsumerGroupInfo.State;
import io.raftlog.broker.group.GroupHeartbeats.Subscription;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.model.PartitionId;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;

/**
 * Reads descriptions of groups from the coordinator's state.
 *
 * <p>Confined to the coordinator's thread.
 */
record ConsumerGroupInfoReader(
        GroupCoordinatorShard library,
        GroupIndex index,
        MemberLiveness liveness,
        ShardOffsets offsets,
        ClassicGroupInfoReader classicGroups,
        StreamsGroupInfoReader streamsGroups) {
    /** @param state of a group that is there */
    record Seen(State state, int epoch, String assignor, List<Member> members) {}

    List<Listed> list(long committed) {
        return library.listGroups(List.of(), List.of(), committed).stream()
                .map(group -> new Listed(
                        group.groupId(),
                        state(group.groupState()),
                        classicGroups
                                .size(group, committed)
                                .orElseGet(() -> index.members(group.groupId()).size())))
                .sorted(Comparator.comparing(Listed::groupId))
                .toList();
    }

    /** Throws {@link GroupIdNotFoundException} if there is no such group. */
    Seen describe(String groupId, long committed) {
        Optional<DescribedGroup> found = find(groupId, committed);
        if (found.isEmpty()) {
            return streamsGroups
                    .describe(groupId, committed)
                    .or(() -> classicGroups.describe(groupId, committed))
                    .orElseGet(() -> {
                        requireOffsets(groupId, committed);
                        return new Seen(State.EMPTY, 0, "", List.of());
                    });
        }
        DescribedGroup group = found.get();
        return new Seen(
                state(group.groupState()),
                group.groupEpoch(),
                group.assignorName(),
                group.members().stream()
                        .map(member -> member(groupId, member))
                        .sorted(Comparator.comparing(Member::clientId).thenComparing(Member::memberId))
                        .toList());
    }

    /** Throws {@link GroupIdNotFoundException} if there is no such group. */
    void require(String groupId, long committed) {
        describe(groupId, committed);
    }

    boolean stable(String groupId) {
        return find(groupId, Long.MAX_VALUE)
                .map(group -> state(group.groupState()))
                .or(() -> streamsGroups.describe(groupId, Long.MAX_VALUE).map(Seen::state))
                .filter(state -> state == State.STABLE || state == State.EMPTY)
                .isPresent();
    }

    private Optional<DescribedGroup> find(String groupId, long committed) {
        DescribedGroup group =
                library.consumerGroupDescribe(List.of(groupId), committed).get(0);
        return group.errorCode() == Errors.NONE.code() ? Optional.of(group) : Optional.empty();
    }

    /** The library does not describe groups that only have offsets, committed by callers that are not members. */
    private void requireOffsets(String groupId, long committed) {
        if (offsets.all(groupId, Optional.empty(), committed).isEmpty()) {
            throw new GroupIdNotFoundException("there is no group " + groupId);
        }
    }

    private Member member(String groupId, ConsumerGroupDescribeResponseData.Member member) {
        MemberKey key = new MemberKey(groupId, member.memberId());
        return new Member(
                member.memberId(),
                member.instanceId() == null ? "" : member.instanceId(),
                member.clientId(),
                member.clientHost(),
                member.memberEpoch(),
                new Subscription(
                        member.subscribedTopicNames() == null ? List.of() : member.subscribedTopicNames(),
                        member.subscribedTopicRegex() == null ? "" : member.subscribedTopicRegex()),
                partitions(member.assignment()),
                partitions(member.targetAssignment()),
                liveness.quietMs(key),
                liveness.progress(key),
                liveness.activity(key));
    }

    private static Set<PartitionId> partitions(ConsumerGroupDescribeResponseData.Assignment assignment) {
        Set<PartitionId> partitions = new HashSet<>();
        assignment.topicPartitions().forEach(topic -> GroupIndex.add(topic.topicId(), topic.partitions(), partitions));
        return partitions;
    }

    /** @param library the state of a group of any protocol */
    static State state(String library) {
        return switch (library) {
            case "Stable" -> State.STABLE;
            case "Assigning", "CompletingRebalance", "NotReady" -> State.ASSIGNING;
            case "Reconciling", "PreparingRebalance" -> State.RECONCILING;
            default -> State.EMPTY;
        };
    }
}
