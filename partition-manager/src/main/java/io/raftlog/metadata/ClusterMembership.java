package io.raftlog.metadata;

import io.raftlog.model.PartitionId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * The state of the membership changes in progress: nodes and replicas that are being added or removed.
 *
 * <p>Immutable. The maps are persistent, so a change copies only the path to its entry.
 *
 * @param states the states of the nodes that are not {@link NodeState#ACTIVE}
 * @param reassignments the reassignments in progress, in the order of their partition ids
 * @param departed by partition, the nodes that must delete their replica and have not yet reported the deletion
 * @param blank by partition, the nodes whose replica is new and has not yet reported any entries. An empty replica that
 *     is not listed here has lost data
 * @param lostMetadata the nodes that must be removed from the metadata group because their replica is lost. Each maps
 *     to the id of the data directory in which the replica will be rebuilt
 * @param removed the nodes that were removed from the cluster, mapped to the id of their data directory
 * @param reserved the ids of the nodes that are set up but have not registered, mapped to their Raft addresses
 * @param repair the nodes in maintenance, and whether moves are paused or throttled
 */
public record ClusterMembership(
        SortedMap<Integer, NodeState> states,
        Map<PartitionId, Reassignment> reassignments,
        Map<PartitionId, SortedSet<Integer>> departed,
        Map<PartitionId, SortedSet<Integer>> blank,
        SortedMap<Integer, UUID> lostMetadata,
        SortedMap<Integer, UUID> removed,
        SortedMap<Integer, String> reserved,
        RepairState repair) {
    public static final ClusterMembership NONE = new ClusterMembership(
            Collections.emptySortedMap(),
            Map.of(),
            Map.of(),
            Map.of(),
            Collections.emptySortedMap(),
            Collections.emptySortedMap(),
            Collections.emptySortedMap(),
            RepairState.NONE);

    public ClusterMembership {
        states = persistent(states);
        reassignments = persistent(reassignments);
        departed = persistent(departed);
        blank = persistent(blank);
        lostMetadata = persistent(lostMetadata);
        removed = persistent(removed);
        reserved = persistent(reserved);
    }

    /** Returns the map itself if it is persistent already. */
    private static <K extends Comparable<K>, V> TreePMap<K, V> persistent(Map<K, V> map) {
        return TreePMap.fromSortedMap(map instanceof SortedMap<K, V> sorted ? sorted : new TreeMap<>(map));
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

    /** Whether a pause keeps a step from starting. It never holds the copy for a member that the Raft group has lost. */
    public boolean isPaused(Reassignment step) {
        return movesPaused()
                && step.phase() == Reassignment.Phase.QUEUED
                && !step.isRebuild()
                && step.reason() != Reassignment.Reason.REPLENISH;
    }

    /** Whether a rebuild waits for the vote of a node that is down or being removed, so that a repair must go first. */
    public boolean waitsForLostNode(Reassignment step) {
        return step.target().stream()
                .anyMatch(nodeId -> step.needsVoteOf(nodeId)
                        && (state(nodeId) == NodeState.DOWN || state(nodeId) == NodeState.LEAVING));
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
                editor.reserved,
                editor.repair);
    }

    /** A mutable copy of the membership, which is valid only during one call of {@link #with}. */
    static final class Editor {
        private TreePMap<Integer, NodeState> states;
        private TreePMap<PartitionId, Reassignment> reassignments;
        private TreePMap<PartitionId, SortedSet<Integer>> departed;
        private TreePMap<PartitionId, SortedSet<Integer>> blank;
        private TreePMap<Integer, UUID> lostMetadata;
        private TreePMap<Integer, UUID> removed;
        private TreePMap<Integer, String> reserved;
        private RepairState repair;

        private Editor(ClusterMembership from) {
            states = persistent(from.states);
            reassignments = persistent(from.reassignments);
            departed = persistent(from.departed);
            blank = persistent(from.blank);
            lostMetadata = persistent(from.lostMetadata);
            removed = persistent(from.removed);
            reserved = persistent(from.reserved);
            repair = from.repair;
        }

        void setRepair(RepairState changed) {
            repair = changed;
        }

        void reserve(int nodeId, String raftAddress) {
            reserved = reserved.plus(nodeId, raftAddress);
        }

        void release(int nodeId) {
            reserved = reserved.minus(nodeId);
        }

        void setState(int nodeId, NodeState state) {
            if (state == NodeState.ACTIVE) {
                states = states.minus(nodeId);
            } else {
                states = states.plus(nodeId, state);
            }
        }

        void remove(int nodeId, UUID directoryId) {
            states = states.minus(nodeId);
            lostMetadata = lostMetadata.minus(nodeId);
            removed = removed.plus(nodeId, directoryId);
            repair = repair.without(nodeId);
            forgetReplicas(nodeId);
        }

        void forgetReplicas(int nodeId) {
            departed = without(departed, nodeId);
            blank = without(blank, nodeId);
        }

        void reassign(Reassignment changed) {
            reassignments = reassignments.plus(changed.partition(), changed);
            if (changed.isRebuild()) {
                blank = without(blank, changed.partition(), changed.rebuiltNode());
            }
        }

        void endReassignment(PartitionId partition) {
            reassignments = reassignments.minus(partition);
        }

        /**
         * Updates the membership for a partition's new replica set, {@code nodeIds}. These nodes must keep their
         * replicas, so they are removed from {@code departed}. All other nodes have no new replica to open, so they are
         * removed from {@code blank}.
         */
        void keepReplicas(PartitionId partition, List<Integer> nodeIds) {
            nodeIds.forEach(nodeId -> departed = without(departed, partition, nodeId));
            blank.getOrDefault(partition, Collections.emptySortedSet()).stream()
                    .filter(nodeId -> !nodeIds.contains(nodeId))
                    .toList()
                    .forEach(nodeId -> blank = without(blank, partition, nodeId));
        }

        /**
         * Marks replicas as blank (without entries), for {@code firstPartition} and all later partitions of the topic.
         */
        void addBlank(RegisteredTopic topic, int firstPartition) {
            for (int i = firstPartition; i < topic.partitions().size(); i++) {
                blank = blank.plus(
                        topic.partitionId(i),
                        TreePSet.from(topic.partitions().get(i).replicas()));
            }
        }

        /**
         * Records that the node's replicas of these partitions hold entries. From now on, an empty replica means data
         * loss.
         */
        void markWritten(int nodeId, Set<PartitionId> partitions) {
            partitions.forEach(partition -> blank = without(blank, partition, nodeId));
        }

        /** Records that the node has left the partition's Raft group and may delete its replica. */
        void leave(PartitionId partition, int nodeId) {
            departed = departed.plus(
                    partition,
                    TreePSet.from(departed.getOrDefault(partition, Collections.emptySortedSet()))
                            .plus(nodeId));
        }

        void replicaDeleted(PartitionId partition, int nodeId) {
            departed = without(departed, partition, nodeId);
        }

        /**
         * Records that the node's replica of the metadata group is lost. The old replica must be removed from the group
         * before a new one can be added.
         *
         * @param directoryId the data directory of the new replica
         */
        void loseMetadata(int nodeId, UUID directoryId) {
            lostMetadata = lostMetadata.plus(nodeId, directoryId);
            removed = removed.minus(nodeId);
        }

        void metadataReplicaRemoved(int nodeId) {
            lostMetadata = lostMetadata.minus(nodeId);
        }

        /**
         * Drops all state of a deleted topic. The topic's tombstone is enough to make all nodes delete their replicas.
         */
        void forgetTopic(UUID topicId) {
            reassignments = withoutTopic(reassignments, topicId);
            departed = withoutTopic(departed, topicId);
            blank = withoutTopic(blank, topicId);
        }

        private static <V> TreePMap<PartitionId, V> withoutTopic(TreePMap<PartitionId, V> of, UUID topicId) {
            return of.minusAll(
                    of.subMap(new PartitionId(topicId, 0), true, new PartitionId(topicId, Integer.MAX_VALUE - 1), true)
                            .keySet());
        }

        private static TreePMap<PartitionId, SortedSet<Integer>> without(
                TreePMap<PartitionId, SortedSet<Integer>> of, int nodeId) {
            TreePMap<PartitionId, SortedSet<Integer>> rest = of;
            for (Map.Entry<PartitionId, SortedSet<Integer>> replicas : of.entrySet()) {
                if (replicas.getValue().contains(nodeId)) {
                    rest = without(rest, replicas.getKey(), nodeId);
                }
            }
            return rest;
        }

        private static TreePMap<PartitionId, SortedSet<Integer>> without(
                TreePMap<PartitionId, SortedSet<Integer>> of, PartitionId partition, int nodeId) {
            SortedSet<Integer> nodeIds = of.get(partition);
            if (nodeIds == null || !nodeIds.contains(nodeId)) {
                return of;
            }
            return nodeIds.size() == 1
                    ? of.minus(partition)
                    : of.plus(partition, TreePSet.fromSortedSet(nodeIds).minus(nodeId));
        }
    }
}
