package io.raftlog.metadata;

import io.raftlog.budget.UserShare;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The partitions that a command adds to a topic, and the room that the nodes have for them.
 *
 * <p>Immutable.
 *
 * @param image the metadata before the command
 * @param active the nodes that may get replicas; at least {@code replicationFactor}
 * @param silent the nodes that the proposer does not hear; may contain unknown ids
 * @param existing the partitions that the topic has already
 * @param owner the principal whose {@link UserShare} of each node applies, or {@link UserShare#NO_OWNER}
 * @param adopts whether the existing partitions will count for {@code owner}, but do not in {@code image}
 */
record NewPartitions(
        MetadataImage image,
        int count,
        int replicationFactor,
        Set<Integer> active,
        List<Integer> silent,
        List<PartitionAssignment> existing,
        String owner,
        boolean adopts) {

    /** How many replicas each active node may hold in total: its capacity, or less if the owner's share ends before it. */
    Map<Integer, Integer> limits() {
        Map<Integer, Integer> adopted = countByNode(
                adopts ? existing.stream().map(PartitionAssignment::replicas).toList() : List.of());
        Map<Integer, Integer> limits = new HashMap<>();
        for (int nodeId : active) {
            int capacity = image.node(nodeId).orElseThrow().capacity();
            int used = image.replicasOn(nodeId);
            int held = image.indexedTopics().replicasOf(owner, nodeId) + adopted.getOrDefault(nodeId, 0);
            limits.put(
                    nodeId,
                    owner.equals(UserShare.NO_OWNER) ? capacity : used + (int) UserShare.room(capacity, used, held));
        }
        return limits;
    }

    /** Returns a refusal if these assignments, all to active nodes, exceed one of the {@link #limits}. */
    Optional<Refusal> checkLimits(List<List<Integer>> assignments) {
        Map<Integer, Integer> limits = limits();
        for (Map.Entry<Integer, Integer> added : countByNode(assignments).entrySet()) {
            RegisteredNode node = image.node(added.getKey()).orElseThrow();
            int replicas = image.replicasOn(node.nodeId()) + added.getValue();
            if (replicas > limits.getOrDefault(node.nodeId(), 0)) {
                return Optional.of(replicas > node.capacity() ? node.overCapacity(replicas) : overShare(node));
            }
        }
        return Optional.empty();
    }

    private static SortedMap<Integer, Integer> countByNode(List<List<Integer>> assignments) {
        SortedMap<Integer, Integer> counts = new TreeMap<>();
        assignments.forEach(nodeIds -> nodeIds.forEach(nodeId -> counts.merge(nodeId, 1, Integer::sum)));
        return counts;
    }

    /** Does not name the topic's owner, because the caller may be another user. */
    private static Refusal overShare(RegisteredNode node) {
        return new Refusal(
                ErrorCode.LIMIT_EXCEEDED,
                "the topic would exceed its owner's share of the " + node.capacity() + " replicas that node "
                        + node.nodeId() + " can hold",
                "create fewer partitions, delete another topic of the owner, or let an admin create the partitions");
    }
}
