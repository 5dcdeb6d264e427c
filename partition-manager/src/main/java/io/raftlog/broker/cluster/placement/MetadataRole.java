package io.raftlog.broker.cluster.placement;

import io.raftlog.broker.cluster.feed.KnownVoters;
import io.raftlog.metadata.Commands;
import io.raftlog.metadata.MetadataReply;
import io.raftlog.metadata.MetadataSeed;
import io.raftlog.metadata.MetadataStateMachine;
import io.raftlog.metadata.v1.VoterView;
import io.raftlog.raft.EntryPosition;
import io.raftlog.raft.RaftMember;
import io.raftlog.raft.ReplicaPosition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes this node a voter or an observer of the metadata group, as the group's leader wants.
 *
 * <pre>
 * voter ─► replica deleted ─► observer ─► seed downloaded ─► listener ─► voter
 * </pre>
 *
 * <p>A deleted replica has forgotten its votes and entries. So the next replica begins with a seed from after the old
 * one has left the group, and never has a log or a term in which the old one counted; see
 * {@code docs/design/membership.md}.
 *
 * <p>{@link #run} is confined to one thread. The other methods are thread-safe.
 */
public final class MetadataRole implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataRole.class);
    private static final Duration INTERVAL = Duration.ofMillis(500);
    private static final Duration SEED_POLL_INTERVAL = Duration.ofMillis(100);

    private final int nodeId;
    private final UUID directoryId;
    private final MetadataReplica replica;
    private final HostedMetadataGroup group;
    private final VoterQueries queries;
    private volatile boolean wanted;
    private volatile boolean removed;
    private volatile @Nullable MetadataSeed seed;

    /** The index that {@link #seed} must include. */
    private long seedIndex;

    public MetadataRole(
            int nodeId, UUID directoryId, MetadataReplica replica, HostedMetadataGroup group, VoterQueries queries) {
        this.nodeId = nodeId;
        this.directoryId = directoryId;
        this.replica = replica;
        this.group = group;
        this.queries = queries;
    }

    /**
     * Gives a node without a replica its first role. It observes, unless it is a founding node that is a voter already.
     *
     * @param version the metadata version that includes this node's registration
     * @return false if the leader cannot tell yet
     */
    boolean enter(long version) throws IOException, InterruptedException {
        if (!replica.isObserver() && !group.feed().isActive()) {
            // Only the leader can tell whether a configuration that has this node is the current one.
            Optional<VoterView> view =
                    queries.ask().filter(known -> known.getSettled() && known.getVersion() >= version);
            if (view.isEmpty()) {
                return false;
            }
            // A founding node is among the voters before it has a replica.
            if (votesIn(view.get())) {
                replica.join();
                return true;
            }
        }
        observe();
        return true;
    }

    /** Whether this node knows of a voter other than itself, apart from the founding nodes. */
    boolean knowsOtherVoters() {
        return group.known().contacts().stream().anyMatch(voter -> voter.nodeId() != nodeId);
    }

    /** Whether a recovery can continue with this node's quarantined replica. */
    boolean hasUsableCopy() {
        return !group.known().recalledVoters().isEmpty();
    }

    /** The group's leader, as other nodes have last reported it. */
    Optional<RaftMember> reportedLeader() {
        VoterView view = group.known().view();
        return KnownVoters.membersOf(view).stream()
                .filter(voter -> voter.nodeId() == view.getLeaderId())
                .findFirst();
    }

    /** Whether a node that does not vote is about to. In a small cluster all nodes are. */
    public boolean shouldVote() {
        return wanted || group.images().latest().nodes().size() <= MetadataStateMachine.MAX_NODES_WITHOUT_OBSERVERS;
    }

    /** Whether the leader has said that this node was removed. Its entries or its feed may end before they say so. */
    public boolean wasRemoved() {
        return removed;
    }

    /**
     * Takes the next step, and returns the delay before the next run.
     *
     * @param registered whether the {@link Registration} is complete. Until then it alone opens and reports replicas
     */
    public Duration run(boolean registered) throws InterruptedException {
        if (group.hasVoter(nodeId) && group.replicaLeaderId() != 0) {
            group.feed().stop();
            wanted = false;
            return INTERVAL;
        }
        try {
            return step(registered);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (ExecutionException e) {
            LOG.info("cannot change the role in the metadata group yet: {}", String.valueOf(e.getCause()));
            return INTERVAL;
        }
    }

    private Duration step(boolean registered) throws IOException, InterruptedException, ExecutionException {
        if (replica.isObserver()) {
            group.feed().start();
        }
        group.feed().leaveSuspectedSource();
        // Look at the replica before asking, so that a response never decides about a replica that is younger.
        boolean hadReplica = replica.exists();
        Optional<VoterView> response = queries.ask().filter(VoterView::getSettled);
        if (group.feed().isActive()) {
            group.known().save();
        }
        if (response.isEmpty()) {
            return INTERVAL;
        }
        VoterView view = response.get();
        wanted = view.getWanted();
        if (view.getRemoved()) {
            removed = registered && view.getVersion() >= group.images().latest().version();
        } else if (hadReplica) {
            retireIfObsolete(view);
        } else if (registered && !replica.exists()) {
            return stepWithoutReplica(view);
        }
        return INTERVAL;
    }

    private void retireIfObsolete(VoterView view) throws IOException {
        // Ratis closes a replica whose own configuration has dropped it, so only a listener can be added to the group.
        boolean joining = view.getWanted() && replica.isOpen() && !group.hasVoter(nodeId);
        if (!votesIn(view) && !joining && isCurrent(view)) {
            LOG.info("node {} does not vote in the metadata group: it deletes its replica", nodeId);
            retire();
        }
    }

    /** Whether the view is at least as up to date as this node's replica, so that it is not from a deposed leader. */
    private boolean isCurrent(VoterView view) {
        EntryPosition last = group.host()
                .position(group.groupId())
                .map(ReplicaPosition::last)
                .orElse(EntryPosition.NONE);
        return view.getTerm() > last.term() || (view.getTerm() == last.term() && view.getIndex() >= last.index());
    }

    private Duration stepWithoutReplica(VoterView view) throws IOException, InterruptedException, ExecutionException {
        if (!replica.isObserver() || votesIn(view)) {
            cancelSeed();
            reportLoss();
            return INTERVAL;
        }
        if (replica.isSetAside()
                && !shouldVote()
                && !group.images().latest().membership().lostMetadata().containsKey(nodeId)) {
            // Other nodes have taken its place among the voters.
            retire();
        }
        if (!view.getWanted() || (seed == null && !beginSeed())) {
            cancelSeed();
            return INTERVAL;
        }
        return promote(view) ? INTERVAL : SEED_POLL_INTERVAL;
    }

    /** Makes the leader drop this node from the voters, because the replica that it counts on is gone. */
    private void reportLoss() throws IOException, InterruptedException, ExecutionException {
        if (group.propose(Commands.replaceMetadataReplica(nodeId, directoryId)).get() instanceof MetadataReply.Done) {
            group.known().save();
            group.feed().start();
            replica.setAside();
        }
    }

    private void retire() throws IOException {
        group.known().save();
        group.feed().start();
        replica.retire();
    }

    /**
     * Prepares the download of a seed that is later than all entries that an earlier replica has acknowledged. The
     * barrier follows those entries, so a view that includes it cannot be from before that replica's removal.
     */
    private boolean beginSeed() throws IOException, InterruptedException, ExecutionException {
        group.propose(Commands.barrier()).get();
        long barrierIndex = group.images().index();
        Optional<VoterView> view =
                queries.ask().filter(now -> now.getSettled() && now.getIndex() >= barrierIndex && !votesIn(now));
        if (view.isPresent()) {
            LOG.info("node {} is to vote in the metadata group", nodeId);
            seed = replica.newSeed();
            seedIndex = view.get().getIndex();
        }
        return view.isPresent();
    }

    private void observe() throws IOException {
        group.known().save();
        replica.observe();
        group.feed().start();
    }

    /** Continues the download of the seed, and then opens the replica with it. Returns whether the replica is open. */
    private boolean promote(VoterView view) throws IOException {
        List<RaftMember> voters = KnownVoters.membersOf(view);
        MetadataSeed download = Objects.requireNonNull(seed);
        List<Integer> leaderFirst = voters.stream()
                .map(RaftMember::nodeId)
                .sorted(Comparator.comparing(id -> id != view.getLeaderId()))
                .toList();
        if (download.ready(leaderFirst, seedIndex).isEmpty()) {
            return false;
        }
        try {
            replica.join(download, voters);
        } finally {
            cancelSeed();
        }
        return true;
    }

    private boolean votesIn(VoterView view) {
        return view.getVotersList().stream().anyMatch(voter -> voter.getNodeId() == nodeId);
    }

    private void cancelSeed() throws IOException {
        MetadataSeed download = seed;
        seed = null;
        if (download != null) {
            download.close();
        }
    }

    /** Ends the download of a seed. {@link #run} must not be called any more. */
    @Override
    public void close() throws IOException {
        cancelSeed();
    }
}
