package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.leadership.RaftGroups;
import io.raftlog.broker.storage.LocalReplicas;
import io.raftlog.broker.storage.NewReplicas;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.PartitionAssignment;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.GroupQuarantinedException;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaHistory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and closes Raft groups on this node until they match the replica assignment in the metadata. A group is deleted
 * only if the metadata says so: its topic has a tombstone, or the replica was moved away. A group that the metadata
 * does not mention is kept.
 *
 * <p>Confined to one thread.
 */
public final class ReplicaReconciler {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaReconciler.class);

    @FunctionalInterface
    private interface OpenAction {
        void run() throws IOException;
    }

    private final int nodeId;
    private final UUID metadataGroup;
    private final Supplier<MetadataImage> latest;
    private final RaftGroups groups;
    private final LocalReplicas replicas;
    private final NewReplicas newReplicas;
    private final Consumer<Command> reports;
    /** The last failure of each group, so that a recurring failure is logged only once. */
    private final Map<UUID, String> failing = new HashMap<>();

    private final Set<UUID> unknownGroups = new HashSet<>();
    /**
     * The open groups at the start of the pass. They are cached, because listing them reads the state of every group.
     */
    private Set<UUID> alreadyOpen = Set.of();

    /** The replicas on this node that had never held an entry at the start of the pass, according to the metadata. */
    private Set<PartitionId> blank = Set.of();

    private boolean settled;

    /**
     * @param latest the current metadata
     * @param reports receives the commands that report the progress of replicas that are being added or removed
     */
    public ReplicaReconciler(
            int nodeId,
            UUID metadataGroup,
            Supplier<MetadataImage> latest,
            RaftGroups groups,
            LocalReplicas replicas,
            NewReplicas newReplicas,
            Consumer<Command> reports) {
        this.nodeId = nodeId;
        this.reports = reports;
        this.metadataGroup = metadataGroup;
        this.latest = latest;
        this.groups = groups;
        this.replicas = replicas;
        this.newReplicas = newReplicas;
    }

    /**
     * Runs one pass. Failures are retried in the next pass. Groups are deleted last, and if the metadata changes
     * meanwhile, the remaining deletions are left to the next pass: a new topic must not wait until a large old topic
     * is deleted.
     *
     * @return whether the last complete pass left nothing to do
     */
    public boolean reconcile(MetadataImage image) {
        alreadyOpen = groups.open();
        blank = image.membership().blankOn(nodeId);
        newReplicas.expect(blank);
        Set<UUID> assigned = new HashSet<>();
        for (RegisteredTopic topic : image.topics().values()) {
            for (int partition = 0; partition < topic.partitions().size(); partition++) {
                PartitionAssignment assignment = topic.partitions().get(partition);
                PartitionId id = topic.partitionId(partition);
                String name = topic.name() + "/" + partition;
                Reassignment reassignment = image.membership()
                        .reassignment(id)
                        .filter(step -> step.incoming() == nodeId)
                        .orElse(null);
                if (reassignment != null) {
                    assigned.add(id.asUuid());
                    applyReassignment(reassignment, name, members(assignment, image));
                } else if (assignment.replicas().contains(nodeId)) {
                    assigned.add(id.asUuid());
                    openAssigned(id, name, assignment, image);
                }
            }
        }
        Set<UUID> present = present();
        present.removeAll(assigned);
        for (UUID group : present) {
            boolean deleted = close(group, image);
            // End the pass early only after a successful deletion. This ensures progress while the metadata keeps
            // changing, even if some replica cannot be deleted.
            if (deleted && latest.get().version() != image.version()) {
                return settled;
            }
        }
        reportBegun();
        reportDeleted(assigned, image);
        failing.keySet().removeIf(group -> !assigned.contains(group) && !present.contains(group));
        settled = failing.isEmpty();
        return settled;
    }

    /**
     * Returns the partition groups on this node: those that are open or quarantined, and those of which only files
     * exist, for example after a crash.
     */
    private Set<UUID> present() {
        Set<UUID> present = new HashSet<>(groups.open());
        present.addAll(groups.quarantined().keySet());
        present.remove(metadataGroup);
        try {
            replicas.onDisk().forEach(id -> present.add(id.asUuid()));
        } catch (IOException e) {
            LOG.warn("cannot list the replicas on disk", e);
        }
        return present;
    }

    private static List<RaftMember> members(PartitionAssignment assignment, MetadataImage image) {
        return assignment.replicas().stream()
                .map(replica -> image.node(replica)
                        .map(RegisteredNode::raftAddress)
                        .map(address -> new RaftMember(replica, address))
                        .orElseThrow(() -> new IllegalStateException("replica on unregistered node " + replica)))
                .toList();
    }

    private void openAssigned(PartitionId id, String name, PartitionAssignment assignment, MetadataImage image) {
        List<RaftMember> members = members(assignment, image);
        boolean usable = open(id.asUuid(), name, () -> groups.add(id.asUuid(), members, history(id)));
        boolean replicated = members.size() > 1;
        // A reassignment in progress is finished first; it may move this replica elsewhere anyway.
        if (!usable && replicated && image.membership().reassignment(id).isEmpty()) {
            reports.accept(Commands.rebuildReplica(id, nodeId));
        }
    }

    private ReplicaHistory history(PartitionId id) throws IOException {
        return blank.contains(id) ? newReplicas.open(id) : ReplicaHistory.HELD_ENTRIES;
    }

    /** Performs this node's part of a reassignment in which it is the incoming replica. */
    private void applyReassignment(Reassignment reassignment, String name, List<RaftMember> members) {
        UUID group = reassignment.partition().asUuid();
        switch (reassignment.phase()) {
            case ADDING -> {
                if (!open(group, name, () -> groups.join(group, members))) {
                    reports.accept(Commands.rebuildReplica(reassignment.partition(), nodeId));
                }
            }
            case WIPING ->
                delete(group, name + ", to be rebuilt", () -> reports.accept(Commands.stepDone(reassignment)));
            case QUEUED, REVERTING, REMOVING -> succeeded(group, name);
        }
    }

    /** Opens a replica. Returns false only if it is quarantined, in which case a retry would not help. */
    private boolean open(UUID group, String name, OpenAction action) {
        if (alreadyOpen.contains(group)) {
            succeeded(group, name);
            return true;
        }
        try {
            action.run();
            replicas.serve(PartitionId.fromUuid(group));
            succeeded(group, name);
            LOG.info("opened replica of {} ({})", name, group);
        } catch (GroupQuarantinedException e) {
            // A quarantine does not count as a failure, because the node can serve all its other replicas.
            failing.remove(group);
            return false;
        } catch (IOException | RuntimeException e) {
            failed(group, "cannot open replica of " + name, e);
        }
        return true;
    }

    /**
     * Deletes a group that is no longer assigned to this node, if the metadata allows it. Returns whether the group was
     * deleted.
     */
    private boolean close(UUID group, MetadataImage image) {
        PartitionId id = PartitionId.fromUuid(group);
        if (image.deletedTopics().contains(id.topicId())) {
            return delete(group, "of a deleted topic", () -> {});
        } else if (image.membership().hasLeft(id, nodeId)) {
            return delete(group, "that has left this node", () -> {});
        } else if (unknownGroups.add(group)) {
            LOG.warn("group {} is not in the metadata; keeping it", group);
        }
        return false;
    }

    /**
     * @param then runs once all files are deleted
     * @return false if the deletion failed
     */
    private boolean delete(UUID group, String what, Runnable then) {
        PartitionId id = PartitionId.fromUuid(group);
        try {
            boolean existed = groups.open().contains(group) || replicas.onDisk().contains(id);
            replicas.retire(id);
            groups.remove(group);
            replicas.discard(id);
            succeeded(group, group.toString());
            if (existed) {
                LOG.info("deleted replica {} {}", group, what);
            }
            then.run();
            return true;
        } catch (IOException | RuntimeException e) {
            failed(group, "cannot delete replica " + what, e);
            return false;
        }
    }

    /**
     * Reports the new replicas that have received their first entries. Once a replica is reported, finding it empty is
     * treated as data loss, so it is reported only after its entries are durable.
     */
    private void reportBegun() {
        List<PartitionId> begun = new ArrayList<>();
        for (PartitionId partition : blank) {
            if (groups.status(partition.asUuid())
                    .filter(status -> status.commitIndex() >= 0)
                    .isPresent()) {
                begun.add(partition);
            }
        }
        if (!begun.isEmpty()) {
            reports.accept(Commands.replicasBegun(nodeId, begun));
        }
    }

    /**
     * Reports the replicas that were moved off this node and whose files have been deleted, possibly before a crash.
     */
    private void reportDeleted(Set<UUID> kept, MetadataImage image) {
        image.membership().departed().forEach((partition, nodeIds) -> {
            UUID group = partition.asUuid();
            if (nodeIds.contains(nodeId) && !kept.contains(group) && !failing.containsKey(group)) {
                reports.accept(Commands.replicaDeleted(partition, nodeId));
            }
        });
    }

    private void succeeded(UUID group, String name) {
        if (failing.remove(group) != null) {
            LOG.info("{} has recovered", name);
        }
    }

    private void failed(UUID group, String what, Exception failure) {
        String reason = failure.toString();
        if (!Objects.equals(failing.put(group, reason), reason)) {
            LOG.warn("{} ({}); it will be retried", what, group, failure);
        }
    }
}
