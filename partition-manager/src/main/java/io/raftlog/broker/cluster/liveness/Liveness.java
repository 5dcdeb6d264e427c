package io.raftlog.broker.cluster.liveness;

import io.raftlog.broker.cluster.liveness.FailureDetector.PendingPreVote;
import io.raftlog.broker.config.LivenessSettings;
import io.raftlog.broker.runtime.ProducerPressure;
import io.raftlog.common.DaemonThreads;
import io.raftlog.metadata.v1.MetadataDigest;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import io.raftlog.protocol.Refusal;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the other nodes, and starts failover elections for the groups that a dead node led. The much longer Raft
 * election timeout remains as a fallback, so a fault in this class only delays a failover.
 *
 * <p>Thread-safe.
 */
public final class Liveness implements AutoCloseable, PeerLinks.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Liveness.class);
    private static final Duration PROBE_TIMEOUT = Duration.ofMillis(100);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
    /** Elections start on several threads, because each start blocks until the vote is on disk. */
    private static final int ELECTION_THREADS = 4;

    /** The replicas on this node; thread-safe. */
    public interface Replicas extends ElectableReplicas {
        /** Restarts the replica's election timer, without blocking. */
        void postponeElection(UUID group);

        /** Starts an election in which this replica is the candidate. Returns whether it did. */
        boolean startElection(UUID group) throws IOException;
    }

    private final int self;
    private final Replicas replicas;
    private final PeerLinks links;
    private final ClusterClock clusterClock;
    private final MetadataFreshness metadata;
    private final FailureDetector detector;
    private final PauseAwareClock clock;
    private final SchedulingDelay delay = new SchedulingDelay(LivenessSettings.TICK, System.nanoTime());
    private final ScheduledThreadPoolExecutor thread;
    /**
     * The executor that starts elections. After {@link #close} it discards new tasks, which a late pre-vote response
     * may still submit.
     */
    private final ThreadPoolExecutor elections = new ThreadPoolExecutor(
            ELECTION_THREADS,
            ELECTION_THREADS,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            DaemonThreads.named("raftlog-elections"),
            new ThreadPoolExecutor.DiscardPolicy());

    private volatile List<PeerHealth> peers = List.of();
    private volatile Set<Integer> suspects = Set.of();
    private volatile long roundTripMs;
    private volatile long quorumRoundTripMs;
    /** The last heartbeat of each node. */
    private final Map<Integer, PeerLinks.Beat> lastBeats = new ConcurrentHashMap<>();

    private final ReportedLeaders leaders = new ReportedLeaders();
    /** The probes in flight, by node. */
    private final Map<Integer, CompletableFuture<Boolean>> probes = new ConcurrentHashMap<>();

    /**
     * @param clusterClock receives the clock readings of the other nodes
     * @param metadata receives the metadata versions of the other nodes
     */
    public Liveness(
            int self,
            LivenessSettings settings,
            Replicas replicas,
            PeerLinks links,
            ClusterClock clusterClock,
            MetadataFreshness metadata) {
        this.self = self;
        this.replicas = replicas;
        this.links = links;
        this.clusterClock = clusterClock;
        this.metadata = metadata;
        this.detector = new FailureDetector(self, settings);
        this.clock = new PauseAwareClock(LivenessSettings.TICK.multipliedBy(2), System.nanoTime());
        this.thread = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raftlog-liveness"));
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        long tickNanos = LivenessSettings.TICK.toNanos();
        Runnable periodic = () -> {
            delay.tick(System.nanoTime());
            tick();
        };
        thread.scheduleWithFixedDelay(guarded(periodic), tickNanos, tickNanos, TimeUnit.NANOSECONDS);
    }

    /** Sets the nodes to monitor. The set may include this node, which is ignored. */
    public void watch(Set<Integer> nodes) {
        Set<Integer> others = nodes.stream().filter(node -> node != self).collect(Collectors.toUnmodifiableSet());
        clusterClock.retain(others);
        lastBeats.keySet().retainAll(others);
        submit(() -> {
            detector.monitor(others, clock.nowMs());
            links.watch(others, this);
        });
    }

    /**
     * Probes a node, which detects a crash sooner than missing heartbeats do. Completes with false if the connection is
     * broken, and with true after a response or a timeout, because a timeout proves nothing.
     */
    public CompletableFuture<Boolean> isResponsive(int node) {
        CompletableFuture<Boolean> probe = new CompletableFuture<>();
        CompletableFuture<Boolean> earlier = probes.putIfAbsent(node, probe);
        if (earlier != null) {
            return earlier;
        }
        Duration timeout = PROBE_TIMEOUT.plusMillis(roundTripMs);
        ping(node, timeout.multipliedBy(2)).whenComplete((response, failure) -> probe.complete(failure == null));
        return probe.completeOnTimeout(true, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((alive, failure) -> probes.remove(node, probe));
    }

    /** A pre-vote request that names its receiver as the suspect serves as a ping. */
    private CompletableFuture<PreVoteResponse> ping(int node, Duration timeout) {
        return links.requestPreVotes(node, new PreVoteRequest(self, node, List.of()), timeout);
    }

    /** See {@link SchedulingDelay}. */
    public long schedulingDelayMs() {
        return delay.meanMs();
    }

    /**
     * The round-trip time to the nearest majority of the nodes that are not suspected, at most {@link RoundTrip#MAX_MS}; 0 if
     * unknown.
     */
    public long quorumRoundTripMs() {
        return quorumRoundTripMs;
    }

    /** The state of the other nodes, in the order of their ids. */
    public List<PeerHealth> peers() {
        return peers;
    }

    /** Whether a node is suspected. */
    public boolean suspects(int node) {
        return suspects.contains(node);
    }

    /** Whether this node suspects most others. It cannot tell then whether they are down or it is cut off from them. */
    public boolean isIsolated() {
        return 2 * suspects.size() > peers.size();
    }

    /** The other node that leads the metadata group, according to its heartbeats; 0 if none does. */
    public int metadataLeader() {
        return heard().stream()
                .filter(node -> conditionOf(node).leadsMetadata())
                .findAny()
                .orElse(0);
    }

    /**
     * Whether a node may become a leader: it is not suspected, and its last heartbeat does not decline that.
     */
    public boolean mayLead(int node) {
        PeerLinks.Beat last = lastBeats.get(node);
        return !suspects(node) && (last == null || !last.declinesLeadership());
    }

    /** The condition of another node, according to its last heartbeat. */
    public NodeCondition conditionOf(int node) {
        PeerLinks.Beat last = lastBeats.get(node);
        return last == null ? NodeCondition.UNKNOWN : last.condition();
    }

    /** Returns the refusal for new records if they could be committed only with one of these nodes whose disk is full. */
    public Optional<Refusal> noMajorityWithSpace(List<Integer> replicas) {
        List<Integer> full = new ArrayList<>();
        int usable = 0;
        for (int node : replicas) {
            if (conditionOf(node).diskFull()) {
                full.add(node);
            } else if (!suspects(node)) {
                usable++;
            }
        }
        return full.isEmpty() || 2 * usable > replicas.size()
                ? Optional.empty()
                : Optional.of(new Refusal(
                        ErrorCode.STORAGE_FULL,
                        "no majority of the replicas has space for new records: the disks of nodes " + full
                                + " are full; reads continue",
                        "delete records or free space there; see the details: raftlog cluster health"));
    }

    /** The nodes whose heartbeats arrive. */
    public Set<Integer> heard() {
        return peers.stream()
                .filter(peer -> peer.state() == PeerHealth.State.HEARD)
                .map(PeerHealth::nodeId)
                .collect(Collectors.toSet());
    }

    /** The partitions that the other nodes lead, according to their heartbeats. */
    public ReportedLeaders leaders() {
        return leaders;
    }

    /**
     * Returns the advertised address of another node's Kafka listener; empty if the node is suspected or has no such listener.
     * An {@linkplain #isIsolated isolated} node names its suspects too, because a client forgets every broker that a
     * response omits.
     */
    public Optional<NodeAddress> kafkaAddress(int node, String listener) {
        return suspects(node) && !isIsolated()
                ? Optional.empty()
                : lastKafkaAddresses(node).map(all -> all.get(listener));
    }

    /**
     * Returns the advertised addresses of another node's Kafka listeners by name, also if the node is suspected; empty
     * if it has sent no heartbeat since this node started.
     */
    public Optional<Map<String, NodeAddress>> lastKafkaAddresses(int node) {
        return Optional.ofNullable(lastBeats.get(node)).map(PeerLinks.Beat::kafkaAddresses);
    }

    /**
     * Returns the advertised address of another node's gRPC listener, also if the node is suspected; empty if it has
     * sent no heartbeat since this node started, or has no such listener.
     */
    public Optional<NodeAddress> clientAddress(int node, String listener) {
        return Optional.ofNullable(lastBeats.get(node))
                .map(beat -> beat.clientAddresses().get(listener));
    }

    /** The highest cluster level that another node supports; 0 if it is suspected or has sent no heartbeat yet. */
    public int newestLevel(int node) {
        PeerLinks.Beat last = lastBeats.get(node);
        return last == null || suspects(node) ? 0 : last.newestLevel();
    }

    /** The latest digest of another node's metadata, also if the node is suspected; the default instance if it has sent none. */
    public MetadataDigest metadataDigest(int node) {
        PeerLinks.Beat last = lastBeats.get(node);
        return last == null ? MetadataDigest.getDefaultInstance() : last.metadataDigest();
    }

    /** The highest pressure that any unsuspected node has announced. */
    public ProducerPressure producerPressure() {
        return lastBeats.entrySet().stream()
                .filter(last -> !suspects(last.getKey()))
                .map(last -> last.getValue().producers())
                .reduce(ProducerPressure.NONE, ProducerPressure::max);
    }

    /** Handles a pre-vote request of another node. */
    public CompletableFuture<PreVoteResponse> handlePreVote(PreVoteRequest request) {
        if (request.suspectId() == self) {
            // Answer a ping at once, because listing the replicas would count as distance.
            return CompletableFuture.completedFuture(PreVoteResponse.suspectIsAlive());
        }
        return CompletableFuture.supplyAsync(
                () -> detector.handlePreVote(request, replicas, clock.nowMs()), this::submit);
    }

    @Override
    public void beat(int node, PeerLinks.Beat beat) {
        lastBeats.put(node, beat);
        leaders.update(node, beat.leads());
        if (beat.timeMs() > 0) {
            clusterClock.onHeartbeat(node, beat.timeMs());
        }
        metadata.onHeartbeat(node, beat.metadataVersion());
        submit(() -> detector.onHeartbeat(node, beat.incarnation(), clock.nowMs()));
    }

    @Override
    public void broken(int node, String reason) {
        submit(() -> detector.broken(node, reason, clock.nowMs()));
    }

    @Override
    public void refused(int node, String reason) {
        submit(() -> {
            detector.refused(node, reason, clock.nowMs());
            tick();
        });
    }

    /** Stops monitoring, and waits for the elections that are starting. No election is started after this call. */
    @Override
    public void close() {
        thread.shutdownNow();
        // Do not interrupt the threads. An interrupt would abort the write of a vote file, and Ratis would still rename
        // the incomplete file into place.
        elections.shutdown();
        elections.getQueue().clear();
        links.close();
        try {
            if (!elections.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.warn("an election is still starting after {} s", CLOSE_TIMEOUT.toSeconds());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void tick() {
        long nowMs = clock.tick(System.nanoTime());
        List<PendingPreVote> requests = detector.tick(replicas, nowMs);
        publish(detector.peerHealth(nowMs));
        requests.forEach(this::requestPreVotes);
        detector.takeGroupsToPostpone().forEach(replicas::postponeElection);
        detector.startPings(nowMs).forEach(this::measureRoundTrip);
        roundTripMs = detector.roundTripMs();
        quorumRoundTripMs = detector.quorumRoundTripMs();
    }

    private void measureRoundTrip(int node) {
        long sentNanos = System.nanoTime();
        // A ping that fails says nothing about the distance, so it is ignored.
        ping(node, RoundTrip.PING_TIMEOUT).thenRun(() -> {
            long elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - sentNanos);
            submit(() -> detector.onPingResponse(node, elapsedMs));
        });
    }

    private void publish(List<PeerHealth> now) {
        Set<Integer> suspected = now.stream()
                .filter(peer -> peer.state() == PeerHealth.State.SUSPECTED)
                .map(PeerHealth::nodeId)
                .collect(Collectors.toUnmodifiableSet());
        for (PeerHealth peer : now) {
            if (suspected.contains(peer.nodeId()) && !suspects.contains(peer.nodeId())) {
                LOG.warn("suspects node {}: {}", peer.nodeId(), peer.reason());
            } else if (!suspected.contains(peer.nodeId()) && suspects.contains(peer.nodeId())) {
                LOG.info("node {} is alive again", peer.nodeId());
            }
        }
        peers = now;
        suspects = suspected;
    }

    private void requestPreVotes(PendingPreVote pending) {
        Map<Integer, CompletableFuture<PreVoteResponse>> futures = pending.nodes().stream()
                .collect(Collectors.toMap(
                        Function.identity(),
                        node -> links.requestPreVotes(node, pending.request(), pending.timeout())));
        CompletableFuture.allOf(futures.values().toArray(CompletableFuture[]::new))
                .whenComplete((all, failure) -> submit(() -> onPreVotes(pending.request(), futures)));
    }

    private void onPreVotes(PreVoteRequest request, Map<Integer, CompletableFuture<PreVoteResponse>> futures) {
        Map<Integer, PreVoteResponse> responses = new HashMap<>();
        futures.forEach((node, response) -> {
            if (!response.isCompletedExceptionally()) {
                responses.put(node, response.join());
            }
        });
        List<UUID> groups = detector.receivePreVotes(request, responses, clock.nowMs());
        if (!groups.isEmpty()) {
            LOG.info("starting elections in {} groups that node {} led", groups.size(), request.suspectId());
        }
        groups.forEach(group -> elections.execute(() -> startElection(group)));
    }

    private void startElection(UUID group) {
        try {
            if (!replicas.startElection(group)) {
                LOG.info("skipping the election in group {}: another election is in progress or has completed", group);
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("cannot start an election in group {}", group, e);
        }
    }

    private void submit(Runnable task) {
        try {
            thread.execute(guarded(task));
        } catch (RejectedExecutionException e) {
            LOG.trace("dropping a task: the failure detector is closed", e);
        }
    }

    /** Wraps a task so that an exception is logged instead of cancelling the periodic execution. */
    private static Runnable guarded(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                LOG.error("the failure detector failed", e);
            }
        };
    }
}
