package io.raftlog.broker.group.hosted;

import io.raftlog.broker.group.Assignments;
import io.raftlog.broker.group.GroupOffsets.MemberEpoch;
import io.raftlog.broker.group.GroupOffsets.Offset;
import io.raftlog.broker.group.hosted.GroupIndex.MemberKey;
import io.raftlog.broker.runtime.Protos;
import io.raftlog.broker.transaction.TransactionalProducer;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.GroupHeartbeatRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Converts between the SDK's group messages and the Kafka messages that the coordinator library uses. */
final class KafkaMessages {
    private KafkaMessages() {}

    static ConsumerGroupHeartbeatRequestData heartbeat(GroupHeartbeatRequest request, MemberKey member) {
        var data = new ConsumerGroupHeartbeatRequestData()
                .setGroupId(member.groupId())
                .setMemberId(member.memberId())
                .setMemberEpoch(request.getMemberEpoch())
                .setInstanceId(request.getInstanceId().isEmpty() ? null : request.getInstanceId())
                .setRebalanceTimeoutMs(request.getRebalanceTimeoutMs() > 0 ? request.getRebalanceTimeoutMs() : -1);
        if (request.hasSubscription()) {
            data.setSubscribedTopicNames(List.copyOf(request.getSubscription().getTopicsList()))
                    .setSubscribedTopicRegex(request.getSubscription().getPattern());
        }
        if (request.hasOwned()) {
            data.setTopicPartitions(Assignments.indexesByTopic(owned(request)).entrySet().stream()
                    .map(topic -> new ConsumerGroupHeartbeatRequestData.TopicPartitions()
                            .setTopicId(TopicsImage.uuid(topic.getKey()))
                            .setPartitions(topic.getValue()))
                    .toList());
        }
        return data;
    }

    static Set<PartitionId> owned(GroupHeartbeatRequest request) {
        return request.getOwned().getPartitionsList().stream()
                .map(Protos::partitionId)
                .collect(Collectors.toSet());
    }

    /** The assignment in a response; empty if it is unchanged. */
    static Optional<Set<PartitionId>> assignment(ConsumerGroupHeartbeatResponseData response) {
        return Optional.ofNullable(response.assignment()).map(assignment -> {
            Set<PartitionId> partitions = new HashSet<>();
            assignment
                    .topicPartitions()
                    .forEach(topic -> GroupIndex.add(topic.topicId(), topic.partitions(), partitions));
            return partitions;
        });
    }

    static OffsetCommitRequestData commit(String groupId, Optional<MemberEpoch> member, List<Offset> offsets) {
        Map<Uuid, OffsetCommitRequestTopic> topics = new LinkedHashMap<>();
        for (Offset offset : offsets) {
            topics.computeIfAbsent(
                            TopicsImage.uuid(offset.partition().topicId()),
                            id -> new OffsetCommitRequestTopic().setTopicId(id).setName(offset.topic()))
                    .partitions()
                    .add(new OffsetCommitRequestPartition()
                            .setPartitionIndex(offset.partition().partition())
                            .setCommittedOffset(offset.offset())
                            .setCommittedLeaderEpoch(offset.leaderEpoch())
                            .setCommittedMetadata(offset.metadata()));
        }
        return new OffsetCommitRequestData()
                .setGroupId(groupId)
                .setMemberId(member.map(one -> one.memberId().toString()).orElse(""))
                .setGenerationIdOrMemberEpoch(member.map(MemberEpoch::epoch).orElse(-1))
                .setTopics(new ArrayList<>(topics.values()));
    }

    /** Creates the request that commits offsets in a producer's transaction. */
    static TxnOffsetCommitRequestData commit(
            String groupId, Optional<MemberEpoch> member, List<Offset> offsets, TransactionalProducer producer) {
        Map<Uuid, TxnOffsetCommitRequestTopic> topics = new LinkedHashMap<>();
        for (Offset offset : offsets) {
            topics.computeIfAbsent(
                            TopicsImage.uuid(offset.partition().topicId()),
                            id -> new TxnOffsetCommitRequestTopic()
                                    .setTopicId(id)
                                    .setName(offset.topic()))
                    .partitions()
                    .add(new TxnOffsetCommitRequestPartition()
                            .setPartitionIndex(offset.partition().partition())
                            .setCommittedOffset(offset.offset())
                            .setCommittedLeaderEpoch(offset.leaderEpoch())
                            .setCommittedMetadata(offset.metadata()));
        }
        return new TxnOffsetCommitRequestData()
                .setTransactionalId(producer.transactionalId())
                .setProducerId(producer.id())
                .setProducerEpoch(producer.epoch())
                .setGroupId(groupId)
                .setMemberId(member.map(one -> one.memberId().toString()).orElse(""))
                .setGenerationIdOrMemberEpoch(member.map(MemberEpoch::epoch).orElse(-1))
                .setTopics(new ArrayList<>(topics.values()));
    }

    /** Returns the first partition error in the response, if any. */
    static Optional<Refusal> refused(TxnOffsetCommitResponseData response) {
        return response.topics().stream()
                .flatMap(topic -> topic.partitions().stream()
                        .filter(partition -> partition.errorCode() != Errors.NONE.code())
                        .map(partition -> refusal(topic.name(), partition.partitionIndex(), partition.errorCode())))
                .findFirst();
    }

    private static Refusal refusal(String topic, int partition, short code) {
        Errors error = Errors.forCode(code);
        return Refusal.of(
                error == Errors.OFFSET_METADATA_TOO_LARGE ? ErrorCode.LIMIT_EXCEEDED : ErrorCode.INVALID_REQUEST,
                topic + "/" + partition + ": " + error.message());
    }

    /** Adds the partition errors in the response to {@code refused}. */
    static void refused(OffsetCommitResponseData response, Map<PartitionId, Refusal> refused) {
        response.topics()
                .forEach(topic -> topic.partitions().forEach(partition -> {
                    if (partition.errorCode() != Errors.NONE.code()) {
                        refused.put(
                                new PartitionId(TopicsImage.uuid(topic.topicId()), partition.partitionIndex()),
                                refusal(topic.name(), partition.partitionIndex(), partition.errorCode()));
                    }
                }));
    }
}
