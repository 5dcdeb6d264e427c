package io.raftlog.metadata;

import io.raftlog.metadata.v1.Move;
import io.raftlog.model.PartitionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * Plans the moves that balance replicas and preferred leaders across the nodes. The result is stable: planning again
 * after the moves yields no further moves.
 *
 * <p>Deterministic. An instance is used for a single command.
 */
final class RebalancePlan {
    private final NavigableSet<Integer> nodes;
    private final IntUnaryOperator capacity;
    /** The nodes of each partition after the moves planned so far. */
    private final Map<PartitionId, List<Integer>> placed;

    private final Map<Integer, Integer> replicas = new HashMap<>();
    private final Map<Integer, Integer> leaderships = new HashMap<>();

    /**
     * @param nodes the nodes that may get replicas
     * @param capacity how many replicas a node can hold, by its id
     * @param placed the nodes that each partition will have once the reassignments in progress are complete. The map's
     *     order breaks ties between partitions
     */
    RebalancePlan(NavigableSet<Integer> nodes, IntUnaryOperator capacity, Map<PartitionId, List<Integer>> placed) {
        this.nodes = nodes;
        this.capacity = capacity;
        this.placed = new LinkedHashMap<>(placed);
        this.placed.values().forEach(nodeIds -> count(nodeIds, 1));
    }

    /**
     * Plans to move a partition's replica off the leaving node, and returns the new replica list; empty if no other
     * node can take the replica.
     */
    Optional<List<Integer>> without(PartitionId partition, int leaving) {
        List<Integer> current = placed(partition);
        boolean leads = current.get(0) == leaving;
        return nodes.stream()
                .filter(nodeId -> nodeId != leaving && !current.contains(nodeId) && hasRoom(nodeId))
                .min(Comparator.comparingInt(this::replicasOn)
                        .thenComparingInt(nodeId -> leads ? leadershipsOf(nodeId) : 0)
                        .thenComparingInt(nodeId -> nodeId))
                .map(incoming -> place(partition, exchanged(current, leaving, incoming)));
    }

    /** Plans one more replica of a partition, and returns the new replica list; empty if no node can take it. */
    Optional<List<Integer>> withOneMore(PartitionId partition, IntPredicate eligible) {
        List<Integer> current = placed(partition);
        return by(this::replicasOn, false).stream()
                .filter(nodeId -> eligible.test(nodeId) && !current.contains(nodeId) && hasRoom(nodeId))
                .findFirst()
                .map(incoming -> place(
                        partition,
                        Stream.concat(current.stream(), Stream.of(incoming)).toList()));
    }

    /** The moves that balance replicas and leaders, leaving the {@code fixed} partitions unchanged. */
    List<Move> evenOut(Collection<PartitionId> fixed) {
        Map<PartitionId, List<Integer>> before = new LinkedHashMap<>(placed);
        List<PartitionId> movable =
                placed.keySet().stream().filter(id -> !fixed.contains(id)).toList();
        boolean uneven = true;
        while (uneven) {
            uneven = evenOutReplicas(movable) || evenOutLeaderships(movable);
        }
        return movable.stream()
                .filter(partition -> !placed(partition).equals(before.get(partition)))
                .map(partition -> Commands.move(partition, placed(partition)))
                .toList();
    }

    /**
     * Moves one replica to a node with at least two fewer replicas, trying the fullest and emptiest nodes first.
     * Returns whether a replica was moved.
     */
    private boolean evenOutReplicas(List<PartitionId> movable) {
        for (int from : by(this::replicasOn, true)) {
            for (int to : by(this::replicasOn, false)) {
                if (replicasOn(from) - replicasOn(to) < 2) {
                    break;
                }
                if (!hasRoom(to)) {
                    continue;
                }
                boolean preferLed = leadershipsOf(from) > leadershipsOf(to);
                Optional<PartitionId> chosen = movable.stream()
                        .filter(id -> placed(id).contains(from) && !placed(id).contains(to))
                        .min(Comparator.comparing(id -> (placed(id).get(0) == from) != preferLed));
                if (chosen.isPresent()) {
                    place(chosen.get(), exchanged(placed(chosen.get()), from, to));
                    return true;
                }
            }
        }
        return false;
    }

    /** Changes the preferred leader of one partition to a replica whose node leads at least two fewer partitions. */
    private boolean evenOutLeaderships(List<PartitionId> movable) {
        for (PartitionId partition : movable) {
            List<Integer> current = placed(partition);
            int leader = current.get(0);
            Optional<Integer> better = current.stream()
                    .filter(nodes::contains)
                    .filter(nodeId -> leadershipsOf(leader) - leadershipsOf(nodeId) >= 2)
                    .min(Comparator.comparingInt(this::leadershipsOf).thenComparingInt(nodeId -> nodeId));
            if (better.isPresent()) {
                List<Integer> reordered = new ArrayList<>(current);
                reordered.remove(better.get());
                reordered.add(0, better.get());
                place(partition, reordered);
                return true;
            }
        }
        return false;
    }

    static List<Integer> exchanged(List<Integer> nodeIds, int outgoing, int incoming) {
        return nodeIds.stream().map(id -> id == outgoing ? incoming : id).toList();
    }

    /** Returns the nodes sorted by the given load, with ties broken by node id. */
    private List<Integer> by(ToIntFunction<Integer> load, boolean highestFirst) {
        Comparator<Integer> order = Comparator.comparingInt(load);
        return nodes.stream()
                .sorted((highestFirst ? order.reversed() : order).thenComparing(Comparator.naturalOrder()))
                .toList();
    }

    private List<Integer> place(PartitionId partition, List<Integer> nodeIds) {
        count(placed(partition), -1);
        count(nodeIds, 1);
        placed.put(partition, List.copyOf(nodeIds));
        return nodeIds;
    }

    private List<Integer> placed(PartitionId partition) {
        List<Integer> nodeIds = placed.get(partition);
        if (nodeIds == null) {
            throw new IllegalArgumentException("unknown partition " + partition);
        }
        return nodeIds;
    }

    private void count(List<Integer> nodeIds, int by) {
        nodeIds.forEach(nodeId -> replicas.merge(nodeId, by, Integer::sum));
        leaderships.merge(nodeIds.get(0), by, Integer::sum);
    }

    private boolean hasRoom(int nodeId) {
        return replicasOn(nodeId) < capacity.applyAsInt(nodeId);
    }

    private int replicasOn(int nodeId) {
        return replicas.getOrDefault(nodeId, 0);
    }

    private int leadershipsOf(int nodeId) {
        return leaderships.getOrDefault(nodeId, 0);
    }
}
