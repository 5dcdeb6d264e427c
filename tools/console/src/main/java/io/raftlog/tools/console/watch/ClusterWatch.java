package io.raftlog.tools.console.watch;

import io.raftlog.client.RaftlogClient;
import io.raftlog.client.admin.Admin;
import io.raftlog.client.admin.ClusterDescription;
import io.raftlog.client.admin.GroupLagListing;
import io.raftlog.client.admin.NodeStatus;
import io.raftlog.client.admin.PlacementDescription;
import io.raftlog.client.admin.ReplicaStatus;
import io.raftlog.client.admin.Security;
import io.raftlog.client.admin.Topic;
import io.raftlog.client.error.RaftlogException;
import io.raftlog.model.Acl.ResourceType;
import io.raftlog.model.MirrorLag;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.tools.admin.Units;
import io.raftlog.tools.admin.output.ErrorReport;
import io.raftlog.tools.admin.security.Visibility;
import io.raftlog.tools.admin.topic.MirrorStatus;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Polls a cluster for one user. It calls each node separately, because {@code describeCluster} waits for the slowest node,
 * and so blocks during a failure. It has no thread: taking a snapshot starts the calls that are due.
 *
 * <p>Thread-safe.
 */
public final class ClusterWatch {
    private static final Duration STATUS_INTERVAL = Duration.ofMillis(400);
    private static final Duration METADATA_INTERVAL = Duration.ofSeconds(2);
    private static final Duration MEMBERS_INTERVAL = Duration.ofSeconds(5);
    private static final Duration LAG_INTERVAL = Duration.ofSeconds(4);

    /** The coordinator's work grows with the groups, so the pause between two calls does too. */
    private static final Duration LAG_PAUSE_PER_GROUP = Duration.ofMillis(1);

    /** A lag that is overdue by more than this would mislead. */
    private static final Duration MAX_LAG_DELAY = Duration.ofSeconds(15);

    /** With more groups, a call for each search and each page of the list would be slow. */
    static final int MAX_UNCACHED_GROUPS = 1_000;

    /** A node is silent once a call to it has taken this long. */
    private static final Duration MAX_WAIT = Duration.ofMillis(1_500);

    /** A snapshot waits only this long for a call if it has a recent response. */
    private static final Duration SHORT_WAIT = Duration.ofMillis(150);

    private static final Duration RECENT = Duration.ofSeconds(4);

    private final RaftlogClient client;
    private final InstantSource clock;
    private final Poll<ClusterDescription> members;
    private final Poll<List<Topic>> topics;
    private final Poll<PlacementDescription> placement;
    private final Poll<List<GroupLagListing>> groupLags;
    private final Poll<List<MirrorLag>> mirrors;
    private final Poll<Visibility> visibility;
    private final Series series = new Series();
    private final Map<NodeAddress, Poll<NodeStatus>> statuses = new ConcurrentHashMap<>();
    private final AtomicReference<Rates> rates = new AtomicReference<>(Rates.NONE);

    public ClusterWatch(RaftlogClient client, InstantSource clock) {
        this.client = client;
        this.clock = clock;
        Admin admin = client.admin();
        this.members = new Poll<>(admin::describeCluster, MEMBERS_INTERVAL, clock);
        this.topics = new Poll<>(admin::listTopics, METADATA_INTERVAL, clock);
        this.groupLags = new Poll<>(admin::listGroupLags, LAG_INTERVAL, clock);
        this.mirrors = new Poll<>(
                () -> MirrorStatus.of(admin, topics.last().value().orElse(List.of()), clock), METADATA_INTERVAL, clock);
        Security security = admin.security();
        this.visibility = new Poll<>(
                () -> Visibility.of(security, ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID),
                MEMBERS_INTERVAL,
                clock);
        this.placement = new Poll<>(() -> admin.placement().describe(), METADATA_INTERVAL, clock);
    }

    /**
     * Returns the nodes' responses. Once the members are known, it waits for at most 1.5 s, and never for a silent node.
     *
     * @throws CompletionException if the members have never been known, or the login has ended; the cause says why
     */
    public ClusterSnapshot snapshot() throws InterruptedException {
        if (members.last().value().isEmpty()) {
            await(members.refresh(), Duration.ofMinutes(1));
            await(topics.refresh(), MAX_WAIT);
        }
        ClusterDescription cluster = members.last()
                .value()
                .orElseThrow(() -> new CompletionException(members.last().failure()));
        List<Poll<?>> polls = refresh(cluster);
        awaitVisibility();
        for (Poll<?> poll : polls) {
            Poll.State<?> last = poll.last();
            boolean recent = last.value().isPresent() && last.age().compareTo(RECENT) < 0;
            if (!last.waiting().isZero()) {
                await(poll.refresh(), (recent || last.failure() != null ? SHORT_WAIT : MAX_WAIT).minus(last.waiting()));
            }
        }
        Poll.State<?> listing = topics.last();
        if (listing.failedWith(ErrorCode.UNAUTHENTICATED) || listing.failedWith(ErrorCode.AUTHENTICATION_FAILED)) {
            throw new CompletionException(listing.failure());
        }
        return read(cluster);
    }

    /** Like {@link #snapshot}, but never waits. Empty unless the responses are recent. */
    public Optional<ClusterSnapshot> snapshotNow() {
        return members.last().value().flatMap(cluster -> {
            boolean recent = cluster.nodes().stream()
                    .map(node -> status(node.address()).last())
                    .allMatch(last -> isSilent(last)
                            || (last.value().isPresent() && last.age().compareTo(RECENT) < 0));
            refresh(cluster);
            return recent ? Optional.of(read(cluster)) : Optional.empty();
        });
    }

    /**
     * Returns the cached lag of all groups. It waits for at most 1.5 s, so that a page about something else does not
     * depend on the coordinator.
     */
    public GroupLags groupLags() throws InterruptedException {
        CompletableFuture<?> call = refreshLags();
        GroupLags cached = cachedLags();
        Duration wait = cached.groups().isPresent() || cached.failure().isPresent() ? SHORT_WAIT : MAX_WAIT;
        await(call, wait.minus(groupLags.last().waiting()));
        return cachedLags();
    }

    /**
     * Returns the current lag of all groups, or the cached one if there are more than {@link #MAX_UNCACHED_GROUPS}. The
     * result always has the groups, and the future fails otherwise.
     */
    public CompletableFuture<GroupLags> listGroupLags() {
        GroupLags cached = cachedLags();
        if (cached.groups().map(List::size).orElse(0) > MAX_UNCACHED_GROUPS) {
            refreshLags();
            return CompletableFuture.completedFuture(cached);
        }
        return groupLags
                .fetchUnlessSlow(MAX_WAIT)
                .thenApply(groups -> new GroupLags(Optional.of(groups), Duration.ZERO, Optional.empty()));
    }

    private CompletableFuture<?> refreshLags() {
        Poll.State<List<GroupLagListing>> last = groupLags.last();
        return last.age().compareTo(lagPause(last)) < 0 ? CompletableFuture.completedFuture(null) : groupLags.refresh();
    }

    private GroupLags cachedLags() {
        Poll.State<List<GroupLagListing>> last = groupLags.last();
        Duration maxAge = lagPause(last).plus(MAX_LAG_DELAY);
        return new GroupLags(
                last.value().filter(groups -> last.age().compareTo(maxAge) < 0),
                last.age(),
                Optional.ofNullable(last.failure()).map(ErrorReport::of));
    }

    private static Duration lagPause(Poll.State<List<GroupLagListing>> last) {
        return LAG_PAUSE_PER_GROUP.multipliedBy(last.value().map(List::size).orElse(0));
    }

    /** Returns the cached lag of the mirrored topics, the worst first; empty if the last call has failed. */
    public List<MirrorLag> mirrors() throws InterruptedException {
        await(mirrors.refresh(), SHORT_WAIT);
        Poll.State<List<MirrorLag>> last = mirrors.last();
        return last.value().filter(lags -> last.failure() == null).orElse(List.of()).stream()
                .sorted(Comparator.comparingInt(MirrorLag::stopped)
                        .thenComparingLong(MirrorLag::lagMs)
                        .reversed())
                .toList();
    }

    /** Why the last call for {@link #mirrors} has failed, if it has. */
    public Optional<ErrorReport> mirrorFailure() {
        return Optional.ofNullable(mirrors.last().failure()).map(ErrorReport::of);
    }

    /** Says what the user's pages may leave out; empty if nothing, or if the cluster has never told. */
    public Optional<String> caveat() {
        try {
            awaitVisibility();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return visibility.last().value().flatMap(Visibility::caveat);
    }

    /** Waits only for the first response, and for at most 1.5 s. */
    private void awaitVisibility() throws InterruptedException {
        CompletableFuture<?> call = visibility.refresh();
        Poll.State<Visibility> last = visibility.last();
        if (last.value().isEmpty() && last.failure() == null) {
            await(call, MAX_WAIT.minus(last.waiting()));
        }
    }

    public Series series() {
        return series;
    }

    private List<Poll<?>> refresh(ClusterDescription cluster) {
        statuses.keySet()
                .retainAll(cluster.nodes().stream()
                        .map(ClusterDescription.Node::address)
                        .toList());
        List<Poll<?>> polls = new ArrayList<>(List.of(topics, placement));
        cluster.nodes().forEach(node -> polls.add(status(node.address())));
        members.refresh();
        visibility.refresh();
        polls.forEach(Poll::refresh);
        return polls;
    }

    private Poll<NodeStatus> status(NodeAddress address) {
        return statuses.computeIfAbsent(
                address, key -> new Poll<>(() -> client.admin().nodeStatus(address), STATUS_INTERVAL, clock));
    }

    private static void await(CompletableFuture<?> call, Duration timeout) throws InterruptedException {
        try {
            call.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException stillInFlight) {
            // The snapshot says how long the call has taken so far.
        }
    }

    private ClusterSnapshot read(ClusterDescription cluster) {
        List<ClusterSnapshot.Reading> nodes =
                cluster.nodes().stream().map(this::reading).toList();
        List<ReplicaStatus> responses = nodes.stream()
                .flatMap(node -> node.node().status().stream())
                .flatMap(status -> status.replicas().stream())
                .toList();
        Optional<List<Topic>> listed = topics.last().value();
        return new ClusterSnapshot(
                clock.instant(),
                cluster.clusterId(),
                nodes,
                listed.orElse(List.of()),
                listed.isPresent()
                        && visibility
                                .last()
                                .value()
                                .filter(sees -> sees.showsAll(ResourceType.TOPIC))
                                .isPresent(),
                placement.last().value(),
                rates.updateAndGet(before -> before.after(clock.instant(), responses)),
                statuses.values().stream().anyMatch(poll -> poll.last().failedWith(ErrorCode.NOT_AUTHORIZED)));
    }

    private ClusterSnapshot.Reading reading(ClusterDescription.Node member) {
        Poll.State<NodeStatus> last = status(member.address()).last();
        Optional<NodeStatus> status = isSilent(last) ? Optional.empty() : last.value();
        String reason = last.failure() instanceof RaftlogException refused
                ? refused.reason()
                : "no response for " + Units.duration(last.waiting());
        return new ClusterSnapshot.Reading(
                new ClusterDescription.Node(
                        member.nodeId(),
                        member.address(),
                        status,
                        status.isPresent() ? "" : reason,
                        member.rack(),
                        member.voter(),
                        member.maintenanceUntil()),
                last.value(),
                last.age());
    }

    private static boolean isSilent(Poll.State<?> last) {
        return last.failure() != null || last.waiting().compareTo(MAX_WAIT) >= 0;
    }
}
