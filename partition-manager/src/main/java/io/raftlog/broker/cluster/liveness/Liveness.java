package io.raftlog.broker.cluster.liveness;

import io.raftlog.broker.cluster.liveness.FailureDetector.PendingPreVote;
import io.raftlog.broker.config.LivenessSettings;
import io.raftlog.common.DaemonThreads;
import io.raftlog.model.NodeAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the other nodes and starts failover elections for what a dead node led. The much longer Raft election
 * timeout remains as a fallback, so a fault here costs only time.
 *
 * <p>Thread-safe.
 */
public final class Liveness implements AutoCloseable, PeerLinks.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Liveness.class);
    private static final Duration ANSWER_WITHIN = Duration.ofMillis(100);
    /** Starting an election waits for the disk: the vote is written first. */
    private static final int ELECTION_THREADS = 4;

    /** The replicas on this node; thread-safe. */
    public interface Replicas {
        /** All replicas that are open and not empty. */
        List<ElectableReplica> all();

        /** Starts an election in which this replica is the candidate. Returns whether it did. */
        boolean startElection(UUID group) throws IOException;
    }

    private final int self;
    private final Replicas replicas;
    private final PeerLinks links;
    private final ClusterClock timeOfDay;
    private final MetadataFreshness metadata;
    private final FailureDetector detector;
    private final PauseAwareClock clock;
    private final ScheduledThreadPoolExecutor thread;
    private final ExecutorService elections =
            Executors.newFixedThreadPool(ELECTION_THREADS, DaemonThreads.named("raftlog-elections"));
    private volatile List<PeerHealth> peers = List.of();
    private volatile Set<Integer> suspects = Set.of();
    /** The last heartbeat of each node. */
    private final Map<Integer, PeerLinks.Beat> lastBeats = new ConcurrentHashMap<>();

    private final ReportedLeaders leaders = new ReportedLeaders();
    /** Under way, by the node that was asked. */
    private final Map<Integer, CompletableFuture<Boolean>> questions = new ConcurrentHashMap<>();

    /**
     * @param timeOfDay receives the clocks of the other nodes
     * @param metadata receives the versions of their copies of the metadata
     */
    public Liveness(
            int self,
            LivenessSettings settings,
            Replicas replicas,
            PeerLinks links,
            ClusterClock timeOfDay,
            MetadataFreshness metadata) {
        this.self = self;
        this.replicas = replicas;
        this.links = links;
        this.timeOfDay = timeOfDay;
        this.metadata = metadata;
        this.detector = new FailureDetector(self, settings);
        this.clock = new PauseAwareClock(LivenessSettings.TICK.multipliedBy(2), System.nanoTime());
        this.thread = new ScheduledThreadPoolExecutor(1, DaemonThreads.named("raftlog-liveness"));
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        long tickNanos = LivenessSettings.TICK.toNanos();
        thread.scheduleWithFixedDelay(guarded(this::tick), tickNanos, tickNanos, TimeUnit.NANOSECONDS);
    }

    /** Sets the nodes to monitor; this one may be among them. */
    public void watch(Map<Integer, NodeAddress> nodes) {
        Map<Integer, NodeAddress> others = new TreeMap<>(nodes);
        others.remove(self);
        timeOfDay.retain(others.keySet());
        later(() -> {
            detector.monitor(others.keySet(), clock.nowMs());
            links.watch(others, this);
        });
    }

    /**
     * Asks a node whether it is there: sooner than its heartbeats can tell. False if its connection is broken. True if it
     * answers, and also if it takes long, which proves nothing.
     */
    public CompletableFuture<Boolean> answers(int node) {
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        CompletableFuture<Boolean> earlier = questions.putIfAbsent(node, answer);
        if (earlier != null) {
            return earlier;
        }
        // Without a group it asks for nothing, and every version answers it.
        links.requestPreVotes(node, new PreVoteRequest(self, node, List.of()), ANSWER_WITHIN.multipliedBy(2))
                .whenComplete((nothing, failure) -> answer.complete(failure == null));
        return answer.completeOnTimeout(true, ANSWER_WITHIN.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((there, failure) -> questions.remove(node, answer));
    }

    /** The state of the other nodes, in the order of their ids. */
    public List<PeerHealth> peers() {
        return peers;
    }

    /** Whether a node is suspected. */
    public boolean suspects(int node) {
        return suspects.contains(node);
    }

    /**
     * Whether a node may become a leader: it is not suspected, and its last heartbeat did not say that it refuses
     * records.
     */
    public boolean mayLead(int node) {
        PeerLinks.Beat last = lastBeats.get(node);
        return !suspects(node) && (last == null || !last.takesNoRecords());
    }

    /** What the other nodes lead, from their heartbeats. */
    public ReportedLeaders leaders() {
        return leaders;
    }

    /** Where Kafka clients reach another node; empty if it is suspected or does not serve them. */
    public Optional<NodeAddress> kafkaAddress(int node) {
        return suspects(node)
                ? Optional.empty()
                : Optional.ofNullable(lastBeats.get(node)).flatMap(PeerLinks.Beat::kafkaAddress);
    }

    /** The highest cluster level that another node can do; 0 if it is suspected or has not said yet. */
    public int newestLevel(int node) {
        PeerLinks.Beat last = lastBeats.get(node);
        return last == null || suspects(node) ? 0 : last.newestLevel();
    }

    /** Answers a pre-vote request of another node. */
    public CompletableFuture<PreVoteResponse> answerPreVote(PreVoteRequest request) {
        CompletableFuture<PreVoteResponse> response = new CompletableFuture<>();
        later(() -> response.complete(detector.answerPreVote(request, replicas.all(), clock.nowMs())));
        return response;
    }

    @Override
    public void beat(int node, PeerLinks.Beat beat) {
        lastBeats.put(node, beat);
        leaders.update(node, beat.leads());
        if (beat.timeMs() > 0) {
            timeOfDay.told(node, beat.timeMs());
        }
        metadata.told(node, beat.metadataVersion());
        later(() -> detector.beat(node, beat.incarnation(), clock.nowMs()));
    }

    @Override
    public void broken(int node, String reason) {
        later(() -> detector.broken(node, reason, clock.nowMs()));
    }

    @Override
    public void refused(int node, String reason) {
        later(() -> {
            detector.refused(node, reason, clock.nowMs());
            tick();
        });
    }

    /** Starts no election after this. */
    @Override
    public void close() {
        thread.shutdownNow();
        elections.shutdownNow();
        links.close();
    }

    private void tick() {
        long nowMs = clock.tick(System.nanoTime());
        List<PendingPreVote> asks = detector.tick(replicas::all, nowMs);
        publish(detector.peerHealth(nowMs));
        asks.forEach(this::ask);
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

    private void ask(PendingPreVote ask) {
        Map<Integer, CompletableFuture<PreVoteResponse>> asked = ask.nodes().stream()
                .collect(Collectors.toMap(
                        Function.identity(), node -> links.requestPreVotes(node, ask.request(), ask.timeout())));
        CompletableFuture.allOf(asked.values().toArray(CompletableFuture[]::new))
                .whenComplete((all, failure) -> later(() -> answered(ask.request(), asked)));
    }

    private void answered(PreVoteRequest request, Map<Integer, CompletableFuture<PreVoteResponse>> asked) {
        Map<Integer, PreVoteResponse> responses = new HashMap<>();
        asked.forEach((node, response) -> {
            if (!response.isCompletedExceptionally()) {
                responses.put(node, response.join());
            }
        });
        List<UUID> groups = detector.receivePreVotes(request, responses, clock.nowMs());
        if (!groups.isEmpty()) {
            LOG.info("starts elections in {} groups that node {} led", groups.size(), request.suspectId());
        }
        groups.forEach(group -> elections.execute(() -> startElections(group)));
    }

    private void startElections(UUID group) {
        try {
            if (!replicas.startElection(group)) {
                LOG.info("starts no election in group {}: another one is running or has ended", group);
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("cannot start an election in group {}", group, e);
        }
    }

    private void later(Runnable task) {
        try {
            thread.execute(guarded(task));
        } catch (RejectedExecutionException e) {
            LOG.trace("closed meanwhile", e);
        }
    }

    /** An unexpected exception must not end the periodic task, and must be logged. */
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
