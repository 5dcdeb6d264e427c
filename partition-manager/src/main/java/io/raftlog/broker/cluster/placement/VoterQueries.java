package io.raftlog.broker.cluster.placement;

import io.raftlog.metadata.MetadataImage;
import io.raftlog.metadata.v1.VoterQuery;
import io.raftlog.metadata.v1.VoterView;
import io.raftlog.raft.PeerPort;
import io.raftlog.raft.RaftGroupMembership;
import io.raftlog.raft.RaftGroupStatus;
import io.raftlog.raft.RaftMember;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;

/**
 * Asks and tells other nodes who votes in the metadata group. The leader also tells a node whether it should vote, and
 * tracks the lag of observers from their queries.
 *
 * <p>Thread-safe.
 */
public final class VoterQueries {
    /** Any node may ask, because a new node must find the voters before it can register. */
    private static final PeerPort.Method<VoterQuery, VoterView> METHOD = PeerPort.Method.forAnyNode(
                    "metadata-voters", VoterQuery.parser(), VoterView.parser())
            .sentBy(VoterQuery::getNodeId);

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Kafka's controller also lists an observer for this long after its last fetch. */
    private static final Duration OBSERVER_EXPIRY = Duration.ofMinutes(5);

    private record Progress(long index, long atNanos) {
        Duration age(long nowNanos) {
            return Duration.ofNanos(nowNanos - atNanos);
        }
    }

    private final int nodeId;
    private final HostedMetadataGroup group;
    private final IntPredicate available;
    private final LongSupplier nanoTime;
    private final PeerPort port;

    /** The last query of each registered node. */
    private final Map<Integer, Progress> progress = new ConcurrentHashMap<>();

    /**
     * @param available whether a node runs and may become a voter
     * @param nanoTime a monotonic clock
     */
    public VoterQueries(int nodeId, HostedMetadataGroup group, IntPredicate available, LongSupplier nanoTime) {
        this.nodeId = nodeId;
        this.group = group;
        this.available = available;
        this.nanoTime = nanoTime;
        this.port = group.host().peers().port();
    }

    public PeerPort.Registration serve() {
        return port.serveCalls(METHOD, query -> CompletableFuture.completedFuture(describe(query)));
    }

    private VoterView describe(VoterQuery query) {
        MetadataImage image = group.images().latest();
        int caller = query.getNodeId();
        progress.put(caller, new Progress(Math.max(-1, query.getIndex()), nanoTime.getAsLong()));
        progress.keySet().retainAll(image.nodes().keySet());
        return ownView(image, caller)
                .orElseGet(() -> group.known().view().toBuilder().clearSettled().clearWanted())
                .setVersion(image.version())
                .setRemoved(image.membership().removed().containsKey(caller))
                .build();
    }

    /** Returns the view of this node's replica; empty unless it votes. */
    private Optional<VoterView.Builder> ownView(MetadataImage image, int caller) {
        Optional<RaftGroupMembership> members = group.host().membership(group.groupId());
        Optional<RaftGroupStatus> status = group.host().status(group.groupId());
        if (status.isEmpty() || members.isEmpty() || !members.get().voters().contains(nodeId)) {
            return Optional.empty();
        }
        Set<Integer> voters = members.get().voters();
        boolean settled = status.get().leaderReady() && members.get().settled();
        VoterView.Builder view = VoterView.newBuilder()
                .setLeaderId(status.get().leaderId())
                .setTerm(status.get().term())
                .setIndex(status.get().commitIndex())
                .setSettled(settled)
                .setWanted(settled
                        && VoterChoice.of(image, voters, nodeId, VoterChoice.available(image, status.get(), available))
                                .contains(caller));
        for (RaftMember member : group.members()) {
            if (voters.contains(member.nodeId())) {
                view.addVotersBuilder()
                        .setNodeId(member.nodeId())
                        .setRaftAddress(member.address().toString());
            }
        }
        return Optional.of(view);
    }

    /** Returns the progress of the nodes that have recently asked this node, relative to the given commit index. */
    public List<RaftGroupStatus.Follower> observers(long commitIndex) {
        Set<Integer> registered = group.images().latest().nodes().keySet();
        long now = nanoTime.getAsLong();
        return progress.entrySet().stream()
                .filter(node -> registered.contains(node.getKey())
                        && node.getValue().age(now).compareTo(OBSERVER_EXPIRY) < 0)
                .map(node -> new RaftGroupStatus.Follower(
                        node.getKey(),
                        Math.max(0, commitIndex - node.getValue().index()),
                        node.getValue().age(now).toMillis(),
                        /* inSync= */ false))
                .toList();
    }

    /**
     * Asks the leader, or all nodes if that fails, and records the voters. Blocks for a few seconds at most.
     *
     * @return the leader's view, or else the newest one; empty if no node responds
     */
    Optional<VoterView> ask() throws InterruptedException {
        List<RaftMember> others = group.members().stream()
                .filter(member -> member.nodeId() != nodeId)
                .toList();
        int known = group.leaderId();
        int leader = known != 0 ? known : group.known().view().getLeaderId();
        Optional<VoterView> view = ask(others.stream()
                        .filter(member -> member.nodeId() == leader && available.test(leader))
                        .toList())
                .filter(response -> response.getLeaderId() == leader);
        if (view.isEmpty()) {
            view = ask(others);
        }
        view.ifPresent(group.known()::learn);
        return view;
    }

    private Optional<VoterView> ask(List<RaftMember> nodes) throws InterruptedException {
        VoterQuery query = VoterQuery.newBuilder()
                .setNodeId(nodeId)
                .setIndex(group.images().index())
                .build();
        Queue<VoterView> views = new ConcurrentLinkedQueue<>();
        var done = new CountDownLatch(1);
        nodes.forEach(port::addNode);
        CompletableFuture.allOf(nodes.stream()
                        .map(node -> port.call(node.nodeId(), METHOD, query, TIMEOUT)
                                .thenAccept(view -> {
                                    views.add(view);
                                    if (view.getLeaderId() == node.nodeId()) {
                                        done.countDown();
                                    }
                                }))
                        .toArray(CompletableFuture[]::new))
                .whenComplete((all, failure) -> done.countDown());
        if (!done.await(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS) && views.isEmpty()) {
            return Optional.empty();
        }
        return views.stream()
                .max(Comparator.comparingLong(VoterView::getIndex)
                        .thenComparing(VoterView::getSettled)
                        .thenComparingLong(VoterView::getVersion));
    }
}
