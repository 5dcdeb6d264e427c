package io.raftlog.client.internal.admin;

import com.google.protobuf.ByteString;
import io.raftlog.client.admin.GroupDescription;
import io.raftlog.client.admin.GroupLag;
import io.raftlog.client.admin.GroupLagListing;
import io.raftlog.client.admin.GroupRebalance;
import io.raftlog.client.admin.GroupState;
import io.raftlog.client.admin.InFlightRecord;
import io.raftlog.client.admin.OffsetReset;
import io.raftlog.client.admin.QueueCounts;
import io.raftlog.client.internal.routing.ClientWire;
import io.raftlog.model.TopicPartition;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.AssignedTopic;
import io.raftlog.protocol.v1.GetGroupLagResponse;
import io.raftlog.protocol.v1.GroupInfo;
import io.raftlog.protocol.v1.GroupMember;
import io.raftlog.protocol.v1.MemberProgress;
import io.raftlog.protocol.v1.OffsetMove;
import io.raftlog.protocol.v1.PartitionLag;
import io.raftlog.protocol.v1.Rebalance;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** Translates the coordinator's responses about groups to values of the admin API. */
final class GroupDescriptions {
    private static final Comparator<TopicPartition> BY_NAME =
            Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

    private GroupDescriptions() {}

    static GroupState state(io.raftlog.protocol.v1.GroupState state) {
        return switch (state) {
            case GROUP_STATE_EMPTY -> GroupState.EMPTY;
            case GROUP_STATE_ASSIGNING -> GroupState.ASSIGNING;
            case GROUP_STATE_RECONCILING -> GroupState.RECONCILING;
            case GROUP_STATE_STABLE -> GroupState.STABLE;
            case GROUP_STATE_UNSPECIFIED, UNRECOGNIZED -> GroupState.UNKNOWN;
        };
    }

    static GroupDescription group(GroupInfo group) {
        return new GroupDescription(
                group.getGroupId(),
                state(group.getState()),
                group.getGroupEpoch(),
                group.getAssignor(),
                group.getCoordinatorId(),
                Duration.ofMillis(group.getHeartbeatIntervalMs()),
                Duration.ofMillis(group.getSessionTimeoutMs()),
                group.getMembersList().stream().map(GroupDescriptions::member).toList());
    }

    private static GroupDescription.Member member(GroupMember member) {
        Map<ByteString, String> topics = new HashMap<>();
        member.getAssignedList().forEach(topic -> topics.put(topic.getTopicId(), topic.getName()));
        List<InFlightRecord> inFlight = member.getProgressList().stream()
                .filter(progress -> topics.containsKey(progress.getPartition().getTopicId()))
                .flatMap(progress ->
                        inFlight(topics.getOrDefault(progress.getPartition().getTopicId(), ""), progress).stream())
                .toList();
        return new GroupDescription.Member(
                member.getMemberId(),
                text(member.getInstanceId()),
                member.getClientId(),
                member.getHost(),
                member.getMemberEpoch(),
                Set.copyOf(member.getSubscription().getTopicsList()),
                text(member.getSubscription().getPattern()),
                partitions(member.getAssignedList()),
                partitions(member.getTargetList()),
                time(member.getHeartbeatAgeMs()),
                Duration.ofMillis(member.getIdleMs()),
                member.getProgressTimeoutMs() > 0 ? time(member.getProgressTimeoutMs()) : Optional.empty(),
                inFlight);
    }

    private static List<TopicPartition> partitions(List<AssignedTopic> topics) {
        List<TopicPartition> partitions = new ArrayList<>();
        topics.forEach(topic -> topic.getPartitionsList()
                .forEach(partition -> partitions.add(new TopicPartition(topic.getName(), partition))));
        partitions.sort(BY_NAME);
        return partitions;
    }

    private static Optional<InFlightRecord> inFlight(String topic, MemberProgress progress) {
        return progress.getInFlightOffset() < 0
                ? Optional.empty()
                : Optional.of(new InFlightRecord(
                        new TopicPartition(topic, progress.getPartition().getPartition()),
                        progress.getInFlightOffset(),
                        Duration.ofMillis(progress.getInFlightMs())));
    }

    /**
     * Throws if the entry of any group has an error. A node that has stopped being the coordinator reports its error in
     * each group's entry, not for the response as a whole.
     */
    static GetGroupLagResponse checkGroupErrors(GetGroupLagResponse response) {
        response.getGroupsList().forEach(ClientWire::checkError);
        return response;
    }

    /**
     * Translates the response for all groups. A group that was deleted during the request is left out. Throws if an entry
     * has a retriable error, as after a change of the coordinator.
     */
    static List<GroupLagListing> lagListings(GetGroupLagResponse response) {
        List<GroupLagListing> listings = new ArrayList<>();
        for (io.raftlog.protocol.v1.GroupLag lag : response.getGroupsList()) {
            if (!lag.hasError()) {
                listings.add(listing(lag));
                continue;
            }
            Refusal refusal = ClientWire.decode(lag.getError()).refusal();
            if (refusal.code().retriable()) {
                ClientWire.checkError(lag);
            } else if (refusal.code() != ErrorCode.UNKNOWN_GROUP) {
                listings.add(new GroupLagListing(
                        lag.getGroupId(),
                        GroupState.UNKNOWN,
                        0,
                        OptionalLong.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        List.of(),
                        refusal.toString(),
                        Optional.empty()));
            }
        }
        return List.copyOf(listings);
    }

    private static GroupLagListing listing(io.raftlog.protocol.v1.GroupLag lag) {
        return new GroupLagListing(
                lag.getGroupId(),
                state(lag.getState()),
                lag.getMembers(),
                offset(lag.getRecords()),
                time(lag.getBehindMs()),
                time(lag.getCaughtUpInMs()),
                lag.getTopicsList().stream()
                        .map(topic -> new GroupLagListing.TopicLag(
                                topic.getTopic(), offset(topic.getRecords()), time(topic.getBehindMs())))
                        .toList(),
                "",
                counts(lag.hasQueue(), lag.getQueue()));
    }

    static GroupLag lag(io.raftlog.protocol.v1.GroupLag lag) {
        return new GroupLag(
                lag.getGroupId(),
                state(lag.getState()),
                offset(lag.getRecords()),
                time(lag.getBehindMs()),
                time(lag.getCaughtUpInMs()),
                lag.getPartitionsList().stream()
                        .map(GroupDescriptions::partition)
                        .sorted(Comparator.comparing(GroupLag.Partition::partition, BY_NAME))
                        .toList(),
                counts(lag.hasQueue(), lag.getQueue()));
    }

    private static GroupLag.Partition partition(PartitionLag lag) {
        return new GroupLag.Partition(
                new TopicPartition(lag.getTopic(), lag.getPartition().getPartition()),
                offset(lag.getCommittedOffset()),
                offset(lag.getLogStartOffset()),
                offset(lag.getEndOffset()),
                offset(lag.getRecords()),
                time(lag.getBehindMs()),
                text(lag.getMemberId()),
                lag.hasProgress() ? inFlight(lag.getTopic(), lag.getProgress()) : Optional.empty(),
                lag.hasError() ? ClientWire.decode(lag.getError()).toString() : "",
                counts(lag.hasQueue(), lag.getQueue()));
    }

    private static Optional<QueueCounts> counts(boolean isQueue, io.raftlog.protocol.v1.QueueCounts counts) {
        return isQueue
                ? Optional.of(new QueueCounts(
                        counts.getWaiting(),
                        counts.getInFlight(),
                        counts.getDelayed(),
                        counts.getDead(),
                        counts.getUnlisted(),
                        counts.getDeleted(),
                        switch (counts.getLimit()) {
                            case LIMIT_RECORD_LOCKS -> QueueCounts.Limit.RECORD_LOCKS;
                            case LIMIT_HEAP -> QueueCounts.Limit.HEAP;
                            case LIMIT_UNSPECIFIED, UNRECOGNIZED -> QueueCounts.Limit.NONE;
                        },
                        counts.getRetentionPercent()))
                : Optional.empty();
    }

    static GroupRebalance rebalance(Rebalance rebalance) {
        return new GroupRebalance(
                Instant.ofEpochMilli(rebalance.getAtMs()),
                rebalance.getGroupEpoch(),
                switch (rebalance.getCause()) {
                    case REBALANCE_CAUSE_MEMBER_JOINED -> GroupRebalance.Cause.MEMBER_JOINED;
                    case REBALANCE_CAUSE_MEMBER_LEFT -> GroupRebalance.Cause.MEMBER_LEFT;
                    case REBALANCE_CAUSE_MEMBER_EXPIRED -> GroupRebalance.Cause.MEMBER_EXPIRED;
                    case REBALANCE_CAUSE_MEMBER_TOO_SLOW_TO_REVOKE -> GroupRebalance.Cause.MEMBER_TOO_SLOW_TO_REVOKE;
                    case REBALANCE_CAUSE_SUBSCRIPTION_CHANGED -> GroupRebalance.Cause.SUBSCRIPTION_CHANGED;
                    case REBALANCE_CAUSE_TOPICS_CHANGED -> GroupRebalance.Cause.TOPICS_CHANGED;
                    case REBALANCE_CAUSE_MEMBER_REPLACED -> GroupRebalance.Cause.MEMBER_REPLACED;
                    case REBALANCE_CAUSE_MEMBER_WITHOUT_PROGRESS -> GroupRebalance.Cause.MEMBER_WITHOUT_PROGRESS;
                    case REBALANCE_CAUSE_UNSPECIFIED, UNRECOGNIZED -> GroupRebalance.Cause.UNKNOWN;
                },
                text(rebalance.getMemberId()),
                rebalance.getInstanceId(),
                rebalance.getClientId(),
                rebalance.getDetail(),
                rebalance.getMembers(),
                rebalance.getPartitionsMoved(),
                time(rebalance.getSettledAfterMs()));
    }

    static List<OffsetReset.Move> moves(List<OffsetMove> moves) {
        return moves.stream()
                .map(move -> new OffsetReset.Move(
                        new TopicPartition(move.getTopic(), move.getPartition().getPartition()),
                        ClientWire.decode(move.getPartition()).topicId(),
                        offset(move.getFromOffset()),
                        offset(move.getToOffset()),
                        move.getLogStartOffset(),
                        move.getEndOffset(),
                        move.hasError() ? ClientWire.decode(move.getError()).toString() : ""))
                .sorted(Comparator.comparing(OffsetReset.Move::partition, BY_NAME))
                .toList();
    }

    private static Optional<String> text(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }

    private static Optional<Duration> time(long ms) {
        return ms < 0 ? Optional.empty() : Optional.of(Duration.ofMillis(ms));
    }

    private static OptionalLong offset(long offset) {
        return offset < 0 ? OptionalLong.empty() : OptionalLong.of(offset);
    }
}
