package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.leadership.RaftGroups;
import io.raftlog.broker.cluster.leadership.TransferTargets;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.RegisteredNode;
import io.raftlog.metadata.v1.Command;
import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the voters of the metadata group to those of {@link VoterChoice}. It acts only on the group's leader. Each
 * change adds one voter, removes one, or replaces one by joint consensus (Raft §6). A founding node is a voter even
 * before it has registered.
 *
 * <p>Confined to one thread.
 */
public final class MetadataVoters {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataVoters.class);
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);
    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(1);

    private final int nodeId;
    private final UUID group;
    private final Map<Integer, RaftMember> founders;
    private final RaftGroups groups;
    private final Consumer<Command> reports;
    private final Duration contactTimeout;
    private final IntPredicate available;
    private final JoinReadiness joinReadiness;
    private Set<Integer> lastRequested = Set.of();

    /**
     * @param contactTimeout a follower counts as alive if it responded within this time
     * @param available whether a node runs and may become a voter
     */
    public MetadataVoters(
            int nodeId,
            UUID group,
            List<RaftMember> founders,
            RaftGroups groups,
            Consumer<Command> reports,
            Duration contactTimeout,
            IntPredicate available) {
        this.nodeId = nodeId;
        this.group = group;
        this.founders = founders.stream().collect(Collectors.toMap(RaftMember::nodeId, Function.identity()));
        this.groups = groups;
        this.reports = reports;
        this.contactTimeout = contactTimeout;
        this.available = available;
        this.joinReadiness = new JoinReadiness(groups);
    }

    /** Starts the next membership change, if one is needed. Returns the delay before the next run. */
    public Duration run(MetadataImage image) {
        Optional<RaftGroupStatus> status = groups.status(group).filter(RaftGroupStatus::leaderReady);
        Optional<RaftGroupMembership> members = groups.membership(group).filter(RaftGroupMembership::settled);
        if (status.isPresent() && members.isPresent()) {
            advance(image, status.get(), members.get().voters());
        }
        return CHECK_INTERVAL;
    }

    private void advance(MetadataImage image, RaftGroupStatus status, Set<Integer> voters) {
        Set<Integer> lost = image.membership().lostMetadata().keySet();
        lost.stream()
                .filter(id -> !voters.contains(id))
                .forEach(id -> reports.accept(Commands.metadataReplicaRemoved(id)));
        Optional<Integer> gone = voters.stream()
                .filter(id -> lost.contains(id) || image.membership().removed().containsKey(id))
                .sorted()
                .findFirst();
        if (gone.isPresent()) {
            remove(gone.get(), image, status, voters);
            return;
        }
        Set<Integer> wanted = VoterChoice.of(image, voters, nodeId, VoterChoice.available(image, status, available));
        Optional<Integer> leaving = voters.stream()
                .filter(id -> id != nodeId && !wanted.contains(id))
                .min(Comparator.comparing((Integer id) -> available.test(id)).thenComparing(id -> id));
        if (leaving.isEmpty() && !wanted.contains(nodeId) && handOver(status, wanted::contains)) {
            return;
        }
        Set<Integer> staying = new TreeSet<>(voters);
        if (voters.size() >= wanted.size()) {
            leaving.ifPresent(staying::remove);
        }
        for (int joining : wanted) {
            Set<Integer> next = new TreeSet<>(staying);
            // If the joining node cannot be added yet, try the next one, so that an unreachable node does not keep
            // other nodes from joining.
            if (next.add(joining) && keepsQuorum(voters, next) && change(next, voters, image)) {
                return;
            }
        }
        if (leaving.isPresent() && voters.size() > wanted.size() && keepsQuorum(voters, staying)) {
            change(staying, voters, image);
        }
    }

    /** Whether a change drops no voter, or leaves a majority that runs. */
    private boolean keepsQuorum(Set<Integer> voters, Set<Integer> next) {
        return next.containsAll(voters)
                || 2 * next.stream().filter(available::test).count() > next.size();
    }

    private void remove(int leaving, MetadataImage image, RaftGroupStatus status, Set<Integer> voters) {
        if (leaving != nodeId) {
            Set<Integer> fewer = new TreeSet<>(voters);
            fewer.remove(leaving);
            change(fewer, voters, image);
            return;
        }
        handOver(status, id -> true);
    }

    /** Starts to transfer leadership, because a leader cannot remove itself. Returns false if there is no successor. */
    private boolean handOver(RaftGroupStatus status, IntPredicate eligible) {
        Optional<RaftGroupStatus.Follower> successor = TransferTargets.caughtUp(status, contactTimeout)
                .filter(follower -> eligible.test(follower.nodeId()))
                .findFirst();
        successor.ifPresent(follower -> groups.transferLeadership(group, follower.nodeId(), TRANSFER_TIMEOUT));
        return successor.isPresent();
    }

    /** Starts a membership change. Returns false if the node to be added is not ready yet. */
    private boolean change(Set<Integer> voters, Set<Integer> now, MetadataImage image) {
        List<RaftMember> members = new ArrayList<>();
        for (int id : voters) {
            RaftMember founder = founders.get(id);
            image.node(id)
                    .map(RegisteredNode::raftAddress)
                    .map(address -> new RaftMember(id, address))
                    .or(() -> Optional.ofNullable(founder))
                    .ifPresent(members::add);
        }
        if (members.size() != voters.size() || !joinReadiness.areReady(group, members, now)) {
            return false;
        }
        if (!voters.equals(lastRequested)) {
            lastRequested = Set.copyOf(voters);
            LOG.info("changing the voters of the metadata group to {}", voters);
        }
        groups.setMembers(group, members).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.info("cannot make {} the voters of the metadata group yet: {}", voters, failure.toString());
            }
        });
        return true;
    }
}
