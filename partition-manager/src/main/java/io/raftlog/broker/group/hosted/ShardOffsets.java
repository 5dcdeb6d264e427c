package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.GroupHeartbeats.MemberEpoch;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetadataImage;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;

/**
 * Reads offsets from the library's shard. The library identifies topics by name. So that a new topic does not get the
 * offsets of a deleted one with the same name, the topic's id is checked here.
 *
 * <p>Confined to the coordinator's thread.
 */
record ShardOffsets(GroupCoordinatorShard library, Supplier<CoordinatorMetadataImage> image) {
    /** The last written offsets of these partitions, committed or not yet. */
    Map<PartitionId, Offset> of(String groupId, Collection<Offset> partitions) {
        Map<PartitionId, String> wanted = new LinkedHashMap<>();
        partitions.forEach(offset -> wanted.put(offset.partition(), offset.topic()));
        return fetch(groupId, Optional.empty(), wanted, Long.MAX_VALUE);
    }

    /** Empty if there is no topic of this name. */
    Optional<UUID> topicId(String name) {
        return image.get().topicMetadata(name).map(topic -> TopicsImage.uuid(topic.id()));
    }

    /** The offsets of all existing topics. */
    Map<PartitionId, Offset> all(String groupId, Optional<MemberEpoch> member, long committed) {
        OffsetFetchResponseGroup named =
                library.fetchOffsets(request(groupId, member).setTopics(null), committed);
        Map<PartitionId, String> wanted = new LinkedHashMap<>();
        named.topics()
                .forEach(topic -> image.get()
                        .topicMetadata(topic.name())
                        .ifPresent(known -> topic.partitions()
                                .forEach(partition -> wanted.put(
                                        new PartitionId(TopicsImage.uuid(known.id()), partition.partitionIndex()),
                                        topic.name()))));
        return fetch(groupId, member, wanted, committed);
    }

    /** The last written offsets of those partitions that exist. */
    Map<PartitionId, Offset> stable(String groupId, Optional<MemberEpoch> member, Collection<PartitionId> partitions) {
        Map<PartitionId, String> wanted = new LinkedHashMap<>();
        partitions.forEach(partition -> image.get()
                .topicMetadata(TopicsImage.uuid(partition.topicId()))
                .ifPresent(topic -> wanted.put(partition, topic.name())));
        OffsetFetchResponseGroup answer = ask(groupId, member, wanted, Long.MAX_VALUE);
        for (OffsetFetchResponseTopics topic : answer.topics()) {
            for (OffsetFetchResponsePartitions partition : topic.partitions()) {
                if (partition.errorCode() == Errors.UNSTABLE_OFFSET_COMMIT.code()) {
                    throw new GroupRefusedException(new Refusal(
                            ErrorCode.TRANSACTION_ENDING,
                            "an offset of " + topic.name() + "/" + partition.partitionIndex() + " in group \"" + groupId
                                    + "\" belongs to a transaction that has not ended",
                            "ask again; see the transaction: raftlog transaction list"));
                }
            }
        }
        return found(answer);
    }

    private Map<PartitionId, Offset> fetch(
            String groupId, Optional<MemberEpoch> member, Map<PartitionId, String> wanted, long committed) {
        return found(ask(groupId, member, wanted, committed));
    }

    private OffsetFetchResponseGroup ask(
            String groupId, Optional<MemberEpoch> member, Map<PartitionId, String> wanted, long committed) {
        Map<Uuid, OffsetFetchRequestTopics> topics = new LinkedHashMap<>();
        wanted.forEach((partition, name) -> topics.computeIfAbsent(
                        TopicsImage.uuid(partition.topicId()),
                        id -> new OffsetFetchRequestTopics().setName(name).setTopicId(id))
                .partitionIndexes()
                .add(partition.partition()));
        return library.fetchOffsets(request(groupId, member).setTopics(List.copyOf(topics.values())), committed);
    }

    private static Map<PartitionId, Offset> found(OffsetFetchResponseGroup answer) {
        Map<PartitionId, Offset> found = new HashMap<>();
        answer.topics()
                .forEach(topic -> topic.partitions().forEach(partition -> {
                    if (partition.committedOffset() >= 0) {
                        PartitionId id = new PartitionId(TopicsImage.uuid(topic.topicId()), partition.partitionIndex());
                        found.put(
                                id,
                                new Offset(
                                        id,
                                        topic.name(),
                                        partition.committedOffset(),
                                        partition.committedLeaderEpoch(),
                                        partition.metadata()));
                    }
                }));
        return found;
    }

    private static OffsetFetchRequestGroup request(String groupId, Optional<MemberEpoch> member) {
        return new OffsetFetchRequestGroup()
                .setGroupId(groupId)
                .setMemberId(member.map(one -> one.memberId().toString()).orElse(null))
                .setMemberEpoch(member.map(MemberEpoch::epoch).orElse(-1));
    }
}
