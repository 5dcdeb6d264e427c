package io.raftlog.metadata.plan;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.PlannedMove;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.plan.Layout.Node;
import io.raftlog.metadata.plan.Layout.Partition;
import io.raftlog.metadata.plan.Layout.Share;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Plans the moves that balance a cluster. The goals, in this order: each partition uses as many racks as possible; the
 * nodes have equal numbers of each topic's replicas, of all replicas, of bytes, and of preferred leaders.
 *
 * <p>Each step improves one goal and harms no earlier one. The plan ends when there is no such step, so planning again
 * after the moves yields no further moves.
 *
 * <p>Deterministic. An instance is used for a single plan.
 */
public final class RebalancePlan {
    /** Two nodes whose bytes differ by less than this share of the mean are balanced, because sizes keep changing. */
    private static final double BYTES_TOLERANCE = 0.1;
    /** The smallest difference of bytes between two nodes that is worth a move. */
    private static final long MIN_BYTES_GAP = 256L << 20;
    /** A swap may copy at most so many bytes for each byte by which it improves the balance. */
    private static final int MAX_COPIED_PER_BYTE_GAINED = 4;
    /** How many of the replicas that could move are compared. More would slow large plans for little gain. */
    private static final int MAX_CANDIDATES = 64;

    private record Swap(Partition larger, Partition smaller, long gainedBytes) {}

    private final Layout layout;
    private final int nodeCount;
    private final List<Node> nodes;
    private final Set<String> racks;
    /** The partitions that have no reassignment and need no repair. */
    private final Set<Partition> movable = new LinkedHashSet<>();

    private RebalancePlan(MetadataImage image, PlanInputs inputs) {
        layout = new Layout(image, inputs);
        nodeCount = layout.nodes().size();
        nodes = layout.nodes().stream().filter(node -> node.available).collect(Collectors.toCollection(ArrayList::new));
        racks = nodes.stream().map(node -> node.rack).collect(Collectors.toSet());
        for (Partition partition : layout.partitions()) {
            if (image.membership().reassignment(partition.id).isEmpty()
                    && partition.nodes.stream().allMatch(node -> node.available)) {
                movable.add(partition);
            }
        }
    }

    /** Returns the moves, in the order of their topics' names. In a large cluster this takes seconds. */
    public static List<PlannedMove> moves(MetadataImage image, PlanInputs inputs, Reassignment.Reason reason) {
        var plan = new RebalancePlan(image, inputs);
        plan.balance();
        return plan.movable.stream()
                .filter(partition -> !partition.target().equals(partition.current))
                .map(partition -> partition.toMove(reason))
                .toList();
    }

    private void balance() {
        boolean changed = true;
        while (changed) {
            changed = spreadOverRacks();
            changed |= balanceTopics();
            changed |= equalize(node -> node.replicas, 2, this::moveAnyReplica);
            changed |= equalize(node -> node.bytes, bytesGap(), this::swap);
        }
        changed = true;
        while (changed) {
            changed = balanceLeaders(true) || balanceLeaders(false);
        }
    }

    private boolean spreadOverRacks() {
        boolean changed = false;
        for (Partition partition : movable) {
            // Followers move first, so that the preferred leader stays if it can.
            for (int i = partition.nodes.size() - 1; i >= 0; i--) {
                Node from = partition.nodes.get(i);
                int others = partition.replicasIn(from.rack, from);
                if (others > 0 && racks.stream().anyMatch(rack -> partition.replicasIn(rack, from) < others)) {
                    Optional<Node> to =
                            layout.receiver(partition, from, node -> partition.replicasIn(node.rack, from) < others);
                    to.ifPresent(incoming -> layout.move(partition, from, incoming));
                    changed |= to.isPresent();
                }
            }
        }
        return changed;
    }

    private boolean balanceTopics() {
        Set<UUID> topicIds = new LinkedHashSet<>();
        for (Node node : nodes) {
            node.shares.forEach((topicId, share) -> {
                if (share.partitions.size() >= 2) {
                    topicIds.add(topicId);
                }
            });
        }
        boolean changed = false;
        for (UUID topicId : topicIds) {
            changed |= equalize(node -> node.replicasOf(topicId), 2, (from, to) -> moveReplicaOf(topicId, from, to));
        }
        return changed;
    }

    /**
     * Shifts load between nodes that differ by at least {@code minGap}, from the highest to the lowest first. Returns
     * whether anything has moved.
     *
     * @param shift moves some load from one node to another, or returns false if it cannot
     */
    private boolean equalize(ToLongFunction<Node> load, long minGap, BiPredicate<Node, Node> shift) {
        var stuckPairs = new BitSet();
        boolean changed = false;
        while (shiftOnce(load, minGap, shift, stuckPairs)) {
            changed = true;
        }
        return changed;
    }

    private boolean shiftOnce(
            ToLongFunction<Node> load, long minGap, BiPredicate<Node, Node> shift, BitSet stuckPairs) {
        long[] loads = new long[nodeCount];
        nodes.forEach(node -> loads[node.index] = load.applyAsLong(node));
        nodes.sort(Comparator.comparingLong((Node node) -> loads[node.index])
                .thenComparingInt(node -> node.replicas)
                .thenComparingInt(node -> node.id));
        for (int i = nodes.size() - 1; i > 0; i--) {
            Node from = nodes.get(i);
            for (Node to : nodes) {
                if (loads[from.index] - loads[to.index] < minGap) {
                    break;
                }
                int pair = from.index * nodeCount + to.index;
                if (!stuckPairs.get(pair) && shift.test(from, to)) {
                    return true;
                }
                stuckPairs.set(pair);
            }
        }
        return false;
    }

    /** A difference of two is not worth exceeding the scatter width. {@code ReplicaPlacement} tolerates it too. */
    private boolean moveReplicaOf(UUID topicId, Node from, Node to) {
        boolean least = from.replicasOf(topicId) - to.replicasOf(topicId) == 2;
        return moveOneOf(
                candidates(Stream.ofNullable(from.shares.get(topicId)), from, to)
                        .filter(partition -> !least || partition.excessPartners(from, to) == 0),
                from,
                to);
    }

    private boolean moveAnyReplica(Node from, Node to) {
        Stream<Share> shares = from.shares.entrySet().stream()
                .filter(share -> hasMoreOf(share.getKey(), from, to))
                .map(Map.Entry::getValue);
        return moveOneOf(candidates(shares, from, to), from, to);
    }

    /** Whether a replica of the topic can move between the nodes without harming the topic's balance. */
    private static boolean hasMoreOf(UUID topicId, Node from, Node to) {
        return from.replicasOf(topicId) > to.replicasOf(topicId);
    }

    private boolean moveOneOf(Stream<Partition> candidates, Node from, Node to) {
        Optional<Partition> best = candidates
                .limit(MAX_CANDIDATES)
                .min(Comparator.comparingInt((Partition partition) -> addedCopies(partition, from, to))
                        .thenComparingInt(partition -> partition.excessPartners(from, to))
                        .thenComparing(partition -> (partition.leader() == from)
                                != (from.leadersOf(partition.topicId()) > to.leadersOf(partition.topicId())))
                        .thenComparingInt(partition -> partition.newPartners(from, to)));
        best.ifPresent(partition -> layout.move(partition, from, to));
        return best.isPresent();
    }

    /** A replica that the plan moves anyway costs no further copy. */
    private static int addedCopies(Partition partition, Node from, Node to) {
        return (partition.current.contains(from.id) ? 1 : 0) - (partition.current.contains(to.id) ? 1 : 0);
    }

    /** The partitions whose replica can move between the nodes without crowding a rack. */
    private Stream<Partition> candidates(Stream<Share> shares, Node from, Node to) {
        return shares.flatMap(share -> share.partitions.stream())
                .filter(partition -> to.mayReceive(partition)
                        && partition.replicasIn(to.rack, from) <= partition.replicasIn(from.rack, from)
                        && movable.contains(partition));
    }

    private long bytesGap() {
        double mean = nodes.stream().mapToLong(node -> node.bytes).average().orElse(0);
        return Math.max(MIN_BYTES_GAP, (long) (mean * BYTES_TOLERANCE));
    }

    /** Exchanges a replica of the heavy node for a smaller one of the light node, which keeps their counts. */
    private boolean swap(Node heavy, Node light) {
        Map<UUID, Partition> smallestByTopic = new HashMap<>();
        candidates(light.shares.values().stream(), light, heavy)
                .forEach(partition -> smallestByTopic.merge(
                        partition.topicId(), partition, (one, other) -> other.bytes < one.bytes ? other : one));
        Optional<Partition> smallestOfAnyTopic = smallestByTopic.values().stream()
                .filter(partition -> hasMoreOf(partition.topicId(), light, heavy))
                .min(Comparator.comparingLong((Partition partition) -> partition.bytes)
                        .thenComparing(partition -> partition.id));
        long gap = heavy.bytes - light.bytes;
        List<Swap> swaps = new ArrayList<>();
        candidates(heavy.shares.values().stream(), heavy, light).forEach(larger -> {
            Optional.ofNullable(smallestByTopic.get(larger.topicId()))
                    .flatMap(smaller -> worthwhile(larger, smaller, gap))
                    .ifPresent(swaps::add);
            smallestOfAnyTopic
                    .filter(smaller -> hasMoreOf(larger.topicId(), heavy, light))
                    .flatMap(smaller -> worthwhile(larger, smaller, gap))
                    .ifPresent(swaps::add);
        });
        if (swaps.isEmpty()) {
            return false;
        }
        Swap best = Collections.max(swaps, Comparator.comparingLong(Swap::gainedBytes));
        layout.move(best.larger(), heavy, light);
        layout.move(best.smaller(), light, heavy);
        return true;
    }

    private static Optional<Swap> worthwhile(Partition larger, Partition smaller, long gap) {
        long shifted = larger.bytes - smaller.bytes;
        // Beyond half of the gap, the light node becomes the heavy one.
        long gained = Math.min(shifted, gap - shifted);
        return gained > 0 && gained * MAX_COPIED_PER_BYTE_GAINED >= larger.bytes + smaller.bytes
                ? Optional.of(new Swap(larger, smaller, gained))
                : Optional.empty();
    }

    /**
     * Gives partitions to replicas whose nodes lead at least two fewer. Returns whether it has changed any.
     *
     * @param withinTopic whether the new leader must also lead fewer partitions of the topic
     */
    private boolean balanceLeaders(boolean withinTopic) {
        boolean changed = false;
        for (Partition partition : movable) {
            Node leader = partition.leader();
            UUID topicId = partition.topicId();
            Optional<Node> better = partition.nodes.stream()
                    .filter(node -> leader.leaders - node.leaders >= 2)
                    .filter(node -> !withinTopic || node.leadersOf(topicId) < leader.leadersOf(topicId))
                    .min(Comparator.comparingInt(node -> node.leaders));
            better.ifPresent(node -> layout.lead(partition, node));
            changed |= better.isPresent();
        }
        return changed;
    }
}
