package io.raftlog.broker.listener.grpc;

import com.google.protobuf.ByteString;
import io.raftlog.broker.api.TopicStatus;
import io.raftlog.broker.runtime.Answer;
import io.raftlog.broker.runtime.LeaderRedirect;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ByteStrings;
import io.raftlog.protocol.Refusal;
import io.raftlog.protocol.v1.Error;
import io.raftlog.protocol.v1.Leader;
import io.raftlog.protocol.v1.NodeInfo;
import io.raftlog.protocol.v1.PartitionInfo;
import io.raftlog.protocol.v1.TopicInfo;
import java.util.UUID;

/** Converts the values that several messages share. */
final class CommonWire {
    private CommonWire() {}

    /**
     * Throws {@link InvalidRequestException} if it is not a UUID.
     *
     * @param field named in the exception
     */
    static UUID uuid(String field, ByteString wire) {
        try {
            return ByteStrings.uuid(wire);
        } catch (IllegalArgumentException e) {
            throw new InvalidRequestException(field + ": " + e.getMessage());
        }
    }

    /** Throws {@link InvalidRequestException} that names the invalid part. */
    static PartitionId partitionId(io.raftlog.protocol.v1.PartitionId wire) {
        try {
            return new PartitionId(uuid("topic_id", wire.getTopicId()), wire.getPartition());
        } catch (IllegalArgumentException e) {
            throw new InvalidRequestException(String.valueOf(e.getMessage()));
        }
    }

    static io.raftlog.protocol.v1.PartitionId partitionId(PartitionId id) {
        return io.raftlog.protocol.v1.PartitionId.newBuilder()
                .setTopicId(ByteStrings.of(id.topicId()))
                .setPartition(id.partition())
                .build();
    }

    static Error error(Answer.Refused<?> refused) {
        Error.Builder error = error(refused.refusal()).toBuilder();
        refused.leader().ifPresent(leader -> error.setLeader(leader(leader)));
        return error.build();
    }

    static Error error(Refusal refusal) {
        return Error.newBuilder()
                .setCode(refusal.code().id())
                .setMessage(refusal.message())
                .setHint(refusal.hint())
                .build();
    }

    private static Leader leader(LeaderRedirect hint) {
        return Leader.newBuilder()
                .setNodeId(hint.nodeId())
                .setHost(hint.address().host())
                .setPort(hint.address().port())
                .setLeaderEpoch(hint.leaderEpoch())
                .build();
    }

    static NodeInfo node(RegisteredNode node) {
        return NodeInfo.newBuilder()
                .setNodeId(node.nodeId())
                .setHost(node.clientAddress().host())
                .setPort(node.clientAddress().port())
                .build();
    }

    static TopicInfo topic(TopicStatus description) {
        RegisteredTopic topic = description.topic();
        TopicInfo.Builder wire = TopicInfo.newBuilder()
                .setName(topic.name())
                .setTopicId(ByteStrings.of(topic.id()))
                .setReplicationFactor(topic.replicationFactor())
                .putAllConfigs(topic.configs())
                .putAllEffectiveConfigs(description.effectiveConfigs())
                .setMetadataVersion(description.metadataVersion())
                .setCreatedAtMs(topic.createdAtMs());
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
            TopicStatus.Leadership leadership = description.leaderships().get(partition);
            wire.addPartitions(PartitionInfo.newBuilder()
                    .setPartition(partition)
                    .addAllReplicas(topic.partitions().get(partition).replicas())
                    .setLeaderId(leadership.leaderId())
                    .setLeaderEpoch(leadership.leaderEpoch()));
        }
        return wire.build();
    }
}
