package io.raftlog.broker;

import io.raftlog.broker.access.NodeSecurity;
import io.raftlog.broker.api.ConfigCapacity;
import io.raftlog.broker.cluster.leadership.LeadershipHandover;
import io.raftlog.broker.config.GroupLimits;
import io.raftlog.broker.config.NodeConfig;
import io.raftlog.broker.config.NodeStartException;
import io.raftlog.broker.group.hosted.HostedGroups;
import io.raftlog.broker.halt.HaltNote;
import io.raftlog.broker.halt.HaltNotes;
import io.raftlog.broker.halt.NotedHalt;
import io.raftlog.broker.listener.http.HttpListener;
import io.raftlog.broker.listener.kafka.ReplacedClasses;
import io.raftlog.broker.runtime.Resources;
import io.raftlog.broker.storage.DataDirectory;
import io.raftlog.broker.storage.HaltHistory;
import io.raftlog.broker.storage.LogMaintenance;
import io.raftlog.budget.HeapShare;
import io.raftlog.log.disk.Disk;
import io.raftlog.log.disk.LocalDisk;
import io.raftlog.model.NodeAddress;
import io.raftlog.model.SecurityMode;
import io.raftlog.raft.FailStop;
import io.raftlog.tls.CertifiedKey;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node of a cluster: its Raft groups, its copy of the metadata and its listeners.
 *
 * <p>Thread-safe.
 */
public final class Node implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Node.class);

    private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(10);

    /** The result of a cluster health check. {@code json} is the response body, with the state and its causes. */
    public record ClusterHealth(boolean healthy, String json) {}

    /**
     * What a client inside the node's process needs to log in as the admin.
     *
     * @param trusted the certificates that vouch for the nodes' client ports
     */
    public record AdminLogin(List<X509Certificate> trusted, PrivateKey key, List<X509Certificate> chain) {
        @Override
        public String toString() {
            return "AdminLogin";
        }
    }

    private final NodeConfig config;
    private final NodeSecurity security;
    private final Optional<Monitoring> monitoring;
    private final Serving serving;
    private final LeadershipHandover handover;
    private final BackgroundTasks tasks;
    private final Recovery recovery;
    private final HaltHistory halts;
    private final Resources resources;
    private final AtomicBoolean stopping = new AtomicBoolean();
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private volatile boolean closed;

    private Node(
            NodeConfig config,
            NodeSecurity security,
            Optional<Monitoring> monitoring,
            Serving serving,
            LeadershipHandover handover,
            BackgroundTasks tasks,
            Recovery recovery,
            HaltHistory halts,
            Resources resources) {
        this.config = config;
        this.security = security;
        this.monitoring = monitoring;
        this.serving = serving;
        this.handover = handover;
        this.tasks = tasks;
        this.recovery = recovery;
        this.halts = halts;
        this.resources = resources;
    }

    /**
     * Starts a node. Returns once clients can connect, which may be before the node is {@link #ready()}. After a later
     * fatal error, such as a failed disk write, the node halts the process.
     */
    public static Node start(NodeConfig config) throws NodeStartException {
        return launch(config, new LocalDisk(), NotedHalt::new);
    }

    /** @param failStop called instead of halting the process; for processes with more than one node */
    public static Node start(NodeConfig config, FailStop failStop) throws NodeStartException {
        return start(config, new LocalDisk(), failStop);
    }

    /** @param disk has the data directory; for tests that simulate its faults */
    public static Node start(NodeConfig config, Disk disk, FailStop failStop) throws NodeStartException {
        return launch(config, disk, notes -> failStop);
    }

    /** Whether a node has founded or joined a cluster with this data directory, which need not exist. */
    public static boolean hasData(Path dataDirectory) {
        return DataDirectory.hasData(dataDirectory);
    }

    private static Node launch(NodeConfig config, Disk disk, Function<HaltNotes, FailStop> failStop)
            throws NodeStartException {
        LOG.info("starting node {} of cluster {}; set: {}", config.nodeId(), config.clusterId(), config.set());
        ReplacedClasses.require();
        Resources resources = new Resources();
        try {
            Node node = wire(config, disk, failStop, resources);
            node.startTasks();
            return node;
        } catch (NodeStartException | RuntimeException e) {
            resources.close();
            throw e;
        }
    }

    /** Completes once the node serves: its metadata is up to date and every replica assigned to it is open. */
    public CompletableFuture<Void> ready() {
        return serving.readiness().reached().copy();
    }

    /** Completes when the node has stopped. Fails with {@link NodeStartException} if the cluster refused it. */
    public CompletableFuture<Void> stopped() {
        return stopped.copy();
    }

    /**
     * Whether the caller must start the stopped node again. A node needs a restart after the metadata has been
     * recovered from a lost majority, and after its data directory has turned out to be stale.
     */
    public boolean needsRestart() {
        return recovery.ended().isDone() && !recovery.ended().isCompletedExceptionally() && !closed;
    }

    /** Returns the note about this node's most recent halt; empty if the node has never halted. */
    public Optional<HaltNote> haltedBefore() {
        return halts.before();
    }

    public int nodeId() {
        return config.nodeId();
    }

    /** Returns the address that clients connect to. If port 0 was configured, this is the port that was bound. */
    public NodeAddress address() {
        return serving.address();
    }

    /** Returns the advertised address of the first Kafka listener; empty if this node has none. */
    public Optional<NodeAddress> kafkaAddress() {
        return serving.kafkaAddresses().values().stream().findFirst();
    }

    /** The address for health checks and metrics; empty if the node has no HTTP listener. */
    public Optional<NodeAddress> httpAddress() {
        return monitoring.map(Monitoring::listener).map(HttpListener::address);
    }

    /** The security mode that is in force on this node. */
    public SecurityMode securityMode() {
        return security.mode();
    }

    /**
     * Returns a login as the admin, which may be short-lived; empty if the node has no keys. Blocks.
     *
     * @throws IOException if a file cannot be read
     */
    public Optional<AdminLogin> adminLogin() throws IOException {
        if (!security.hasKeys()) {
            return Optional.empty();
        }
        CertifiedKey admin = security.keys().orElseThrow().adminKey(Instant.now());
        return Optional.of(new AdminLogin(trusted(), admin.key(), admin.chain()));
    }

    /**
     * Returns the certificates that vouch for the nodes' client ports; empty if the node has no keys. Blocks.
     *
     * @throws IOException if a file cannot be read
     */
    public List<X509Certificate> trusted() throws IOException {
        return security.hasKeys() ? security.trustedServers() : List.of();
    }

    /** The key manager of the client ports, which follows renewals; empty if the node has no keys. */
    public Optional<KeyManager> keyManager() {
        return security.hasKeys() ? Optional.of(security.keyManager()) : Optional.empty();
    }

    /** @param check called for each request to {@code /health/cluster}, if there is an HTTP listener */
    public void serveClusterHealth(Supplier<CompletableFuture<ClusterHealth>> check) {
        monitoring.ifPresent(port -> port.serveCluster(check));
    }

    /**
     * Transfers leadership to other nodes, rejects new requests, and then releases all resources. A concurrent call
     * blocks until the first call has finished.
     */
    @Override
    public void close() {
        closed = true;
        stop(null);
    }

    private static Node wire(NodeConfig config, Disk disk, Function<HaltNotes, FailStop> failStop, Resources resources)
            throws NodeStartException {
        NodeContext context = NodeContext.create(config, resources);
        Storage storage = Storage.open(context, disk, failStop);
        HostedGroups coordinator = resources.add(HostedGroups.create(
                config.timing().groups(),
                context.authorizer(),
                context.images(),
                context.clock(),
                context.threads().timer(),
                context.threads().requests()));
        context.notices().add(coordinator::notices);
        Consensus consensus = Consensus.start(context, storage, coordinator);
        LogMaintenance logs = resources.add(new LogMaintenance(
                config,
                context.images(),
                storage.directory(),
                storage.replicas(),
                storage.space(),
                storage.bucket(),
                consensus::busyPartitions,
                context.clock(),
                context.tasks(),
                context.threads().bulk(),
                new LogMaintenance.Cluster(
                        consensus.host().peers().port(),
                        consensus.liveness()::suspects,
                        id -> consensus.liveness().leaders().find(id).map(leader -> leader.nodeId()),
                        consensus.reports()::report,
                        consensus.metadata().groupId(),
                        () -> consensus.metadata().leaderId() == config.nodeId(),
                        consensus.host()::scrub)));
        context.monitoring().ifPresent(monitoring -> monitoring.metrics().register(logs));
        context.notices().add(logs::notices);
        storage.state().watchPeers(consensus.liveness()::producerPressure);
        storage.state().watchBusy(consensus::busyPartitions);
        measureBudgets(context, consensus, coordinator);
        Recovery recovery = Recovery.start(context, storage, consensus);
        Serving serving = Serving.start(context, storage, consensus, logs, coordinator, recovery);
        BackgroundTasks tasks =
                resources.add(new BackgroundTasks(context, storage, consensus, serving, logs, recovery.copies()));
        var handover = new LeadershipHandover(
                consensus.groups(),
                config.timing().election(),
                consensus.liveness()::mayLead,
                consensus.liveness()::quorumRoundTripMs);
        return new Node(
                config,
                context.security(),
                context.monitoring(),
                serving,
                handover,
                tasks,
                recovery,
                storage.halts(),
                resources);
    }

    private static void measureBudgets(NodeContext node, Consensus consensus, HostedGroups coordinator) {
        GroupLimits groups = node.config().timing().groups().limits();
        node.measure(HeapShare.GROUPS, groups.hardLimitBytes(), coordinator::groupBytes);
        node.measure(HeapShare.OFFSETS, groups.maxOffsetBytes(), coordinator::offsetBytes);
        node.budgetWatch().add(coordinator::groupPressure);
        node.budgetWatch().add(coordinator::offsetPressure);
        node.budgetWatch().addMetadata(node.images()::latest);
        node.measure(
                HeapShare.TRANSACTIONS,
                node.config().transactions().maxBytes(),
                () -> node.images().transactions().bytes()
                        + node.images().transactions().partitionBytes());
        node.watch(
                HeapShare.CONFIGS,
                () -> ConfigCapacity.usedBytes(node.images().latest()),
                "remove long settings of topics and groups, or raise the heap on every node");
        node.measure(HeapShare.REPLICAS, consensus.host()::replicaHeapBytes);
        node.measure(HeapShare.UNREPLICATED, consensus.host()::unreplicatedBytes);
        node.measure(HeapShare.PROPOSALS, consensus.host()::proposalBytes);
        consensus.host().proposalQueues().forEach(node::measure);
    }

    private void startTasks() {
        recovery.ended().whenComplete((restart, fenced) -> {
            serving.gate().stop();
            new Thread(fenced == null ? () -> stop(null) : () -> refused(fenced), "raftlog-stop").start();
        });
        tasks.start(serving.gate(), recovery::registered)
                .thenCompose(admitted -> tasks.removed())
                .exceptionally(refused -> {
                    // Stop on a new thread: this is the registration thread, and stopping waits for it to end.
                    new Thread(() -> refused(refused), "raftlog-stop").start();
                    return null;
                });
    }

    private void refused(Throwable failure) {
        Throwable reason = failure.getCause() == null ? failure : failure.getCause();
        LOG.error("the cluster refuses node {}: {}", config.nodeId(), reason.getMessage());
        serving.readiness().never(reason);
        stop(reason);
    }

    private void stop(@Nullable Throwable reason) {
        if (!stopping.compareAndSet(false, true)) {
            stopped.handle((done, failure) -> null).join();
            return;
        }
        LOG.info("stopping node {}", config.nodeId());
        tasks.stopBalancing();
        try {
            // Keep serving during the handover, so that clients are redirected to the new leaders.
            // Skip the handover if a recovery has fenced this node or requires its restart: no successor is reachable.
            if (!recovery.ended().isDone()) {
                handover.handOverBeforeStop(HANDOVER_TIMEOUT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        serving.gate().stop();
        serving.readiness().set(false);
        resources.close();
        LOG.info("node {} has stopped", config.nodeId());
        if (reason == null) {
            stopped.complete(null);
        } else {
            stopped.completeExceptionally(reason);
        }
    }
}
