package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.GroupOffsets.MemberEpoch;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.runtime.RequestException;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;

/**
 * Reads committed offsets from the coordinator shard. The shard stores offsets by topic name, so this class also checks
 * the topic id: a recreated topic must not inherit the offsets of its predecessor.
 *
 * <p>Confined to the coordinator's thread.
 */
record ShardOffsets(GroupCoordinatorShard library, Supplier<MetadataImage> image) {
    /** The last written offsets of these partitions, including those that are still being replicated. */
    Map<PartitionId, Offset> of(String groupId, Collection<Offset> partitions) {
        Map<PartitionId, String> topicNames = new LinkedHashMap<>();
        partitions.forEach(offset -> topicNames.put(offset.partition(), offset.topic()));
        return fetch(groupId, Optional.empty(), topicNames, Long.MAX_VALUE);
    }

    /** Returns all of the group's committed offsets, except those of deleted topics. */
    Map<PartitionId, Offset> all(String groupId, Optional<MemberEpoch> member, long committed) {
        OffsetFetchResponseGroup named =
                library.fetchOffsets(request(groupId, member).setTopics(null), committed);
        Map<PartitionId, String> topicNames = new LinkedHashMap<>();
        named.topics()
                .forEach(topic -> image.get()
                        .topic(topic.name())
                        .ifPresent(known -> topic.partitions()
                                .forEach(partition -> topicNames.put(
                                        new PartitionId(known.id(), partition.partitionIndex()), topic.name()))));
        return fetch(groupId, member, topicNames, committed);
    }

    /**
     * Returns the latest offsets of the given partitions, ignoring deleted topics. Throws if one of them has a pending
     * transactional offset.
     */
    Map<PartitionId, Offset> stable(String groupId, Optional<MemberEpoch> member, Collection<PartitionId> partitions) {
        Map<PartitionId, String> topicNames = new LinkedHashMap<>();
        partitions.forEach(partition ->
                image.get().topic(partition.topicId()).ifPresent(topic -> topicNames.put(partition, topic.name())));
        OffsetFetchResponseGroup response = query(groupId, member, topicNames, Long.MAX_VALUE);
        for (OffsetFetchResponseTopics topic : response.topics()) {
            for (OffsetFetchResponsePartitions partition : topic.partitions()) {
                if (partition.errorCode() == Errors.UNSTABLE_OFFSET_COMMIT.code()) {
                    throw new RequestException(new Refusal(
                            ErrorCode.TRANSACTION_ENDING,
                            "an offset of " + topic.name() + "/" + partition.partitionIndex() + " in group \"" + groupId
                                    + "\" belongs to a transaction that has not ended",
                            "retry; see the transaction: raftlog transaction list"));
                }
            }
        }
        return found(response);
    }

    private Map<PartitionId, Offset> fetch(
            String groupId, Optional<MemberEpoch> member, Map<PartitionId, String> topicNames, long committed) {
        return found(query(groupId, member, topicNames, committed));
    }

    private OffsetFetchResponseGroup query(
            String groupId, Optional<MemberEpoch> member, Map<PartitionId, String> topicNames, long committed) {
        Map<Uuid, OffsetFetchRequestTopics> topics = new LinkedHashMap<>();
        topicNames.forEach((partition, name) -> topics.computeIfAbsent(
                        TopicsImage.uuid(partition.topicId()),
                        id -> new OffsetFetchRequestTopics().setName(name).setTopicId(id))
                .partitionIndexes()
                .add(partition.partition()));
        return library.fetchOffsets(request(groupId, member).setTopics(List.copyOf(topics.values())), committed);
    }

    private static Map<PartitionId, Offset> found(OffsetFetchResponseGroup response) {
        Map<PartitionId, Offset> found = new HashMap<>();
        response.topics()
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
