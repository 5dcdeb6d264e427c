package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.leadership.RaftGroups;
import io.raftlog.broker.runtime.FullPass;
import io.raftlog.broker.runtime.StatusNotice;
import io.raftlog.broker.storage.LocalReplicas;
import io.raftlog.broker.storage.NewReplicas;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.LeaderPreference;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.RegisteredTopic;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Severity;
import io.raftlog.raft.GroupQuarantinedException;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaHistory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Opens and closes Raft groups on this node until they match the replica assignment in the metadata. A group is deleted
 * only if the metadata says so: its topic has a tombstone, or the replica was moved away. A group that the metadata
 * does not mention is kept, unless it is quarantined and its partition runs on other nodes. {@link ReplicaBacklog} decides the order.
 *
 * <p>A pass visits only the topics that have changed, and the partitions that are not settled. A {@link FullPass} visits
 * all, and lists the disk.
 *
 * <p>Confined to one thread, except {@link #notices}.
 */
public final class ReplicaReconciler {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaReconciler.class);
    /** Bounds how long a report holds the apply thread. Applying it causes another pass, which reports the rest. */
    private static final int MAX_BEGUN_PER_REPORT = 500;

    /** Puts the best copy that this node has in the place of a partition's replica, before a takeover. */
    @FunctionalInterface
    public interface BestCopies {
        void use(PartitionId id) throws IOException;
    }

    private final int nodeId;
    private final UUID metadataGroup;
    private final Supplier<MetadataImage> latest;
    private final RaftGroups groups;
    private final LocalReplicas replicas;
    private final BestCopies bestCopies;
    private final NewReplicas newReplicas;
    private final Consumer<Command> reports;
    private final Predicate<PartitionId> hasLeader;
    private final BooleanSupplier mayDelete;
    private final LongSupplier nanoTime;
    private final FullPass fullPass = new FullPass();

    /** The image of the last pass. */
    private MetadataImage reconciled = MetadataImage.EMPTY;

    /** The partitions that the last pass visited. */
    private Set<PartitionId> visited = Set.of();

    /** The partitions that the next pass must visit, even if the metadata is the same. */
    private final Set<PartitionId> unsettled = new HashSet<>();

    /** The replicas that may have files: those of the last listing, and those that were to be opened since. */
    private final Set<PartitionId> onDisk = new HashSet<>();

    /** The last failure of each replica, so that a recurring failure is logged only once. */
    private final Map<PartitionId, String> failing = new HashMap<>();

    /** The latest failure of each replica whose retry has failed too. Only these failures are reported as notices. */
    private final Map<PartitionId, String> recurring = new ConcurrentHashMap<>();

    private final Set<PartitionId> unknownGroups = new HashSet<>();
    /** The replicas to delete, in the order in which they were found, so that none waits forever. */
    private final Set<PartitionId> obsolete = new LinkedHashSet<>();
    /** The partitions that the first pass found to need work, and that are not done yet; null before the first pass. */
    private @Nullable Set<PartitionId> initialBacklog;

    /**
     * @param latest the current metadata
     * @param reports receives the commands that report the progress of replicas that are being added or removed
     * @param hasLeader whether another node leads a partition
     * @param mayDelete whether this node trusts its metadata; deletions wait while it does not
     */
    public ReplicaReconciler(
            int nodeId,
            UUID metadataGroup,
            Supplier<MetadataImage> latest,
            RaftGroups groups,
            LocalReplicas replicas,
            BestCopies bestCopies,
            NewReplicas newReplicas,
            Consumer<Command> reports,
            Predicate<PartitionId> hasLeader,
            BooleanSupplier mayDelete,
            LongSupplier nanoTime) {
        this.mayDelete = mayDelete;
        this.hasLeader = hasLeader;
        this.nanoTime = nanoTime;
        this.nodeId = nodeId;
        this.reports = reports;
        this.metadataGroup = metadataGroup;
        this.latest = latest;
        this.groups = groups;
        this.replicas = replicas;
        this.bestCopies = bestCopies;
        this.newReplicas = newReplicas;
    }

    /**
     * Runs one pass. If the metadata changes, the pass ends early (see {@link ReplicaBacklog#hasCompletedRound}), and
     * the caller must run another pass. Failures are retried in the next pass.
     *
     * @return true if no replica is failing and all work found by the first pass is done. Later work does not count,
     *     because a node would otherwise never become ready while topics keep being created
     */
    public boolean reconcile(MetadataImage image) {
        Set<PartitionId> blank = image.membership().blankOn(nodeId);
        newReplicas.expect(blank);
        Set<PartitionId> quarantined = partitionsOf(groups.quarantined().keySet());
        visited = select(image, quarantined);
        Set<PartitionId> assigned = filter(visited, id -> isAssigned(id, image));
        Set<PartitionId> present = filter(visited, id -> quarantined.contains(id) || isPresent(id));
        findObsolete(present, assigned, quarantined, image);

        List<PartitionId> missing = new ArrayList<>();
        for (PartitionId id : assigned) {
            Optional<Reassignment> incoming = incoming(id, image);
            Reassignment.Phase phase = incoming.map(Reassignment::phase).orElse(Reassignment.Phase.ADDING);
            Optional<Reassignment> takeover =
                    image.membership().reassignment(id).filter(Reassignment::isTakeover);
            if (takeover.isPresent()) {
                takeOver(takeover.get(), quarantined.contains(id), image.nameOf(id));
            } else if (phase == Reassignment.Phase.WIPING) {
                // Each pass repeats the deletion and the report until the metadata shows that the step is done.
                if (delete(id, image.nameOf(id) + ", to be rebuilt", present.contains(id) ? Level.INFO : Level.DEBUG)) {
                    reports.accept(Commands.stepDone(incoming.orElseThrow()));
                }
            } else if (phase != Reassignment.Phase.ADDING || groups.isOpen(id.asUuid())) {
                succeeded(id, image.nameOf(id));
            } else if (quarantined.contains(id)) {
                requestRebuild(id, image);
            } else {
                missing.add(id);
            }
        }
        // Leave room for all assigned replicas, so that they are opened even if the node's capacity was lowered after
        // they were assigned.
        int assignedCount = assignedCount(image);
        int capacity = Math.max(
                assignedCount, image.node(nodeId).map(RegisteredNode::capacity).orElse(0));
        int held = assignedCount - missing.size() + obsolete.size();
        ReplicaBacklog remaining = work(ReplicaBacklog.of(image, missing, obsolete, capacity - held), blank, image);

        reportBegun(blank);
        reportDeleted(assigned, image);
        failing.keySet().removeIf(id -> !assigned.contains(id) && !obsolete.contains(id));
        recurring.keySet().retainAll(failing.keySet());
        unsettled.clear();
        unsettled.addAll(filter(visited, id -> !isSettled(id, image)));
        reconciled = image;
        if (initialBacklog == null) {
            initialBacklog = new HashSet<>(remaining.partitions());
        }
        initialBacklog.retainAll(remaining.partitions());
        return failing.isEmpty() && initialBacklog.isEmpty();
    }

    /** The partitions that the last pass visited. They include all that it opened, and all whose topic had changed. */
    public Set<PartitionId> visited() {
        return visited;
    }

    /** Reports the replicas that keep failing to open, or to be deleted. The node is not ready meanwhile. */
    public List<StatusNotice> notices() {
        return recurring.values().stream()
                .min(Comparator.naturalOrder())
                .map(first -> new StatusNotice(
                        ErrorCode.STORAGE_FAILED,
                        "node " + nodeId + " " + first,
                        "see the node's log for all such replicas, and check the disk of data.dir; the node keeps retrying",
                        Severity.PROBLEM))
                .stream()
                .toList();
    }

    /** Performs the steps of a backlog, and returns those that are left for the next pass. */
    private ReplicaBacklog work(ReplicaBacklog all, Set<PartitionId> blank, MetadataImage image) {
        ReplicaBacklog backlog = all;
        for (var step = backlog.next(); step.isPresent(); step = backlog.next()) {
            PartitionId id = step.get().partition();
            boolean succeeded = step.get() instanceof ReplicaBacklog.Open
                    ? open(id, blank.contains(id), image)
                    : delete(
                            id,
                            image.nameOf(id)
                                    + (image.contains(id) ? ", which has left this node" : ", whose topic is deleted"));
            backlog = backlog.after(step.get(), succeeded);
            if (backlog.hasCompletedRound() && latest.get().version() != image.version()) {
                break;
            }
        }
        return backlog;
    }

    /** Returns the partitions that this pass visits. They stay {@link #unsettled} if the pass throws. */
    private Set<PartitionId> select(MetadataImage image, Set<PartitionId> quarantined) {
        unsettled.addAll(quarantined);
        unsettled.addAll(image.membership().reassignments().keySet());
        unsettled.addAll(image.membership().departed().keySet());
        if (!image.topics().equals(reconciled.topics())) {
            Stream.concat(changedTopics(image, reconciled), changedTopics(reconciled, image))
                    .flatMap(RegisteredTopic::partitionIds)
                    .forEach(unsettled::add);
        }
        Set<PartitionId> selected = new TreeSet<>(unsettled);
        if (fullPass.isDue(nanoTime.getAsLong())) {
            listDisk();
            selected.addAll(onDisk);
            selected.addAll(partitionsOf(groups.open()));
            image.topics().values().stream()
                    .flatMap(RegisteredTopic::partitionIds)
                    .forEach(selected::add);
            for (PartitionId id : selected) {
                if (!isSettled(id, image) && unsettled.add(id) && initialBacklog != null) {
                    LOG.info("the periodic check has found that the replica of {} needs work", image.nameOf(id));
                }
            }
        }
        return Collections.unmodifiableSet(selected);
    }

    /** The topics of one image that the other one lacks, or has in another state. */
    private static Stream<RegisteredTopic> changedTopics(MetadataImage one, MetadataImage other) {
        return one.topics().values().stream()
                .filter(topic -> !topic.equals(other.topics().get(topic.name())));
    }

    private static Set<PartitionId> filter(Set<PartitionId> partitions, Predicate<PartitionId> condition) {
        return partitions.stream().filter(condition).collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** Whether the partition needs no work until the metadata changes. */
    private boolean isSettled(PartitionId id, MetadataImage image) {
        return !failing.containsKey(id)
                && !obsolete.contains(id)
                && image.membership().reassignment(id).isEmpty()
                && (isAssigned(id, image) ? groups.isOpen(id.asUuid()) : !isPresent(id));
    }

    /** After a crash, a replica may have files but no Raft group. */
    private boolean isPresent(PartitionId id) {
        return onDisk.contains(id) || groups.isOpen(id.asUuid());
    }

    /** Whether this node has a replica of the partition or is receiving one, according to the metadata. */
    private boolean isAssigned(PartitionId id, MetadataImage image) {
        return image.replicas(id).contains(nodeId) || incoming(id, image).isPresent();
    }

    /** The number of partitions that are {@linkplain #isAssigned assigned} to this node. */
    private int assignedCount(MetadataImage image) {
        long arriving = image.membership().reassignments().values().stream()
                .filter(step ->
                        step.adds(nodeId) && !image.replicas(step.partition()).contains(nodeId))
                .count();
        return image.replicasOn(nodeId) + (int) arriving;
    }

    /** Returns the partition's reassignment if it adds a replica on this node. An obsolete one is deleted first. */
    private Optional<Reassignment> incoming(PartitionId id, MetadataImage image) {
        return image.membership()
                .reassignment(id)
                .filter(step -> step.adds(nodeId))
                .filter(step -> !step.isResize()
                        || step.phase() != Reassignment.Phase.QUEUED
                        || !image.membership().hasLeft(id, nodeId));
    }

    private Set<PartitionId> partitionsOf(Set<UUID> groupIds) {
        return groupIds.stream()
                .filter(group -> !group.equals(metadataGroup))
                .map(PartitionId::fromUuid)
                .collect(Collectors.toSet());
    }

    private void listDisk() {
        try {
            Set<PartitionId> listed = replicas.onDisk();
            onDisk.clear();
            onDisk.addAll(listed);
        } catch (IOException e) {
            LOG.warn("cannot list the replicas on disk", e);
        }
    }

    private void findObsolete(
            Set<PartitionId> present, Set<PartitionId> assigned, Set<PartitionId> quarantined, MetadataImage image) {
        List<PartitionId> found = new ArrayList<>();
        for (PartitionId id : present) {
            if (assigned.contains(id)) {
                continue;
            }
            if (image.deletedTopics().contains(id.topicId())
                    || image.membership().hasLeft(id, nodeId)
                    || (quarantined.contains(id) && runsElsewhere(id, image))) {
                found.add(id);
            } else if (image.membership()
                            .reassignment(id)
                            .filter(Reassignment::isRecovery)
                            .isEmpty()
                    && unknownGroups.add(id)) {
                LOG.warn("group {} is not in the metadata; keeping it", id.asUuid());
            }
        }
        // All nodes delete replicas in the same order, so that no group keeps running for long without its quorum.
        found.sort(Comparator.comparing(PartitionId::asUuid));
        obsolete.retainAll(Set.copyOf(found));
        obsolete.addAll(found);
    }

    /**
     * Whether a partition that is not assigned to this node is settled on others. An older copy of a data directory brings back replicas
     * whose departure the metadata has long forgotten. Their records are still deleted only once the leader's are verified.
     */
    private boolean runsElsewhere(PartitionId id, MetadataImage image) {
        return image.contains(id) && image.membership().reassignment(id).isEmpty() && hasLeader.test(id);
    }

    /** The preferred leader comes first, because the first member starts the first election. */
    private static List<RaftMember> members(PartitionId id, MetadataImage image) {
        var preference = new LeaderPreference(image, image.topic(id.topicId()).orElseThrow());
        return preference.replicas(id.partition()).stream()
                .map(replica -> image.node(replica)
                        .map(RegisteredNode::raftAddress)
                        .map(address -> new RaftMember(replica, address))
                        .orElseThrow(() -> new IllegalStateException("replica on unregistered node " + replica)))
                .toList();
    }

    /**
     * Opens a replica, and returns whether it is open.
     *
     * @param blank whether the replica has never held an entry, according to the metadata
     */
    private boolean open(PartitionId id, boolean blank, MetadataImage image) {
        String name = image.nameOf(id);
        onDisk.add(id);
        try {
            if (incoming(id, image).isPresent()) {
                groups.join(id.asUuid(), members(id, image));
            } else {
                groups.add(id.asUuid(), members(id, image), blank ? newReplicas.open(id) : ReplicaHistory.HELD_ENTRIES);
            }
            replicas.serve(id);
            succeeded(id, name);
            LOG.info("opened replica of {} ({})", name, id.asUuid());
            return true;
        } catch (GroupQuarantinedException e) {
            requestRebuild(id, image);
        } catch (IOException | RuntimeException e) {
            failed(id, "cannot open replica of " + name, e);
        }
        return false;
    }

    /** Recovers a partition that has lost its majority, with this node's replica as the only voter. */
    private void takeOver(Reassignment step, boolean quarantined, String name) {
        PartitionId id = step.partition();
        if (quarantined && step.phase() == Reassignment.Phase.RECREATING && !delete(id, name + ", to be recreated")) {
            return;
        }
        onDisk.add(id);
        try {
            if (step.phase() == Reassignment.Phase.RECOVERING) {
                bestCopies.use(id);
            }
            groups.takeOver(id.asUuid(), nodeId, step.term());
            replicas.serve(id);
            succeeded(id, name);
            reports.accept(Commands.stepDone(step));
        } catch (IOException | RuntimeException e) {
            failed(id, "cannot take over " + name, e);
        }
    }

    private void requestRebuild(PartitionId quarantined, MetadataImage image) {
        // Do not count a quarantine as a failure. A recurring failure makes the node unready, but this node can still
        // serve all its other replicas.
        failing.remove(quarantined);
        // Postpone the rebuild while the partition is being reassigned to another node. That reassignment may remove
        // this replica anyway. A paused one does not.
        boolean due = image.membership()
                .reassignment(quarantined)
                .filter(step -> !image.membership().isPaused(step))
                .map(step -> step.adds(nodeId) || step.shrinksTo(nodeId))
                .orElseGet(() -> members(quarantined, image).size() > 1);
        if (due) {
            reports.accept(Commands.rebuildReplica(quarantined, nodeId));
        } else if (image.membership()
                        .reassignment(quarantined)
                        .filter(step -> step.needsVoteOf(nodeId))
                        .isPresent()
                && hasLeader.test(quarantined)) {
            // A group with a leader still has the vote of the replica that is being removed, so the two can swap.
            reports.accept(Commands.rebuildReplicaFirst(quarantined, nodeId));
        }
    }

    /** Closes a replica and deletes its files. Returns false if that failed, or has to wait. */
    private boolean delete(PartitionId id, String description) {
        return delete(id, description, Level.INFO);
    }

    private boolean delete(PartitionId id, String description, Level level) {
        if (!mayDelete.getAsBoolean()) {
            return false;
        }
        try {
            replicas.retire(id);
            groups.remove(id.asUuid());
            replicas.discard(id);
            onDisk.remove(id);
            obsolete.remove(id);
            failing.remove(id);
            LOG.atLevel(level).log("deleted replica of {}", description);
            return true;
        } catch (IOException | RuntimeException e) {
            failed(id, "cannot delete replica of " + description, e);
            return false;
        }
    }

    /**
     * Reports the new replicas that have received their first entries. A replica is reported only after its entries are
     * durable, because a reported replica that is later found empty counts as data loss.
     */
    private void reportBegun(Set<PartitionId> blank) {
        List<PartitionId> begun = new ArrayList<>();
        for (PartitionId partition : blank) {
            if (begun.size() < MAX_BEGUN_PER_REPORT
                    && groups.status(partition.asUuid())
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
     * Tells the metadata group which of the replicas that were moved off this node have been deleted. This includes
     * replicas that were deleted just before a crash, and so were never reported.
     */
    private void reportDeleted(Set<PartitionId> assigned, MetadataImage image) {
        image.membership().departed().forEach((partition, nodeIds) -> {
            if (nodeIds.contains(nodeId) && !assigned.contains(partition) && !obsolete.contains(partition)) {
                reports.accept(Commands.replicaDeleted(partition, nodeId));
            }
        });
    }

    private void succeeded(PartitionId id, String name) {
        if (failing.remove(id) != null) {
            LOG.info("{} has recovered", name);
        }
    }

    private void failed(PartitionId id, String what, Exception failure) {
        String reason = failure.toString();
        String previous = failing.put(id, reason);
        if (previous != null) {
            recurring.put(id, what + ": " + reason);
        }
        if (!reason.equals(previous)) {
            LOG.warn("{} ({}); it will be retried", what, id.asUuid(), failure);
        }
    }
}
