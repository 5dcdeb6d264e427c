package io.raftlog.tools.cluster;

import io.raftlog.broker.halt.HaltNote;
import io.raftlog.broker.halt.HaltNotes;
import io.raftlog.client.ClientConfig;
import io.raftlog.model.NodeAddress;
import io.raftlog.protocol.ErrorCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A cluster of node processes on this machine, on the loopback interface unless a node has a {@link NodeLocation}. The
 * nodes outlive the process that started them, and any process can open the cluster by its directory.
 *
 * <p>Ports are chosen once and stored. Processes are stored with their start time, so that a reused pid is never
 * signalled.
 *
 * <p>Thread-safe. A file lock makes changes mutually exclusive, even across processes.
 */
public final class LocalCluster implements AutoCloseable {
    public static final String HOST = "127.0.0.1";

    /**
     * How long a shutdown waits for the cluster's file lock. A command that holds the lock should fail and release it
     * soon after the shutdown has killed the nodes.
     */
    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(10);

    private static final long POLL_INTERVAL_MS = 20;
    private static final NodeSignals SIGNALS = new NodeSignals(Duration.ofSeconds(30));
    /** After a port conflict, the error suggests a {@code --first-port} this far above the highest conflicting port. */
    private static final int SUGGESTED_PORT_OFFSET = 100;

    /**
     * The properties of a new cluster.
     *
     * @param firstPort where the search for free ports begins
     * @param config configuration keys of all nodes
     * @param locations the locations of the nodes that do not run on the loopback interface, by node id
     * @param secure whether the cluster has {@linkplain LocalCluster#keys keys}, and requires TLS and logins
     * @param racks the number of racks, which the nodes get in turn; 0 for none
     */
    public record Layout(
            int nodes,
            int firstPort,
            Map<String, String> config,
            Map<Integer, NodeLocation> locations,
            boolean secure,
            int racks) {
        public static final Layout DEFAULT = new Layout(3, 9401, Map.of(), Map.of(), false, 0);

        public Layout {
            if (nodes < 1 || nodes > ClusterPlan.MAX_NODES) {
                throw new IllegalArgumentException(nodes + " nodes: a local cluster has 1 to " + ClusterPlan.MAX_NODES);
            }
            if (racks < 0 || racks > ClusterPlan.MAX_NODES) {
                throw new IllegalArgumentException(racks + " racks: a local cluster has 0 to " + ClusterPlan.MAX_NODES);
            }
            config = Map.copyOf(config);
            locations = Map.copyOf(locations);
        }

        public Layout withNodes(int count) {
            return new Layout(count, firstPort, config, locations, secure, racks);
        }

        public Layout withRacks(int count) {
            return new Layout(nodes, firstPort, config, locations, secure, count);
        }

        public Layout withFirstPort(int port) {
            return new Layout(nodes, port, config, locations, secure, racks);
        }

        public Layout withConfig(Map<String, String> keys) {
            return new Layout(nodes, firstPort, keys, locations, secure, racks);
        }

        public Layout withLocations(Map<Integer, NodeLocation> others) {
            return new Layout(nodes, firstPort, config, others, secure, racks);
        }

        public Layout withSecure(boolean secured) {
            return new Layout(nodes, firstPort, config, locations, secured, racks);
        }
    }

    /** The state of a node's process. */
    public enum NodeState {
        RUNNING,
        PAUSED,
        STOPPED
    }

    /**
     * The current state of a node.
     *
     * @param pid the process id; empty if the node is not running
     * @param raftAddress the address for the other nodes
     * @param httpAddress the address for health checks and metrics
     * @param rack empty if the node has none
     * @param data the node's data directory
     * @param halted why the node stopped itself, if it did
     */
    public record NodeReport(
            int id,
            NodeState state,
            Optional<Long> pid,
            NodeAddress address,
            NodeAddress raftAddress,
            NodeAddress httpAddress,
            String rack,
            Path data,
            Path logFile,
            Optional<HaltNote> halted) {}

    /** A node that has just become ready, and the time since its start. */
    public record NodeReady(int id, long pid, NodeAddress address, Duration after, boolean leadsMetadata) {}

    /** How a node was stopped. */
    public enum StopOutcome {
        STOPPED,
        /** The node did not stop in time and got SIGKILL. */
        KILLED,
        NOT_RUNNING
    }

    private final ClusterDirectory directory;
    private volatile boolean ended;

    /** Whether a thread of this process holds the lock to start nodes. A shutdown waits for it, however slow the machine is. */
    private volatile boolean starting;

    private LocalCluster(ClusterDirectory directory) {
        this.directory = directory;
    }

    /**
     * Creates the files of a new cluster without starting it. Throws if the directory contains a cluster, or other
     * files.
     */
    public static LocalCluster create(Path root, Layout layout) {
        ClusterDirectory directory = new ClusterDirectory(root);
        directory.create();
        try (ClusterDirectory.Lock lock = directory.lock()) {
            List<Path> foreign = directory.foreignEntries();
            if (!foreign.isEmpty()) {
                throw new LocalClusterException(
                        ErrorCode.WRONG_DATA_DIRECTORY,
                        directory.root() + " is not empty: " + foreign.get(0).getFileName() + " is in it",
                        "use an empty or new directory: --data DIR");
            }
            ClusterState state = ClusterPlan.of(layout);
            if (layout.secure()) {
                // The keys precede the state file, so an interrupted creation leaves no cluster that is open to all.
                new LocalKeys(directory.root()).create();
            }
            directory.write(state);
        }
        return new LocalCluster(directory);
    }

    /** The directory that tiered topics use as their bucket, unless the settings name another. */
    public Path bucket() {
        return directory.bucket();
    }

    /** The cluster in this directory; empty if there is none. */
    public static Optional<LocalCluster> open(Path root) {
        ClusterDirectory directory = new ClusterDirectory(root);
        return directory.read().map(state -> new LocalCluster(directory));
    }

    public Path root() {
        return directory.root();
    }

    public String clusterId() {
        return directory.state().clusterId();
    }

    /** The client addresses of all nodes, running or not, ordered by id. */
    public List<NodeAddress> addresses() {
        return directory.state().nodes().stream()
                .map(ClusterState.Member::address)
                .toList();
    }

    /** The client addresses as {@code host:port,host:port}. */
    public String bootstrapServers() {
        return addresses().stream().map(NodeAddress::toString).collect(Collectors.joining(","));
    }

    /** The value of {@code bootstrap.servers} for Kafka's clients. */
    public String kafkaServers() {
        return directory.state().nodes().stream()
                .map(ClusterState.Member::kafkaAddress)
                .map(NodeAddress::toString)
                .collect(Collectors.joining(","));
    }

    /**
     * A client configuration with the cluster id, so that the client refuses to talk to another cluster on the same
     * ports. On a secured cluster the client is the admin.
     */
    public ClientConfig clientConfig() {
        return clientConfig(addresses());
    }

    private ClientConfig clientConfig(List<NodeAddress> nodes) {
        ClientConfig config = ClientConfig.of(nodes).withClusterId(clusterId());
        return keys().map(keys -> keys.asAdmin(config)).orElse(config);
    }

    /** The keys of a secured cluster. Its files for clients are written whenever nodes start. */
    public Optional<LocalKeys> keys() {
        return LocalKeys.in(root());
    }

    /**
     * Creates keys for a cluster that has none. Each node uses them from its next start on. A cluster that has run
     * before stays in the security mode {@code open}.
     */
    public void createKeys() {
        try (ClusterDirectory.Lock lock = lock()) {
            if (keys().isEmpty()) {
                new LocalKeys(root()).create();
            }
        }
    }

    public List<NodeReport> nodes() {
        ClusterState state = directory.state();
        return state.nodes().stream().map(node -> report(state, node)).toList();
    }

    /**
     * Returns the paths of the node's {@code LD_PRELOAD} library, with which tests change its clock. If the library
     * exists, the node loads it at its next start.
     */
    public NodePreload preloadOf(int id) {
        return new NodePreload(directory.node(id));
    }

    /** A file in the format of {@code /etc/hosts}. If it exists at a node's start, the node reads it for each name lookup. */
    public Path hostsFile() {
        return directory.hostsFile();
    }

    public NodeReport node(int id) {
        return report(directory.state(), directory.member(id));
    }

    /** The number of racks; 0 if the nodes have none. */
    public int racks() {
        return directory.state().racks();
    }

    /** The rack of a node; empty if it has none. */
    public String rackOf(int id) {
        return directory.state().rackOf(id);
    }

    /** Whether any node runs. */
    public boolean isRunning() {
        return nodes().stream().anyMatch(node -> node.state() != NodeState.STOPPED);
    }

    /** Adds configuration keys for all nodes; they take effect at a node's next start. */
    public void configure(Map<String, String> keys) {
        try (ClusterDirectory.Lock lock = lock()) {
            directory.write(directory.state().withConfig(keys));
        }
    }

    /** Sets the configuration keys of one node, replacing earlier ones; they take effect at its next start. */
    public void configure(int id, Map<String, String> keys) {
        try (ClusterDirectory.Lock lock = lock()) {
            directory.write(directory.state().with(directory.member(id).withConfig(keys)));
        }
    }

    /**
     * Chooses the version of raftlog that a node runs from its next start on.
     *
     * @param distribution an unpacked distribution; empty for the version that runs this code
     */
    public void run(int id, Optional<Path> distribution) {
        try (ClusterDirectory.Lock lock = lock()) {
            distribution.ifPresent(NodeClassPath::of);
            directory.write(directory
                    .state()
                    .with(directory
                            .member(id)
                            .withProgram(distribution.map(
                                    path -> path.toAbsolutePath().toString()))));
        }
    }

    /** Whether the node runs this build of raftlog, rather than another distribution. */
    public boolean runsThisVersion(int id) {
        return directory.member(id).program().isEmpty();
    }

    /** Reassigns the ports, starting at {@code firstPort}, if no node is running and one of the ports is in use. */
    public void reassignPortsIfInUse(int firstPort) {
        try (ClusterDirectory.Lock lock = lock()) {
            if (!isRunning() && !portsInUse(directory.state().nodes()).isEmpty()) {
                directory.write(ClusterPlan.moved(directory.state(), firstPort));
            }
        }
    }

    /**
     * Starts every node that does not run, and waits until all are ready. If a node does not become ready, the nodes
     * that this call started are stopped again. The exception then names the node and the reason, and includes the end
     * of the node's log.
     *
     * @param timeout the maximum time without progress. A start that keeps making progress may take much longer
     * @param progress called for each node that becomes ready
     * @return the nodes that have exited again because the cluster has removed them; the others need them no more
     */
    public List<Integer> start(Duration timeout, Consumer<NodeReady> progress) {
        try (ClusterDirectory.Lock lock = lock()) {
            List<Integer> stopped = nodes().stream()
                    .filter(node -> node.state() == NodeState.STOPPED)
                    .map(NodeReport::id)
                    .toList();
            return startNodes(stopped, timeout, progress);
        }
    }

    /** Like {@link #start(Duration, Consumer)}, with a timeout of one minute and no progress callback. */
    public void start() {
        start(Duration.ofMinutes(1), ready -> {});
    }

    /** Starts one node and waits until it is ready. Throws if it is already running. */
    public void startNode(int id, Duration timeout, Consumer<NodeReady> progress) {
        try (ClusterDirectory.Lock lock = lock()) {
            if (node(id).state() != NodeState.STOPPED) {
                throw new LocalClusterException(ErrorCode.INVALID_REQUEST, "node " + id + " is already running");
            }
            startOne(id, timeout, progress);
        }
    }

    /** Adds a node to the cluster, starts it and waits until it is ready. Returns its id. */
    public int add(Duration timeout, Consumer<NodeReady> progress) {
        try (ClusterDirectory.Lock lock = lock()) {
            ClusterState.Member joining = ClusterPlan.nextMember(directory.state());
            directory.write(directory.state().with(joining));
            startOne(joining.id(), timeout, progress);
            return joining.id();
        }
    }

    /** Stops one node gracefully if it runs, then starts it and waits until it is ready. */
    public void restart(int id, Duration timeout, Consumer<NodeReady> progress) {
        try (ClusterDirectory.Lock lock = lock()) {
            stopNodes(List.of(directory.member(id)));
            startOne(id, timeout, progress);
        }
    }

    /** Kills a node with {@code SIGKILL} and waits for its process to exit. Throws if the node is not running. */
    public void kill(int id) {
        SIGNALS.kill(id, running(id));
    }

    /** Suspends a node with {@code SIGSTOP}. The process keeps its connections open, but no longer responds. */
    public void pause(int id) {
        SIGNALS.pause(id, running(id));
    }

    /** Resumes a node that was {@linkplain #pause paused}. */
    public void resume(int id) {
        SIGNALS.resume(running(id));
    }

    /** Resumes all paused nodes. */
    public void resumeAll() {
        for (NodeReport node : nodes()) {
            if (node.state() != NodeState.STOPPED) {
                resume(node.id());
            }
        }
    }

    /** Starts the console unless it runs, and returns its address. It prefers the port below that of the first node. */
    public String startConsole() {
        try (ClusterDirectory.Lock lock = lock()) {
            return console().start(addresses().get(0).port() - 1);
        }
    }

    public LocalConsole console() {
        return new LocalConsole(root());
    }

    /** Stops the console, and all nodes gracefully at the same time. Kills those that are stuck. */
    public List<StopOutcome> stop() {
        try (ClusterDirectory.Lock lock = lock()) {
            console().process().ifPresent(SIGNALS::tryKill);
            return stopNodes(directory.state().nodes());
        }
    }

    /**
     * Kills all nodes but keeps their data. All further changes through this object fail. If any process is starting
     * nodes of this cluster, that start fails, and this method waits for it to end.
     */
    public void end() {
        try (ClusterDirectory.Lock lock = lockForShutdown()) {
            killAll();
        }
    }

    /**
     * Kills all nodes as {@link #end} does, and then deletes the cluster's files. Other files in the directory are
     * kept.
     */
    public void destroy() {
        try (ClusterDirectory.Lock lock = lockForShutdown()) {
            killAll();
            directory.delete(directory.state());
        }
    }

    /** Stops the nodes; the data remains. */
    @Override
    public void close() {
        if (directory.read().isPresent()) {
            stop();
        }
    }

    /** The last lines of a node's log. */
    public List<String> logTail(int id, int lines) {
        return LogTail.of(node(id).logFile(), lines);
    }

    /** Starts a stopped node without waiting for it, because it may be unable to become ready before others do. */
    public void launch(int id) {
        try (ClusterDirectory.Lock lock = lock()) {
            startNodes(List.of(id), started -> List.of());
        }
    }

    /**
     * Starts these nodes and waits until all are ready. On failure, the nodes that this call started are stopped again.
     *
     * @return the nodes that the cluster has removed
     */
    private List<Integer> startNodes(List<Integer> ids, Duration timeout, Consumer<NodeReady> progress) {
        return startNodes(ids, started -> {
            List<NodeAddress> addresses =
                    started.stream().map(ClusterState.Member::address).toList();
            return new ReadinessWaiter(directory, clientConfig(addresses), started).await(timeout, progress);
        });
    }

    private List<Integer> startNodes(List<Integer> ids, Function<List<ClusterState.Member>, List<Integer>> await) {
        requireFreePorts(ids.stream().map(directory::member).toList());
        keys().ifPresent(keys -> keys.writeClientFiles(kafkaServers()));
        List<ClusterState.Member> started = new ArrayList<>();
        starting = true;
        try {
            for (int id : ids) {
                requireNotEnded();
                NodeProcess.configure(directory, directory.state(), directory.member(id));
                ClusterState.Member node = directory
                        .member(id)
                        .withProcess(Optional.of(NodeProcess.start(directory, directory.member(id))));
                // Add the node to the list first, so that it is stopped even if the state file cannot be written.
                started.add(node);
                directory.write(directory.state().with(node));
            }
            return started.isEmpty() ? List.of() : await.apply(started);
        } catch (RuntimeException e) {
            stopNodes(started);
            throw e;
        } finally {
            starting = false;
        }
    }

    private void startOne(int id, Duration timeout, Consumer<NodeReady> progress) {
        if (!startNodes(List.of(id), timeout, progress).isEmpty()) {
            throw new LocalClusterException(
                    ErrorCode.NODE_REMOVED,
                    "node " + id + " was removed from the cluster",
                    "add a new node:  raftlog local add");
        }
    }

    private static List<StopOutcome> stopNodes(List<ClusterState.Member> nodes) {
        return SIGNALS.stop(nodes.stream().map(ClusterState.Member::process).toList());
    }

    private void killAll() {
        console().process().ifPresent(SIGNALS::tryKill);
        directory.state().nodes().stream()
                .flatMap(node -> node.process().stream())
                .filter(ProcessIdentity::isAlive)
                .forEach(SIGNALS::tryKill);
    }

    private ProcessIdentity running(int id) {
        return directory
                .member(id)
                .process()
                .filter(ProcessIdentity::isAlive)
                .orElseThrow(() -> new LocalClusterException(
                        ErrorCode.NOT_FOUND,
                        "node " + id + " is not running",
                        "start it:  raftlog local restart " + id));
    }

    private static void requireFreePorts(List<ClusterState.Member> nodes) {
        List<Integer> taken = portsInUse(nodes);
        if (!taken.isEmpty()) {
            throw new LocalClusterException(
                    ErrorCode.ADDRESS_IN_USE,
                    "other processes have taken ports of the cluster: "
                            + taken.stream().map(String::valueOf).collect(Collectors.joining(", ")),
                    "stop them, or restart the cluster on other ports, keeping its data:",
                    "  raftlog local stop",
                    "  raftlog local start --first-port " + (Collections.max(taken) + SUGGESTED_PORT_OFFSET));
        }
    }

    /** Returns the ports of the given stopped nodes that other processes are using. */
    private static List<Integer> portsInUse(List<ClusterState.Member> nodes) {
        return nodes.stream()
                // Skip nodes with their own network namespace, because no other process can take their ports.
                .filter(node -> node.location().networkNamespace().isEmpty())
                .flatMap(node -> node.ports().boxed())
                .filter(port -> !FreePorts.isFree(port))
                .toList();
    }

    private NodeReport report(ClusterState cluster, ClusterState.Member node) {
        Optional<ProcessIdentity> process = node.process().filter(ProcessIdentity::isAlive);
        NodeState state = process.map(alive -> alive.isPaused() ? NodeState.PAUSED : NodeState.RUNNING)
                .orElse(NodeState.STOPPED);
        Path log = directory.logs(node.id()).resolve("node.log");
        return new NodeReport(
                node.id(),
                state,
                process.map(ProcessIdentity::pid),
                node.address(),
                node.raftAddress(),
                node.httpAddress(),
                cluster.rackOf(node.id()),
                directory.data(node.id()),
                log,
                halted(node, state));
    }

    private Optional<HaltNote> halted(ClusterState.Member node, NodeState state) {
        if (state != NodeState.STOPPED) {
            return Optional.empty();
        }
        // A halt note records why a node stopped itself. Use only a note from the node's last process. Older notes are
        // about earlier runs.
        return HaltNotes.in(directory.data(node.id())).stream()
                .filter(note ->
                        node.process().filter(last -> last.pid() == note.pid()).isPresent())
                .reduce((earlier, later) -> later);
    }

    private ClusterDirectory.Lock lock() {
        ClusterDirectory.Lock lock = directory.lock();
        if (ended) {
            lock.close();
        }
        requireNotEnded();
        return lock;
    }

    /**
     * Acquires the lock for a shutdown. The lock holder may be waiting for nodes to start, so the nodes are killed
     * first, which makes the holder fail and release the lock.
     */
    private ClusterDirectory.Lock lockForShutdown() {
        ended = true;
        long deadline = System.nanoTime() + LOCK_TIMEOUT.toNanos();
        while (true) {
            killAll();
            Optional<ClusterDirectory.Lock> lock = directory.tryLock();
            if (lock.isPresent()) {
                return lock.get();
            }
            if (starting) {
                deadline = System.nanoTime() + LOCK_TIMEOUT.toNanos();
            } else if (System.nanoTime() - deadline > 0) {
                return directory.lock();
            }
            NodeSignals.sleep(POLL_INTERVAL_MS);
        }
    }

    private void requireNotEnded() {
        if (ended) {
            throw new LocalClusterException(
                    ErrorCode.CLOSED, "the local cluster in " + directory.root() + " is shut down");
        }
    }
}
