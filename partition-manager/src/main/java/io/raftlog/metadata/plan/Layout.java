package io.raftlog.metadata.plan;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.NodeState;
import io.raftlog.metadata.PlannedMove;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.ReplicaPlacement;
import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where the replicas will be once the reassignments in progress and the moves planned so far are complete.
 *
 * <p>Mutable; an instance is used for a single plan.
 */
final class Layout {
    /** By which share of the mean a node's replicas may exceed it, if that avoids new partners. */
    private static final double REPLICAS_TOLERANCE = 0.01;

    /** The replicas of one topic on one node. */
    static final class Share {
        final List<Partition> partitions = new ArrayList<>();
        int leaders;
    }

    static final class Node {
        final int id;
        /** The node's index in arrays of all nodes. */
        final int index;

        final String rack;
        /** Whether the node keeps its replicas. */
        final boolean stays;
        /** Whether the node stays, responds and has its metadata. */
        final boolean available;
        /** The node's replicas by topic id. A topic without any has no entry. */
        final Map<UUID, Share> shares = new LinkedHashMap<>();

        int replicas;
        int leaders;
        long bytes;

        private final int capacity;
        /** How many partitions the node shares with each other node, by that node's index. */
        private final int[] shared;

        private int partners;
        private long roomBytes;

        private Node(RegisteredNode node, int index, MetadataImage image, PlanInputs inputs) {
            this.id = node.nodeId();
            this.index = index;
            this.rack = node.rack();
            this.stays = image.membership().state(id) == NodeState.ACTIVE;
            this.available = stays
                    && !inputs.silent().contains(id)
                    && !image.membership().lostMetadata().containsKey(id);
            this.capacity = node.capacity();
            this.shared = new int[image.nodes().size()];
            this.roomBytes = inputs.roomOn(id);
        }

        int replicasOf(UUID topicId) {
            Share share = shares.get(topicId);
            return share == null ? 0 : share.partitions.size();
        }

        int leadersOf(UUID topicId) {
            Share share = shares.get(topicId);
            return share == null ? 0 : share.leaders;
        }

        boolean mayReceive(Partition partition) {
            return available
                    && replicas < capacity
                    && roomBytes > partition.bytes
                    && !partition.nodes.contains(this)
                    && !partition.departed.contains(id);
        }
    }

    static final class Partition {
        final PartitionId id;
        /** The replicas in the image. */
        final List<Integer> current;

        /** The nodes that have not yet deleted an obsolete replica, whose log may conflict with a recovered one. */
        private Set<Integer> departed;

        final long bytes;
        /** The planned replicas, the preferred leader first. */
        List<Node> nodes = List.of();

        private Partition(PartitionId id, List<Integer> current, Set<Integer> departed, long bytes) {
            this.departed = departed;
            this.id = id;
            this.current = current;
            this.bytes = bytes;
        }

        /** Lets nodes with an obsolete replica receive a new one. The copy then waits until they have deleted it. */
        void ignoreDeparted() {
            departed = Set.of();
        }

        UUID topicId() {
            return id.topicId();
        }

        Node leader() {
            return nodes.get(0);
        }

        /** How many replicas stay in the rack, not counting the one on {@code outgoing}. */
        int replicasIn(String rack, @Nullable Node outgoing) {
            int count = 0;
            for (Node node : nodes) {
                count += node != outgoing && node.stays && node.rack.equals(rack) ? 1 : 0;
            }
            return count;
        }

        /** With how many nodes {@code incoming} would share a partition for the first time. */
        int newPartners(@Nullable Node outgoing, Node incoming) {
            int count = 0;
            for (Node node : nodes) {
                count += node != outgoing && node.shared[incoming.index] == 0 ? 1 : 0;
            }
            return count;
        }

        /** Like {@link #newPartners}, but 0 while {@code incoming} is below the target scatter width. */
        int excessPartners(@Nullable Node outgoing, Node incoming) {
            return incoming.partners < ReplicaPlacement.SCATTER_WIDTH ? 0 : newPartners(outgoing, incoming);
        }

        List<Integer> target() {
            return nodes.stream().map(node -> node.id).toList();
        }

        PlannedMove toMove(Reassignment.Reason reason) {
            return new PlannedMove(id, current, target(), reason);
        }
    }

    private final Map<Integer, Node> nodes = new LinkedHashMap<>();
    private final Map<PartitionId, Partition> partitions = new LinkedHashMap<>();

    Layout(MetadataImage image, PlanInputs inputs) {
        image.nodes().forEach((id, node) -> nodes.put(id, new Node(node, nodes.size(), image, inputs)));
        Map<PartitionId, List<Integer>> targets = new HashMap<>();
        for (Reassignment step : image.membership().reassignments().values()) {
            if (step.phase() != Reassignment.Phase.REVERTING && nodes.keySet().containsAll(step.target())) {
                targets.put(step.partition(), step.target());
            }
        }
        for (RegisteredTopic topic : image.topics().values()) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                PartitionId id = topic.partitionId(number);
                var partition = new Partition(
                        id,
                        topic.partitions().get(number).replicas(),
                        image.membership().departed().getOrDefault(id, Collections.emptySortedSet()),
                        inputs.sizeOf(id));
                partitions.put(id, partition);
                assign(partition, targets.getOrDefault(id, partition.current));
            }
        }
    }

    /** The nodes, in the order of their ids. */
    Collection<Node> nodes() {
        return nodes.values();
    }

    /** The partitions, in the order of their topics' names and their numbers. */
    Collection<Partition> partitions() {
        return partitions.values();
    }

    Partition partition(PartitionId id) {
        return Objects.requireNonNull(partitions.get(id));
    }

    /**
     * Returns the best node for a new replica; empty if none can take it. Racks come first. Among the nodes that are
     * below their fair shares of the topic and of all replicas, those come first that keep within the scatter width.
     *
     * @param outgoing the node whose replica is replaced; null for an additional replica
     */
    Optional<Node> receiver(Partition partition, @Nullable Node outgoing, Predicate<Node> eligible) {
        boolean leads = partition.leader() == outgoing;
        double topicShare = fairShare(node -> node.replicasOf(partition.topicId()));
        double share = fairShare(node -> node.replicas) * (1 + REPLICAS_TOLERANCE);
        return nodes.values().stream()
                .filter(node -> node.mayReceive(partition) && eligible.test(node))
                .min(Comparator.comparingInt((Node node) -> partition.replicasIn(node.rack, outgoing))
                        .thenComparing(node -> node.replicasOf(partition.topicId()) >= topicShare)
                        .thenComparing(node -> node.replicas >= share)
                        .thenComparingInt(node -> partition.excessPartners(outgoing, node))
                        .thenComparingInt(node -> node.replicasOf(partition.topicId()))
                        .thenComparingInt(node -> node.replicas)
                        .thenComparingInt(node -> partition.newPartners(outgoing, node))
                        .thenComparingInt(node -> leads ? node.leaders : 0)
                        .thenComparingLong(node -> node.bytes));
    }

    /** What each node that stays would have of a count, if it were spread evenly. */
    private double fairShare(ToIntFunction<Node> count) {
        return (double) nodes.values().stream().mapToInt(count).sum()
                / nodes.values().stream().filter(node -> node.stays).count();
    }

    void assign(Partition partition, List<Integer> nodeIds) {
        List<Node> placed = new ArrayList<>(nodeIds.size());
        nodeIds.forEach(nodeId -> placed.add(Objects.requireNonNull(nodes.get(nodeId))));
        place(partition, placed);
    }

    void move(Partition partition, Node outgoing, Node incoming) {
        place(
                partition,
                partition.nodes.stream()
                        .map(node -> node == outgoing ? incoming : node)
                        .toList());
    }

    void add(Partition partition, Node incoming) {
        place(
                partition,
                Stream.concat(partition.nodes.stream(), Stream.of(incoming)).toList());
    }

    void lead(Partition partition, Node leader) {
        place(
                partition,
                Stream.concat(Stream.of(leader), partition.nodes.stream())
                        .distinct()
                        .toList());
    }

    private static void place(Partition partition, List<Node> placed) {
        List<Node> before = partition.nodes;
        count(partition, -1);
        for (Node node : before) {
            Share share = Objects.requireNonNull(node.shares.get(partition.topicId()));
            if (!placed.contains(node) && share.partitions.remove(partition) && share.partitions.isEmpty()) {
                node.shares.remove(partition.topicId());
            }
        }
        for (Node node : placed) {
            if (!before.contains(node)) {
                node.shares
                        .computeIfAbsent(partition.topicId(), topicId -> new Share())
                        .partitions
                        .add(partition);
            }
        }
        partition.nodes = placed;
        count(partition, 1);
    }

    private static void count(Partition partition, int by) {
        for (Node node : partition.nodes) {
            node.replicas += by;
            node.bytes += by * partition.bytes;
            // A replica that moves away makes no room for this plan, because its move may be the last to end.
            if (!partition.current.contains(node.id)) {
                node.roomBytes -= by * partition.bytes;
            }
            for (Node other : partition.nodes) {
                if (other != node) {
                    int before = node.shared[other.index];
                    node.shared[other.index] += by;
                    node.partners += Integer.signum(before + by) - Integer.signum(before);
                }
            }
            if (node == partition.leader()) {
                node.leaders += by;
                Objects.requireNonNull(node.shares.get(partition.topicId())).leaders += by;
            }
        }
    }
}
