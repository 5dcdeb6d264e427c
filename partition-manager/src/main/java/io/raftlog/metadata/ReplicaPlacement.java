package io.raftlog.metadata;

import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Assigns the replicas of new partitions to nodes. It picks the nodes with the fewest replicas among those with free
 * capacity, and breaks ties round-robin. Among the picked nodes, the one with the fewest preferred leaderships becomes
 * the preferred leader.
 *
 * <p>Deterministic: the same topics and nodes give the same assignment. An instance is used for a single command.
 */
final class ReplicaPlacement {
    private static final class Load {
        private final int maxReplicas;
        private final String limit;
        private int replicas;
        private int leaderships;
        // Counter values from when the node was last chosen for a replica, and as a leader. Among nodes with equal
        // load, the one chosen least recently comes first.
        private int chosenAt;
        private int ledAt;

        Load(RegisteredNode node) {
            this.maxReplicas = node.capacity();
            this.limit = node.replicaLimit();
        }

        boolean isFull() {
            return replicas >= maxReplicas;
        }
    }

    private final Map<Integer, Load> loads = new TreeMap<>();
    private final SortedSet<Integer> chosen = new TreeSet<>();
    private int choices;

    ReplicaPlacement(Collection<RegisteredNode> nodes, Collection<RegisteredTopic> topics) {
        nodes.forEach(node -> loads.put(node.nodeId(), new Load(node)));
        topics.forEach(topic -> topic.partitions().forEach(this::count));
    }

    /**
     * Assigns partitions one at a time, so that each assignment accounts for the earlier ones. At least
     * {@code replicationFactor} nodes must exist.
     *
     * @param assignments the nodes that the client has chosen for each partition; empty to choose them here
     */
    List<PartitionAssignment> place(int partitions, int replicationFactor, List<List<Integer>> assignments) {
        List<PartitionAssignment> placed = new ArrayList<>();
        for (int i = 0; i < partitions; i++) {
            PartitionAssignment assignment = assignments.isEmpty()
                    ? placeOne(replicationFactor)
                    : complete(assignments.get(i), replicationFactor);
            count(assignment);
            chosen.addAll(assignment.replicas());
            placed.add(assignment);
        }
        return placed;
    }

    /** Returns a refusal if the assignments so far exceed the capacity of a node. */
    Optional<Refusal> refusal() {
        return chosen.stream()
                .filter(nodeId -> load(nodeId).replicas > load(nodeId).maxReplicas)
                .findFirst()
                .map(nodeId -> refusal(nodeId, load(nodeId)));
    }

    private static Refusal refusal(int nodeId, Load load) {
        return new Refusal(
                ErrorCode.LIMIT_EXCEEDED,
                "node " + nodeId + " would hold " + load.replicas + " replicas, more than " + load.maxReplicas
                        + ": its process may have no more than "
                        + (load.limit.isEmpty() ? "its open files, threads or memory allow" : load.limit),
                "raise that limit and restart the node, or create fewer partitions");
    }

    private Load load(int nodeId) {
        return Objects.requireNonNull(loads.get(nodeId));
    }

    private Stream<Map.Entry<Integer, Load>> byLoad() {
        return loads.entrySet().stream()
                .sorted(Comparator.comparing((Map.Entry<Integer, Load> node) ->
                                node.getValue().isFull())
                        .thenComparingInt(node -> node.getValue().replicas)
                        .thenComparingInt(node -> node.getValue().chosenAt));
    }

    /**
     * Adds or drops nodes so that a client's assignment matches the replication factor. The factor is always odd, but a
     * client may assign an even number of nodes.
     */
    private PartitionAssignment complete(List<Integer> assigned, int replicationFactor) {
        return new PartitionAssignment(Stream.concat(assigned.stream(), byLoad().map(Map.Entry::getKey))
                .distinct()
                .limit(replicationFactor)
                .toList());
    }

    private PartitionAssignment placeOne(int replicationFactor) {
        List<Map.Entry<Integer, Load>> next =
                new ArrayList<>(byLoad().limit(replicationFactor).toList());
        next.sort(Comparator.comparingInt((Map.Entry<Integer, Load> node) -> node.getValue().leaderships)
                .thenComparingInt(node -> node.getValue().ledAt));
        return new PartitionAssignment(next.stream().map(Map.Entry::getKey).toList());
    }

    private void count(PartitionAssignment assignment) {
        for (int nodeId : assignment.replicas()) {
            Load load = loads.get(nodeId);
            if (load != null) {
                load.replicas++;
                load.chosenAt = ++choices;
            }
        }
        Load leader = loads.get(assignment.preferredLeader());
        if (leader != null) {
            leader.leaderships++;
            leader.ledAt = choices;
        }
    }
}
