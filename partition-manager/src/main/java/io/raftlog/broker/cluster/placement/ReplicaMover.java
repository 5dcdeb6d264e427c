package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.leadership.RaftGroups;
import io.raftlog.broker.cluster.leadership.TransferTargets;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.Reassignment;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.v1.Command;
import io.raftlog.model.PartitionId;
import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the reassignments of the partitions that this node leads. Each pass compares the members of a group with the
 * target and makes the next change. No progress is kept in memory, so a new leader continues where the previous leader
 * stopped.
 *
 * <p>Confined to one thread.
 */
public final class ReplicaMover {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaMover.class);
    private static final Duration ACTIVE_INTERVAL = Duration.ofMillis(250);
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(2);
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(1);

    private final int nodeId;
    private final RaftGroups groups;
    private final Consumer<Command> reports;
    private final Duration contactTimeout;
    private final IntPredicate suspected;
    private final Supplier<CompletableFuture<MetadataImage>> freshImages;
    private final JoinReadiness joinReadiness;
    /** The last message logged for each group, so that retries do not repeat it. */
    private final Map<UUID, String> lastLogged = new HashMap<>();

    /** The term of each group that this node led when the pass began. */
    private final Map<UUID, Long> ledTerms = new HashMap<>();
    /** The metadata as of some moment in this pass; null until a change needs it. */
    private @Nullable CompletableFuture<MetadataImage> fresh;

    /**
     * @param contactTimeout a follower counts as alive if it responded within this time
     * @param freshImages reads the metadata linearizably, with a timeout
     */
    public ReplicaMover(
            int nodeId,
            RaftGroups groups,
            Consumer<Command> reports,
            Duration contactTimeout,
            IntPredicate suspected,
            Supplier<CompletableFuture<MetadataImage>> freshImages) {
        this.freshImages = freshImages;
        this.suspected = suspected;
        this.nodeId = nodeId;
        this.groups = groups;
        this.reports = reports;
        this.contactTimeout = contactTimeout;
        this.joinReadiness = new JoinReadiness(groups);
    }

    /** Advances every reassignment. Returns the delay before the next run. */
    public Duration run(MetadataImage image) {
        Map<PartitionId, Reassignment> reassignments = image.membership().reassignments();
        fresh = null;
        ledTerms.clear();
        reassignments
                .keySet()
                .forEach(partition ->
                        ledTerm(partition.asUuid()).ifPresent(term -> ledTerms.put(partition.asUuid(), term)));
        reassignments.values().forEach(step -> advance(step, image));
        lastLogged.keySet().removeIf(group -> !reassignments.containsKey(PartitionId.fromUuid(group)));
        return reassignments.isEmpty() ? IDLE_INTERVAL : ACTIVE_INTERVAL;
    }

    private void advance(Reassignment step, MetadataImage image) {
        UUID group = step.partition().asUuid();
        Optional<RaftGroupStatus> status = groups.status(group).filter(RaftGroupStatus::leaderReady);
        Optional<RaftGroupMembership> members = groups.membership(group);
        List<Integer> assigned = image.replicas(step.partition());
        if (status.isEmpty() || members.isEmpty() || assigned.isEmpty()) {
            return;
        }
        switch (step.phase()) {
            case ADDING -> towards(step.appliedTo(assigned), step, status.get(), members.get(), image);
            case REMOVING -> towards(without(assigned, step), step, status.get(), members.get(), image);
            case REVERTING -> {
                if (members.get().settled() && members.get().voters().equals(Set.copyOf(step.appliedTo(assigned)))) {
                    // The cancellation came too late: the group already has the new voters, so report the move as done.
                    reports.accept(Commands.stepDone(step.in(Reassignment.Phase.ADDING)));
                } else {
                    towards(assigned, step, status.get(), members.get(), image);
                }
            }
            case SHRINKING -> towards(assigned, step, status.get(), members.get(), image);
            case QUEUED, WIPING, RECOVERING, RECREATING -> {
                return;
            }
        }
    }

    /**
     * Makes the next membership change towards the {@code wanted} voters, or reports the step as done if the group
     * already has them.
     */
    private void towards(
            List<Integer> wanted,
            Reassignment step,
            RaftGroupStatus status,
            RaftGroupMembership members,
            MetadataImage image) {
        UUID group = step.partition().asUuid();
        if (!members.settled()) {
            if (step.phase() != Reassignment.Phase.ADDING && !members.joining().isEmpty()) {
                log(
                        group,
                        "steps down as leader of " + image.nameOf(step.partition())
                                + ": otherwise it would wait for nodes " + step.incoming() + " to catch up");
                groups.resign(group);
            }
            return;
        }

        if (members.voters().equals(Set.copyOf(wanted))) {
            reports.accept(Commands.stepDone(step));
        } else if (wanted.contains(nodeId)) {
            if (hasLiveQuorum(nextVoters(wanted, members.voters()), step, status)) {
                change(group, wanted, members.voters(), step, image);
            }
        } else {
            leaveLeadership(wanted, step, status, members, image);
        }
    }

    /**
     * Transfers leadership away before this node is removed from the group. Removing the leader would leave the group
     * leaderless until the election timeout.
     */
    private void leaveLeadership(
            List<Integer> wanted,
            Reassignment step,
            RaftGroupStatus status,
            RaftGroupMembership members,
            MetadataImage image) {
        UUID group = step.partition().asUuid();
        Optional<RaftGroupStatus.Follower> successor = TransferTargets.caughtUp(status, contactTimeout)
                .filter(follower -> wanted.contains(follower.nodeId()))
                .min(Comparator.comparing(follower -> groups.isDamagedOn(group, follower.nodeId())));
        if (successor.isPresent()) {
            log(
                    group,
                    "transfers leadership of " + image.nameOf(step.partition()) + " to node "
                            + successor.get().nodeId() + ": its own replica is being removed");
            groups.transferLeadership(group, successor.get().nodeId(), TRANSFER_TIMEOUT);
        } else if (members.voters().stream().noneMatch(wanted::contains)) {
            // The only replica is being moved. For a short time, both the old and the new node are voters.
            List<Integer> both = new ArrayList<>(members.voters());
            both.add(wanted.get(0));
            change(group, both, members.voters(), step, image);
        }
    }

    /**
     * Returns the wanted voters with at most one new node. A new node does not vote until it has the configuration that names
     * it. If such nodes were a majority, a crash of the leader could leave a group that never elects another (RATIS-1912).
     */
    private static List<Integer> nextVoters(List<Integer> wanted, Set<Integer> now) {
        List<Integer> later =
                wanted.stream().filter(id -> !now.contains(id)).skip(1).toList();
        return wanted.stream().filter(id -> !later.contains(id)).toList();
    }

    /** Waits for all wanted nodes, so that a group does not stay at two voters because the third node is away. */
    private void change(UUID group, List<Integer> wanted, Set<Integer> now, Reassignment step, MetadataImage image) {
        Optional<List<RaftMember>> members = members(wanted, image);
        if (members.isEmpty() || !joinReadiness.areReady(group, members.get(), now) || !isCurrent(step)) {
            return;
        }
        List<Integer> voters = nextVoters(wanted, now);
        log(group, "makes " + voters + " the voters of " + image.nameOf(step.partition()));
        groups.setMembers(group, members(voters, image).orElseThrow()).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.info(
                        "cannot make the voters of {} {} yet: {}",
                        image.nameOf(step.partition()),
                        voters,
                        failure.toString());
            }
        });
    }

    /**
     * Whether the step is still wanted. This node's metadata may lag, and an earlier leader may have reported the step as
     * cancelled. Nothing would undo a change after that report.
     */
    private boolean isCurrent(Reassignment step) {
        UUID group = step.partition().asUuid();
        fresh = fresh == null ? freshImages.get() : fresh;
        return fresh.handle((image, failure) -> failure == null
                                && image.membership()
                                        .reassignment(step.partition())
                                        .equals(Optional.of(step)))
                        .join()
                && ledTerm(group)
                        .filter(term -> term.equals(ledTerms.get(group)))
                        .isPresent();
    }

    private Optional<Long> ledTerm(UUID group) {
        return groups.status(group).filter(RaftGroupStatus::leaderReady).map(RaftGroupStatus::term);
    }

    /**
     * Whether a majority of these voters is in sync. Committing a new configuration requires a majority of the new voters
     * (Raft §6), so the group would be stuck without that majority.
     */
    private boolean hasLiveQuorum(List<Integer> voters, Reassignment step, RaftGroupStatus status) {
        long alive = status.followers().stream()
                .filter(follower -> follower.inSync() && !suspected.test(follower.nodeId()))
                .filter(follower -> voters.contains(follower.nodeId()))
                .count();
        // A node that is about to be added counts as alive. Even the SHRINKING phase may have to add a node, because an
        // interrupted move may have removed one of the wanted voters.
        boolean incomingCounts = step.phase() == Reassignment.Phase.SHRINKING
                ? status.followers().stream()
                                        .filter(it -> voters.contains(it.nodeId()))
                                        .count()
                                + 1
                        < voters.size()
                : step.phase() == Reassignment.Phase.ADDING && voters.stream().anyMatch(step::adds);
        return 2 * (alive + 1 + (incomingCounts ? 1 : 0)) > voters.size();
    }

    private static List<Integer> without(List<Integer> assigned, Reassignment step) {
        return assigned.stream().filter(id -> !step.outgoing().contains(id)).toList();
    }

    private static Optional<List<RaftMember>> members(List<Integer> nodeIds, MetadataImage image) {
        List<RaftMember> members = new ArrayList<>();
        for (int id : new HashSet<>(nodeIds)) {
            image.node(id)
                    .map(RegisteredNode::raftAddress)
                    .ifPresent(address -> members.add(new RaftMember(id, address)));
        }
        return members.size() == nodeIds.size() ? Optional.of(members) : Optional.empty();
    }

    private void log(UUID group, String what) {
        if (!what.equals(lastLogged.put(group, what))) {
            LOG.info("node {} {}", nodeId, what);
        }
    }
}
