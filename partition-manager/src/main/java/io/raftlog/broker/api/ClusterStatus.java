package io.raftlog.broker.api;

import io.raftlog.broker.runtime.Answer;
import io.raftlog.metadata.NodeState;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.raft.RaftMember;
import java.util.List;

/**
 * The cluster as the answering node knows it.
 *
 * <p>Immutable.
 *
 * @param metadataLeaderId 0 if unknown
 * @param metadataVersion of the node's copy of the metadata; it only grows
 * @param awaited founding nodes that have not joined yet
 * @param topics the requested ones, in that order, or all of them by name
 * @param moves the reassignments in progress, of all topics
 */
public record ClusterStatus(
        String clusterId,
        int nodeId,
        int metadataLeaderId,
        long metadataVersion,
        List<MemberNode> nodes,
        List<RaftMember> awaited,
        List<NamedTopic> topics,
        List<ReplicaMoveStatus> moves) {
    public record MemberNode(RegisteredNode node, NodeState state) {}

    public record NamedTopic(String name, Answer<TopicStatus> description) {}

    public ClusterStatus {
        nodes = List.copyOf(nodes);
        awaited = List.copyOf(awaited);
        topics = List.copyOf(topics);
        moves = List.copyOf(moves);
    }
}
