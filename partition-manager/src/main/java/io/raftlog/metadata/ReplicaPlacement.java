package io.raftlog.metadata;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Assigns the replicas of a topic's new partitions to nodes with free capacity. A partition uses as many racks as
 * possible. Among those nodes, the ones with the fewest replicas of the topic come first, and then the ones with the
 * fewest of all topics.
 *
 * <p>The nodes form a ring in which the racks alternate. A partition's first node may be any, and the others are among
 * the {@link #NEIGHBORS} that follow it. So a node shares partitions with about twice as many others, unless racks or
 * capacities leave no choice.
 *
 * <p>Only the proposer runs this class ({@link TopicProposal}), so it may change in any version. An instance is used for a
 * single command.
 */
public final class ReplicaPlacement {
    /**
     * The target for a node's scatter width: the number of its partners, the other nodes with which it shares partitions
     * (Cidon et al., "Copysets", USENIX ATC 2013).
     */
    public static final int SCATTER_WIDTH = 20;

    private static final int NEIGHBORS = SCATTER_WIDTH / 2;

    private static final class Load {
        private final RegisteredNode node;
        private final int rack;
        /** The place of the node among those of its rack, between 0 and 1. */
        private final double placeInRack;

        /** The node's limit, or less if the share of the topic's owner ends before it. */
        private final int capacity;

        private int position;
        private int replicas;
        private int leaders;
        private int topicReplicas;
        private int topicLeaders;
        private boolean silent;

        Load(RegisteredNode node, int capacity, int rack, double placeInRack, MetadataImage image) {
            this.node = node;
            this.capacity = capacity;
            this.rack = rack;
            this.placeInRack = placeInRack;
            this.replicas = image.replicasOn(node.nodeId());
            this.leaders = image.leadersOn(node.nodeId());
        }

        boolean isFull() {
            return replicas >= capacity;
        }

        int compareReplicas(Load other) {
            return topicReplicas != other.topicReplicas
                    ? topicReplicas - other.topicReplicas
                    : replicas - other.replicas;
        }

        int compareLeaders(Load other) {
            return topicLeaders != other.topicLeaders ? topicLeaders - other.topicLeaders : leaders - other.leaders;
        }
    }

    private final SortedMap<Integer, Load> loads = new TreeMap<>();
    private final Load[] ring;
    /** For each rack, how many replicas of the partition that is being placed it has. */
    private final int[] inRack;
    /** The length of the arc that has a node's neighbors. */
    private final int neighbors;
    /** The replicas on all nodes of the ring. */
    private int replicas;

    ReplicaPlacement(NewPartitions partitions) {
        MetadataImage image = partitions.image();
        Map<Integer, Integer> limits = partitions.limits();
        Map<String, List<RegisteredNode>> racks = new HashMap<>();
        Map<String, Integer> rackNumbers = new HashMap<>();
        for (RegisteredNode node : image.nodes().values()) {
            if (partitions.active().contains(node.nodeId())) {
                racks.computeIfAbsent(node.rack(), rack -> new ArrayList<>()).add(node);
                rackNumbers.putIfAbsent(node.rack(), rackNumbers.size());
            }
        }
        racks.forEach((rack, nodes) -> {
            int number = Objects.requireNonNull(rackNumbers.get(rack));
            for (int i = 0; i < nodes.size(); i++) {
                RegisteredNode node = nodes.get(i);
                int limit = Objects.requireNonNull(limits.get(node.nodeId()));
                loads.put(node.nodeId(), new Load(node, limit, number, (i + 0.5) / nodes.size(), image));
            }
        });
        inRack = new int[racks.size()];
        ring = loads.values().stream()
                .sorted(Comparator.comparingDouble((Load load) -> load.placeInRack)
                        .thenComparingInt(load -> load.rack))
                .toArray(Load[]::new);
        for (int i = 0; i < ring.length; i++) {
            ring[i].position = i;
            replicas += ring[i].replicas;
        }
        // With three racks or more, the nodes of the own rack are no candidates, so the arc is longer by their share.
        int arc = racks.size() < 3 ? NEIGHBORS : NEIGHBORS * racks.size() / (racks.size() - 1);
        neighbors = Math.min(arc, ring.length - 1);
        for (PartitionAssignment partition : partitions.existing()) {
            for (int nodeId : partition.replicas()) {
                Load load = loads.get(nodeId);
                if (load != null) {
                    load.topicReplicas++;
                    load.topicLeaders += nodeId == partition.preferredLeader() ? 1 : 0;
                }
            }
        }
        // A silent node gets a replica only if another node would be full, or would crowd a rack.
        for (int nodeId : partitions.silent()) {
            Load load = loads.get(nodeId);
            if (load != null) {
                load.silent = true;
            }
        }
    }

    /** Assigns partitions one at a time, so that each assignment accounts for the earlier ones. */
    List<List<Integer>> place(int partitions, int replicationFactor) {
        List<List<Integer>> placed = new ArrayList<>(partitions);
        for (int i = 0; i < partitions; i++) {
            List<Load> picked = new ArrayList<>(replicationFactor);
            for (int replica = 0; replica < replicationFactor; replica++) {
                Load next = next(picked);
                picked.add(next);
                inRack[next.rack]++;
            }
            putLeaderFirst(picked);
            placed.add(assign(picked));
        }
        return placed;
    }

    /** Each search begins at another node. Otherwise ties would always go to the same few, and give the same sets. */
    private Load next(List<Load> picked) {
        if (!picked.isEmpty()) {
            Load first = picked.get(0);
            int offset = hash(first.replicas * (first.position + 1) * picked.size()) % neighbors;
            Load near = best(picked, first.position + 1, neighbors, offset);
            if (near != null && !near.isFull() && !near.silent && inRack[near.rack] <= picked.size() / inRack.length) {
                return near;
            }
        }
        return Objects.requireNonNull(best(picked, 0, ring.length, replicas / ring.length % ring.length));
    }

    /** Fibonacci hashing, to 16 bits. */
    private static int hash(int value) {
        return (value * 0x9E3779B9) >>> 16;
    }

    /** Returns the best node of an arc of the ring; of equal ones, the first from {@code offset} on. */
    private @Nullable Load best(List<Load> picked, int start, int length, int offset) {
        boolean first = picked.isEmpty();
        Load best = null;
        for (int i = offset; i < offset + length; i++) {
            Load load = ring[wrap(start + wrap(i, length), ring.length)];
            if ((best == null || isBetter(load, best, first)) && !picked.contains(load)) {
                best = load;
            }
        }
        return best;
    }

    /** The remainder of an index below twice the length. A division would dominate the cost of a large topic. */
    private static int wrap(int index, int length) {
        return index < length ? index : index - length;
    }

    private boolean isBetter(Load load, Load other, boolean first) {
        if (load.isFull() != other.isFull()) {
            return other.isFull();
        }
        if (inRack[load.rack] != inRack[other.rack]) {
            return inRack[load.rack] < inRack[other.rack];
        }
        if (load.silent != other.silent) {
            return other.silent;
        }
        int byReplicas = load.compareReplicas(other);
        if (byReplicas != 0) {
            return byReplicas < 0;
        }
        // The first node is the likely leader. The others had better be nodes that lead enough already.
        return first ? load.compareLeaders(other) < 0 : load.compareLeaders(other) > 0;
    }

    /** Orders the nodes as in the ring, beginning with the one that has the fewest preferred leaders. */
    private void putLeaderFirst(List<Load> picked) {
        int first = picked.get(0).position;
        picked.sort(Comparator.comparingInt(load -> Math.floorMod(load.position - first, ring.length)));
        Collections.rotate(picked, -picked.indexOf(Collections.min(picked, Load::compareLeaders)));
    }

    private List<Integer> assign(List<Load> picked) {
        List<Integer> nodeIds = new ArrayList<>(picked.size());
        for (Load load : picked) {
            inRack[load.rack]--;
            load.replicas++;
            load.topicReplicas++;
            nodeIds.add(load.node.nodeId());
        }
        replicas += picked.size();
        picked.get(0).leaders++;
        picked.get(0).topicLeaders++;
        return nodeIds;
    }
}
