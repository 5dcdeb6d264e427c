package io.raftlog.metadata;

import io.raftlog.model.PartitionId;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The state of the membership changes in progress: nodes and replicas that are being added or removed.
 *
 * <p>Immutable.
 *
 * @param states the states of the nodes that are not {@link NodeState#ACTIVE}
 * @param reassignments the reassignments in progress, in the order in which they were requested
 * @param departed by partition, the nodes that must delete their replica and have not yet reported the deletion
 * @param blank by partition, the nodes whose replica is new and has not yet reported any entries. An empty replica that
 *     is not listed here has lost data
 * @param lostMetadata the nodes that must be removed from the metadata group because their replica is lost. Each maps
 *     to the id of the data directory in which the replica will be rebuilt
 * @param removed the nodes that were removed from the cluster, mapped to the id of their data directory
 * @param repair the nodes in maintenance, and whether moves are paused
 */
public record ClusterMembership(
        SortedMap<Integer, NodeState> states,
        Map<PartitionId, Reassignment> reassignments,
        Map<PartitionId, SortedSet<Integer>> departed,
        Map<PartitionId, SortedSet<Integer>> blank,
        SortedMap<Integer, UUID> lostMetadata,
        SortedMap<Integer, UUID> removed,
        RepairState repair) {
    public static final ClusterMembership NONE = new ClusterMembership(
            Collections.emptySortedMap(),
            Map.of(),
            Map.of(),
            Map.of(),
            Collections.emptySortedMap(),
            Collections.emptySortedMap(),
            RepairState.NONE);

    public ClusterMembership {
        states = Collections.unmodifiableSortedMap(new TreeMap<>(states));
        reassignments = Collections.unmodifiableMap(new LinkedHashMap<>(reassignments));
        departed = Collections.unmodifiableMap(new LinkedHashMap<>(departed));
        blank = Collections.unmodifiableMap(new LinkedHashMap<>(blank));
        lostMetadata = Collections.unmodifiableSortedMap(new TreeMap<>(lostMetadata));
        removed = Collections.unmodifiableSortedMap(new TreeMap<>(removed));
    }

    public NodeState state(int nodeId) {
        return states.getOrDefault(nodeId, NodeState.ACTIVE);
    }

    public boolean inMaintenance(int nodeId) {
        return repair.maintenance().containsKey(nodeId);
    }

    public boolean movesPaused() {
        return repair.movesPaused();
    }

    public Optional<Reassignment> reassignment(PartitionId partition) {
        return Optional.ofNullable(reassignments.get(partition));
    }

    /** Whether the node has left the partition's Raft group and still has to delete its replica. */
    public boolean hasLeft(PartitionId partition, int nodeId) {
        return departed.getOrDefault(partition, Collections.emptySortedSet()).contains(nodeId);
    }

    /**
     * Returns the replicas that the node has not yet reported as holding Raft entries. Any other replica that is found
     * empty has lost its data.
     */
    public Set<PartitionId> blankOn(int nodeId) {
        return blank.entrySet().stream()
                .filter(replicas -> replicas.getValue().contains(nodeId))
                .map(Map.Entry::getKey)
                .collect(Collectors.toUnmodifiableSet());
    }

    ClusterMembership with(Consumer<Editor> edit) {
        Editor editor = new Editor(this);
        edit.accept(editor);
        return new ClusterMembership(
                editor.states,
                editor.reassignments,
                editor.departed,
                editor.blank,
                editor.lostMetadata,
                editor.removed,
                editor.repair);
    }

    /** A mutable copy of the membership, which is valid only during one call of {@link #with}. */
    static final class Editor {
        private final SortedMap<Integer, NodeState> states;
        private final Map<PartitionId, Reassignment> reassignments;
        private final Map<PartitionId, SortedSet<Integer>> departed;
        private final Map<PartitionId, SortedSet<Integer>> blank;
        private final SortedMap<Integer, UUID> lostMetadata;
        private final SortedMap<Integer, UUID> removed;
        private RepairState repair;

        private Editor(ClusterMembership from) {
            states = new TreeMap<>(from.states);
            reassignments = new LinkedHashMap<>(from.reassignments);
            departed = new LinkedHashMap<>(from.departed);
            blank = new LinkedHashMap<>(from.blank);
            lostMetadata = new TreeMap<>(from.lostMetadata);
            removed = new TreeMap<>(from.removed);
            repair = from.repair;
        }

        void setRepair(RepairState changed) {
            repair = changed;
        }

        void setState(int nodeId, NodeState state) {
            if (state == NodeState.ACTIVE) {
                states.remove(nodeId);
            } else {
                states.put(nodeId, state);
            }
        }

        void remove(int nodeId, UUID directoryId) {
            states.remove(nodeId);
            lostMetadata.remove(nodeId);
            removed.put(nodeId, directoryId);
            repair = repair.withMaintenance(nodeId, 0);
            forgetReplicas(nodeId);
        }

        void forgetReplicas(int nodeId) {
            forget(departed, nodeId);
            forget(blank, nodeId);
        }

        void reassign(Reassignment changed) {
            reassignments.put(changed.partition(), changed);
            if (changed.isRebuild()) {
                forget(blank, changed.partition(), changed.incoming());
            }
        }

        void endReassignment(PartitionId partition) {
            reassignments.remove(partition);
        }

        /**
         * Updates the membership for a partition's new replica set, {@code nodeIds}. These nodes must keep their
         * replicas, so they are removed from {@code departed}. All other nodes have no new replica to open, so they are
         * removed from {@code blank}.
         */
        void keepReplicas(PartitionId partition, List<Integer> nodeIds) {
            nodeIds.forEach(nodeId -> forget(departed, partition, nodeId));
            blank.getOrDefault(partition, Collections.emptySortedSet()).stream()
                    .filter(nodeId -> !nodeIds.contains(nodeId))
                    .toList()
                    .forEach(nodeId -> forget(blank, partition, nodeId));
        }

        /**
         * Marks replicas as blank (without entries), for {@code firstPartition} and all later partitions of the topic.
         */
        void addBlank(RegisteredTopic topic, int firstPartition) {
            for (int i = firstPartition; i < topic.partitions().size(); i++) {
                SortedSet<Integer> replicas =
                        new TreeSet<>(topic.partitions().get(i).replicas());
                blank.put(topic.partitionId(i), Collections.unmodifiableSortedSet(replicas));
            }
        }

        /**
         * Records that the node's replicas of these partitions hold entries. From now on, an empty replica means data
         * loss.
         */
        void markWritten(int nodeId, Set<PartitionId> partitions) {
            partitions.forEach(partition -> forget(blank, partition, nodeId));
        }

        /** Records that the node has left the partition's Raft group and may delete its replica. */
        void leave(PartitionId partition, int nodeId) {
            SortedSet<Integer> left = new TreeSet<>(departed.getOrDefault(partition, Collections.emptySortedSet()));
            left.add(nodeId);
            departed.put(partition, Collections.unmodifiableSortedSet(left));
        }

        void replicaDeleted(PartitionId partition, int nodeId) {
            forget(departed, partition, nodeId);
        }

        /**
         * Records that the node's replica of the metadata group is lost. The old replica must be removed from the group
         * before a new one can be added.
         *
         * @param directoryId the data directory of the new replica
         */
        void loseMetadata(int nodeId, UUID directoryId) {
            lostMetadata.put(nodeId, directoryId);
            removed.remove(nodeId);
        }

        void metadataReplicaRemoved(int nodeId) {
            lostMetadata.remove(nodeId);
        }

        /**
         * Drops all state of a deleted topic. The topic's tombstone is enough to make all nodes delete their replicas.
         */
        void forgetTopic(UUID topicId) {
            reassignments.keySet().removeIf(partition -> partition.topicId().equals(topicId));
            departed.keySet().removeIf(partition -> partition.topicId().equals(topicId));
            blank.keySet().removeIf(partition -> partition.topicId().equals(topicId));
        }

        private static void forget(Map<PartitionId, SortedSet<Integer>> of, int nodeId) {
            Set.copyOf(of.keySet()).forEach(partition -> forget(of, partition, nodeId));
        }

        private static void forget(Map<PartitionId, SortedSet<Integer>> of, PartitionId partition, int nodeId) {
            SortedSet<Integer> left = new TreeSet<>(of.getOrDefault(partition, Collections.emptySortedSet()));
            left.remove(nodeId);
            if (left.isEmpty()) {
                of.remove(partition);
            } else {
                of.put(partition, Collections.unmodifiableSortedSet(left));
            }
        }
    }
}
