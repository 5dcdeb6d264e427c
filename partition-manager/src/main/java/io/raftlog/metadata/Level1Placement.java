package io.raftlog.metadata;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The placement of {@link Level1Policy}, for the commands of 0.9.0, which have no assignments. It began as a copy of
 * {@link ReplicaPlacement}, which explains the algorithm, and is free to change because of this copy.
 *
 * <p><b>Never change this class.</b> An instance is used for a single command.
 */
final class Level1Placement {
    private static final class Node {
        private int id;
        private int rack;
        private double placeInRack;
        private int position;
        private int limit;
        private boolean silent;
        private int replicas;
        private int leaders;
        private int topicReplicas;
        private int topicLeaders;
    }

    private static final Comparator<Node> BY_LEADERS =
            Comparator.comparingInt((Node node) -> node.topicLeaders).thenComparingInt(node -> node.leaders);

    private final List<Node> ring = new ArrayList<>();
    private final int[] inRack;

    Level1Placement(NewPartitions partitions) {
        MetadataImage image = partitions.image();
        Map<Integer, Integer> limits = partitions.limits();
        Map<String, List<Integer>> racks = new LinkedHashMap<>();
        partitions.active().stream()
                .sorted()
                .forEach(id -> racks.computeIfAbsent(image.rackOf(id), rack -> new ArrayList<>())
                        .add(id));
        int rack = 0;
        for (List<Integer> ids : racks.values()) {
            for (int id : ids) {
                var node = new Node();
                node.id = id;
                node.rack = rack;
                node.placeInRack = (ids.indexOf(id) + 0.5) / ids.size();
                node.limit = limits.getOrDefault(id, 0);
                node.silent = partitions.silent().contains(id);
                node.replicas = image.replicasOn(id);
                node.leaders = image.leadersOn(id);
                for (PartitionAssignment existing : partitions.existing()) {
                    node.topicReplicas += Collections.frequency(existing.replicas(), id);
                    node.topicLeaders += existing.preferredLeader() == id ? 1 : 0;
                }
                ring.add(node);
            }
            rack++;
        }
        inRack = new int[racks.size()];
        ring.sort(Comparator.comparingDouble(node -> node.placeInRack));
        IntStream.range(0, ring.size()).forEach(i -> ring.get(i).position = i);
    }

    List<List<Integer>> place(int partitions, int replicationFactor) {
        List<List<Integer>> placed = new ArrayList<>();
        while (placed.size() < partitions) {
            List<Node> picked = new ArrayList<>();
            while (picked.size() < replicationFactor) {
                Node next = neighbor(picked).orElseGet(() -> anywhere(picked));
                inRack[next.rack]++;
                picked.add(next);
            }
            int first = picked.get(0).position;
            picked.sort(Comparator.comparingInt(node -> Math.floorMod(node.position - first, ring.size())));
            Node leader = Collections.min(picked, BY_LEADERS);
            Collections.rotate(picked, -picked.indexOf(leader));
            leader.leaders++;
            leader.topicLeaders++;
            for (Node node : picked) {
                inRack[node.rack]--;
                node.replicas++;
                node.topicReplicas++;
            }
            placed.add(picked.stream().map(node -> node.id).toList());
        }
        return placed;
    }

    private Optional<Node> neighbor(List<Node> picked) {
        if (picked.isEmpty()) {
            return Optional.empty();
        }
        Node first = picked.get(0);
        int racks = inRack.length;
        int arc = Math.min(racks < 3 ? 10 : 10 * racks / (racks - 1), ring.size() - 1);
        int hash = (first.replicas * (first.position + 1) * picked.size() * 0x9E3779B9) >>> 16;
        return best(picked, first.position + 1, arc, hash)
                .filter(near ->
                        near.replicas < near.limit && !near.silent && inRack[near.rack] <= picked.size() / racks);
    }

    private Node anywhere(List<Node> picked) {
        int replicas = ring.stream().mapToInt(node -> node.replicas).sum();
        return best(picked, 0, ring.size(), replicas / ring.size()).orElseThrow();
    }

    /** Of equal nodes, the first one from {@code offset} on wins. */
    private Optional<Node> best(List<Node> picked, int start, int arc, int offset) {
        return IntStream.range(offset, offset + arc)
                .mapToObj(i -> ring.get((start + i % arc) % ring.size()))
                .filter(node -> !picked.contains(node))
                .min(Comparator.comparing((Node node) -> node.replicas >= node.limit)
                        .thenComparingInt(node -> inRack[node.rack])
                        .thenComparing(node -> node.silent)
                        .thenComparingInt(node -> node.topicReplicas)
                        .thenComparingInt(node -> node.replicas)
                        .thenComparing(picked.isEmpty() ? BY_LEADERS : BY_LEADERS.reversed()));
    }
}
